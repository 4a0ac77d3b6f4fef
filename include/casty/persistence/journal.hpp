/// @file
/// `event_journal`: the interface of stores for events and snapshots.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/core/error.hpp"
#include "casty/core/reply_to.hpp"
#include "casty/wire/codec.hpp"

namespace casty {

namespace streams {
class stream_source;
}  // namespace streams

/// The name and schema of a type at the time when a value was stored. Each distinct one exists once
/// per process, so that copying and comparing are pointer operations.
///
/// @thread  Any.
class stored_type {
 public:
  /// The name and schema of a type in this program.
  template <class Type>
  [[nodiscard]] static stored_type of() {
    static const stored_type known(wire::detail::labels_of<Type>().titled);
    return known;
  }
  /// The name and schema of a type that a journal has read.
  explicit stored_type(const wire::type_label& label);

  [[nodiscard]] const wire::type_label& label() const noexcept { return *label_; }
  friend bool operator==(const stored_type&, const stored_type&) = default;

 private:
  const wire::type_label* label_;
};

/// The time at which an entity has written an event, by the wall clock of its cluster. It is empty
/// if the journal has no time for the event, for example because an earlier release has written it.
/// Clocks can go back, so only sequence numbers define the order of events.
using commit_time = std::optional<std::chrono::sys_seconds>;

/// A serialized event or state. A structured binding has the two names `[type, bytes]`.
struct stored_value {
  stored_type type;
  std::vector<std::byte> bytes;
  commit_time time = {};  ///< only of an event

  template <class Type>
  [[nodiscard]] static stored_value of(const Type& value);

  /// For structured bindings.
  template <std::size_t Index>
  [[nodiscard]] auto& get() noexcept {
    if constexpr (Index == 0) {
      return type;
    } else {
      return bytes;
    }
  }
  template <std::size_t Index>
  [[nodiscard]] const auto& get() const noexcept {
    return const_cast<stored_value&>(*this).get<Index>();
  }
};

}  // namespace casty

template <>
struct std::tuple_size<casty::stored_value> : std::integral_constant<std::size_t, 2> {};
template <std::size_t Index>
struct std::tuple_element<Index, casty::stored_value>
    : std::conditional<Index == 0, casty::stored_type, std::vector<std::byte>> {};

// With a `stored_as` for `stored_type`, a program can serialize a `stored_value`. That form has
// only the two bound fields, so it is the same in all releases.
template <>
inline constexpr bool casty::meta::detail::takes_any_values<
    casty::stored_value, std::integer_sequence<unsigned, 0, 1, 2>> = false;
template <>
inline constexpr bool casty::wire::detail::has_further_field<
    casty::stored_value, std::integer_sequence<unsigned, 0, 1>> = false;

namespace casty {

/// The result of a journal operation: `errc{}`, or an error code with a text for people.
///
/// - conflict: another writer has written to the entity
/// - full: the storage is full
/// - corrupt: stored data is damaged
/// - bad_argument: the journal cannot store a number or a name
/// - unavailable: all other errors, such as locked, closed or not reachable. The data may have been
///   written.
struct journal_status {
  errc failure = {};
  std::string detail = {};

  [[nodiscard]] bool failed() const noexcept { return failure != errc{}; }
};

/// Consecutive events of one entity.
struct event_page {
  journal_status status = {};
  std::uint64_t first = 0;           ///< sequence number of the first event
  std::vector<stored_value> events;  ///< empty after the last event
  /// The highest sequence number that was ever written for the entity, whether the event is on this
  /// page, on a later one, or deleted. 0 if there never was an event.
  std::uint64_t last = 0;
};

/// The state of an entity after the event `sequence`.
struct stored_snapshot {
  std::uint64_t sequence = 0;
  stored_value state;
};

struct snapshot_result {
  journal_status status = {};
  std::optional<stored_snapshot> newest = {};
};

/// Names of entities, in the order of their bytes.
struct entity_page {
  journal_status status = {};
  std::vector<std::string> entities;  ///< empty after the last name
  /// Journals leave it empty. Within casty, it may have the type of each entity's last event.
  std::vector<std::optional<stored_type>> last_types = {};
};

/// An event of any entity, with its position in the whole journal.
struct positioned_event {
  std::uint64_t position = 0;  ///< from 1; positions of deleted events are missing
  std::string entity;
  std::uint64_t sequence = 0;
  stored_value event;
};

struct event_stream_page {
  journal_status status = {};
  std::vector<positioned_event> events;  ///< empty after the last event
};

/// A writer of a group of entities, such as a node that owns a shard of them. Each new owner has a
/// higher epoch.
struct journal_writer {
  std::string group;
  std::uint64_t epoch = 0;
  /// The next writer may run on another node. A journal in a local file refuses such a writer.
  bool may_move = false;
};

namespace detail {

struct journal_access;

[[nodiscard]] inline journal_status& status_in(journal_status& status) noexcept { return status; }
template <class Reply>
[[nodiscard]] journal_status& status_in(Reply& reply) noexcept {
  return reply.status;
}
// A reply that contains only an error.
template <class Reply>
[[nodiscard]] Reply refusal(journal_status status) {
  Reply none;
  detail::status_in(none) = std::move(status);
  return none;
}

}  // namespace detail

/// The interface between event-sourced actors and their store; shared through `casty::journal`. The
/// events of an entity are numbered from 1, without gaps.
///
/// All functions return immediately, and reply once, from any thread. A successful reply means that
/// the operation is durable. If the `reply_to` is destroyed without a reply, the caller treats this
/// as unavailable.
///
/// @thread  Any. Entities of several threads and systems share a journal.
class event_journal {
 public:
  /// Maximum size of all events on a page together. A larger event is returned on a page of its
  /// own. This limits the memory that a reader needs for a page.
  static constexpr std::size_t page_bytes_max = 1024 * 1024;

