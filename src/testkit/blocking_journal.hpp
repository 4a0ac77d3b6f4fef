/// @file
/// Calls a journal from an ordinary thread, and waits for the replies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/ask.hpp"
#include "casty/runtime/system.hpp"

namespace casty::testkit {

class blocking_journal {
 public:
  explicit blocking_journal(journal target)
      : system_({.name = "conformance", .workers = 1}), journal_(std::move(target)) {}

  [[nodiscard]] journal_status persist(std::string_view entity, std::uint64_t previous,
                                       std::vector<stored_value> events) {
    return ask<journal_status>([&](auto done) {
      journal_->persist(entity, previous, std::move(events), std::move(done));
    });
  }
  [[nodiscard]] journal_status admit(const journal_writer& writer) {
    return ask<journal_status>([&](auto done) { journal_->admit(writer, std::move(done)); });
  }
  [[nodiscard]] journal_status persist_as(const journal_writer& writer, std::string_view entity,
                                          std::uint64_t previous,
                                          std::vector<stored_value> events) {
    return ask<journal_status>([&](auto done) {
      journal_->persist_as(writer, entity, previous, std::move(events), std::move(done));
    });
  }
  [[nodiscard]] event_page load(std::string_view entity, std::uint64_t previous,
                                std::size_t count_max = 1000) {
    return ask<event_page>(
        [&](auto done) { journal_->load(entity, previous, count_max, std::move(done)); });
  }
  [[nodiscard]] snapshot_result snapshot(std::string_view entity) {
    return ask<snapshot_result>(
        [&](auto done) { journal_->load_snapshot(entity, std::move(done)); });
  }
  [[nodiscard]] journal_status save(std::string_view entity, stored_snapshot snapshot,
                                    std::uint32_t keep) {
    return ask<journal_status>([&](auto done) {
      journal_->save_snapshot(entity, std::move(snapshot), keep, std::move(done));
    });
  }
  [[nodiscard]] journal_status delete_to(std::string_view entity, std::uint64_t sequence) {
    return ask<journal_status>(
        [&](auto done) { journal_->delete_to(entity, sequence, std::move(done)); });
  }
  [[nodiscard]] entity_page entities(std::string_view previous, std::size_t count_max) {
    return ask<entity_page>(
        [&](auto done) { journal_->entities(previous, count_max, std::move(done)); });
  }

  [[nodiscard]] event_stream_page read(std::uint64_t previous, std::size_t count_max) {
    return ask<event_stream_page>(
        [&](auto done) { journal_->read(previous, count_max, std::move(done)); });
  }

  template <class Reply, class Begin>
  [[nodiscard]] future<Reply> begin(Begin begin) {
    casty::detail::ask_state* block =
        casty::detail::open_ask_for<Reply>(casty::detail::services_of(system_));
    auto made = casty::detail::ask_access::make<future<Reply>>(block);
    begin(casty::detail::reply_access::make<Reply>(block));
    return std::move(made).within(duration::seconds(60));
  }
  [[nodiscard]] journal& inner() noexcept { return journal_; }

 private:
  template <class Reply, class Begin>
  [[nodiscard]] Reply ask(Begin begin_request) {
    return begin<Reply>(std::move(begin_request)).get();
  }

  actor_system system_;
  journal journal_;
};

}  // namespace casty::testkit
