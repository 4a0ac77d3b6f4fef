/// @file
/// Functions with which actors send requests to a journal, decode stored values, and report errors.
#pragma once

#include <cstdint>
#include <exception>
#include <string_view>
#include <utility>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/ask.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "casty/runtime/log.hpp"

namespace casty::detail {

// The context of a journal operation, for error texts.
struct journal_use {
  std::string_view entity;
  std::uint64_t previous;
  std::string_view activity;
};

// These functions include the entity in the error text.
[[noreturn]] void throw_journal_failure(const journal_use& journal, errc code,
                                        std::string_view detail);
[[noreturn]] void throw_unreadable(std::string_view entity, std::uint64_t sequence,
                                   std::string_view type, const error& failure);
[[noreturn]] void throw_unknown_event(std::string_view entity, std::uint64_t sequence,
                                      std::string_view type);
[[noreturn]] void throw_gap(std::string_view entity, std::uint64_t wanted, std::uint64_t found);
// Thrown if the entity has the state after event `known`, but the journal no longer has the events
// that follow.
[[noreturn]] void throw_gone(std::string_view entity, std::uint64_t known, std::uint64_t last);
[[noreturn]] void throw_other_type(const stored_type& stored, const wire::type_label& expected);
// Throws unless `events`, the snapshot interval, is 0.
void refuse_snapshots(std::string_view entity, std::uint64_t events);
// The same if the state is not proven: see `state_codec::guess`.
void refuse_unproven_snapshots(std::string_view entity, std::uint64_t events,
                               std::string_view guess);
void log_snapshot_failure(const logger& log, const journal_use& journal, std::string_view detail);

// A snapshot that was written with another schema of the state, without an upcaster for it.
struct outdated_snapshot {
  std::string_view entity;
  std::uint64_t sequence;
  const wire::type_label& stored;
  const wire::type_label& state;
};
void log_ignored(const logger& log, const outdated_snapshot& snapshot);
void log_defaulted(const logger& log, const outdated_snapshot& snapshot);
[[noreturn]] void throw_without_events(const outdated_snapshot& snapshot);

// Timeout of a journal operation. After it, the actor fails, because it does not know whether the
// events were written.
inline constexpr duration journal_timeout = duration::seconds(60);
inline constexpr std::size_t events_a_page = 1024;

// Sends a request to a journal, and returns the pending reply. The journal may reply from
// any thread. An exception from the journal also becomes a reply.
template <class Reply, class Begin>
[[nodiscard]] pending<Reply> request_journal(cell* self, Begin begin) {
  ask_state* block = detail::open_ask_for<Reply>(self);
  pending<Reply> pending_reply = ask_access::make<pending<Reply>>(block);
  const reply_to<Reply> done = reply_access::make<Reply>(block);
  try {
    begin(done);
  } catch (const std::exception&) {
    done.tell(detail::refusal<Reply>({errc::unavailable, detail::text_of_current_exception()}));
  }
  return std::move(pending_reply).within(journal_timeout);
}
template <class Reply, class Begin>
[[nodiscard]] auto ask_journal(cell* self, Begin begin) {
  return detail::request_journal<Reply>(self, std::move(begin)).outcome();
}

// Returns the reply, or throws if the journal has failed.
template <class Reply>
[[nodiscard]] Reply settled_reply(result<Reply>&& reply, const journal_use& journal) {
  if (!reply) {
    detail::throw_journal_failure(journal, errc::unavailable, casty::to_string(reply.error()));
  }
  if (const journal_status& status = detail::status_in(*reply); status.failed()) {
    throw_journal_failure(journal, status.failure, status.detail);
  }
  return std::move(*reply);
}

// True if the event has the stored name now, or had it in the past.
template <class Event>
[[nodiscard]] bool is_stored_as(const stored_value& stored) {
  return stored.type == stored_type::of<Event>() ||
         wire::is_called<Event>(stored.type.label().name);
}

// False if a field of the state would get its default value, or if the state cannot be read.
template <class State>
[[nodiscard]] bool holds_whole_state(const stored_type& stored) {
  return stored == stored_type::of<State>() ||
         (wire::is_titled<State>(stored.label().name) && wire::is_complete<State>(stored.label()));
}

template <class State>
[[nodiscard]] bool holds_newer_state(const stored_type& stored) {
  return wire::is_newer<State>(stored.label()) &&
         wire::detail::accept_title<State>(stored.label().name);
}

// @param has_skipped  As for `wire::decode_stored`.
template <class Value>
[[nodiscard]] Value decode_event(const stored_value& stored, std::string_view entity,
                                 std::uint64_t sequence, bool* has_skipped = nullptr) {
  try {
    if (stored.type == stored_type::of<Value>()) {
      return wire::detail::decode_with<Value>(stored.bytes, wire::missing_fields::refused,
                                              wire::detail::origin::storage);
    }
    if (!wire::detail::accept_title<Value>(stored.type.label().name)) {
      detail::throw_other_type(stored.type, wire::label_of<Value>);
    }
    return wire::decode_stored<Value>(stored.type.label(), stored.bytes, has_skipped);
  } catch (const error& failed) {
    throw_unreadable(entity, sequence, stored.type.label().name, failed);
  }
}

}  // namespace casty::detail