  event_journal() = default;
  event_journal(const event_journal&) = delete;
  event_journal& operator=(const event_journal&) = delete;
  virtual ~event_journal();

  /// Appends all of `events`, or none. The first one gets the sequence number `previous + 1`. Fails
  /// with conflict if this is not the next number of the entity.
  ///
  /// A journal should store the `time` of each event, and return it in `load` and `read`.
  virtual void persist(std::string_view entity, std::uint64_t previous,
                       std::vector<stored_value> events, reply_to<journal_status> done) = 0;
  /// Admits a new writer of a group, and refuses all earlier ones: their events have either become
  /// durable before the reply, or fail with conflict. Fails with conflict if a later writer was
  /// admitted.
  ///
  /// Sharded entities call it before they load their events. Otherwise a former owner, which was
  /// suspended while it was writing, could add an event after the new owner has loaded them.
  /// Override it, and `persist_as`, for a journal that several nodes use at the same time. By
  /// default, all writers are admitted.
  virtual void admit(const journal_writer& writer, reply_to<journal_status> done);
  /// Like `persist`, by a writer that was admitted.
  virtual void persist_as(const journal_writer& writer, std::string_view entity,
                          std::uint64_t previous, std::vector<stored_value> events,
                          reply_to<journal_status> done);
  /// Returns up to `count_max` events with sequence numbers above `previous`. `count_max` is not 0.
  /// A page with fewer events is not necessarily the last one: see `page_bytes_max`.
  virtual void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
                    reply_to<event_page> done) = 0;
  /// Stores a snapshot, and deletes all but the `keep` newest ones of the entity, which are those
  /// with the highest numbers.
  virtual void save_snapshot(std::string_view entity, stored_snapshot snapshot, std::uint32_t keep,
                             reply_to<journal_status> done) = 0;
  virtual void load_snapshot(std::string_view entity, reply_to<snapshot_result> done) = 0;
  /// Deletes the events up to `sequence`. The next sequence number does not change.
  virtual void delete_to(std::string_view entity, std::uint64_t sequence,
                         reply_to<journal_status> done) = 0;
  /// Returns entities that have or had events, with names above `previous`. A cluster keeps its
  /// claims as events of entities that begin with `casty.claims/`; casty's own journals omit them
  /// here and in `read`. Exports and imports add entities that begin with `casty.status/`.
  virtual void entities(std::string_view previous, std::size_t count_max,
                        reply_to<entity_page> done) = 0;
  /// Returns events of all entities with positions above `previous`, in the order in which they
  /// became durable. Events of one entity keep their order. Used by projections. For the size of
  /// pages, see `load`.
  virtual void read(std::uint64_t previous, std::size_t count_max,
                    reply_to<event_stream_page> done) = 0;

 private:
  friend detail::journal_access;

  // Null if the journal cannot keep the copies of replicated types.
  [[nodiscard]] virtual streams::stream_source* source_of_streams() noexcept { return nullptr; }
};

/// A shared pointer to an `event_journal`, which is never null.
class journal {
 public:
  /// @throws  `casty::error` with bad_argument if the pointer is null.
  template <class Kept>
    requires std::is_base_of_v<event_journal, Kept>
  journal(std::shared_ptr<Kept> kept) : kept_(std::move(kept)) {
    check();
  }

  [[nodiscard]] event_journal& operator*() const noexcept { return *kept_; }
  [[nodiscard]] event_journal* operator->() const noexcept { return kept_.get(); }

 private:
  friend detail::journal_access;

  void check() const;

  std::shared_ptr<event_journal> kept_;
};

/// Creates a journal in memory, which exists as long as a copy of the `journal` does. For tests,
/// and for state that may be lost with the process. It replies immediately.
[[nodiscard]] journal in_memory_journal();

template <class Type>
stored_value stored_value::of(const Type& value) {
  thread_local wire::byte_buffer buffer;
  buffer.clear();
  wire::encode_stored(buffer, value);
  const byte_view bytes = buffer.view();
  return {stored_type::of<Type>(), std::vector<std::byte>(bytes.begin(), bytes.end())};
}

}  // namespace casty
