/// @file
/// Calls a `stream_store` from a test, and makes records for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/runtime/ask.hpp"
#include "casty/runtime/system.hpp"
#include "persistence/admission.hpp"
#include "persistence/commit_counter.hpp"
#include "persistence/streams/stream_store.hpp"

namespace support {

namespace streams = casty::streams;

/// Waits for each reply: in real time, or in the virtual time of a simulated system.
class stream_client {
 public:
  static constexpr std::uint32_t default_shards = 4;

  stream_client(casty::actor_system& system, const casty::journal& journal,
                std::string_view type = "accounts", std::uint32_t num_shards = default_shards)
      : system_(&system),
        store_(casty::detail::journal_access::streams_of(journal)->open(type, num_shards)),
        shortens_records_(dynamic_cast<casty::detail::commit_counter*>(&*journal) != nullptr) {}

  [[nodiscard]] streams::stream_store& store() const noexcept { return *store_; }
  /// SQLite files remove the deleted events from a record that has later ones.
  [[nodiscard]] bool shortens_records() const noexcept { return shortens_records_; }
  /// For a file of release 0.3.
  void expect_whole_records() noexcept { shortens_records_ = false; }

  /// `call`: (reply_to<Reply>) -> void
  template <class Reply, class Call>
  [[nodiscard]] casty::future<Reply> begin(const Call& call) const {
    auto* const ask = casty::detail::open_ask_for<Reply>(casty::detail::services_of(*system_));
    auto reply = casty::detail::ask_access::make<casty::future<Reply>>(ask);
    call(casty::detail::reply_access::make<Reply>(ask));
    return std::move(reply).within(casty::duration::seconds(300));
  }
  [[nodiscard]] casty::future<casty::journal_status> begin_write(streams::store_write write) const {
    return begin<casty::journal_status>(
        [&](auto done) { store_->write(std::move(write), std::move(done)); });
  }
  [[nodiscard]] casty::future<casty::journal_status> begin_backup(const std::string& path,
                                                                  streams::store_id id) const {
    return begin<casty::journal_status>(
        [&](auto done) { store_->backup(path, id, std::move(done)); });
  }

  [[nodiscard]] streams::store_description describe(streams::store_id id = 7) const {
    return wait<streams::store_description>(&streams::stream_store::describe, id);
  }
  [[nodiscard]] casty::journal_status write(streams::stream_change change) const {
    return begin_write({{std::move(change)}}).get();
  }
  [[nodiscard]] streams::stream_page read(std::uint32_t shard, std::uint64_t previous = 0,
                                          std::size_t bytes_max = SIZE_MAX) const {
    return wait<streams::stream_page>(&streams::stream_store::read, shard, previous, bytes_max);
  }
  [[nodiscard]] casty::event_page load(std::uint32_t shard, std::string_view entity,
                                       std::uint64_t previous = 0,
                                       std::size_t count_max = SIZE_MAX) const {
    return wait<casty::event_page>(&streams::stream_store::load, shard, entity, previous,
                                   count_max);
  }
  [[nodiscard]] casty::snapshot_result snapshot(std::uint32_t shard,
                                                std::string_view entity) const {
    return wait<casty::snapshot_result>(&streams::stream_store::load_snapshot, shard, entity);
  }
  [[nodiscard]] casty::entity_page entities(std::uint32_t shard, std::string_view previous = "",
                                            std::size_t count_max = SIZE_MAX) const {
    return wait<casty::entity_page>(&streams::stream_store::entities, shard, previous, count_max);
  }
  [[nodiscard]] casty::event_stream_page events(std::uint32_t shard, std::uint64_t previous = 0,
                                                std::size_t count_max = SIZE_MAX) const {
    return wait<casty::event_stream_page>(&streams::stream_store::events, shard, previous,
                                          count_max);
  }

 private:
  template <class Reply, class Operation, class... Arguments>
  [[nodiscard]] Reply wait(Operation operation, const Arguments&... arguments) const {
    return begin<Reply>([&](auto done) { (store().*operation)(arguments..., std::move(done)); })
        .get();
  }

  casty::actor_system* system_;
  std::shared_ptr<streams::stream_store> store_;
  bool shortens_records_;
};

[[nodiscard]] inline streams::record_ptr share(streams::stream_record record) {
  return std::make_shared<const streams::stream_record>(std::move(record));
}

/// A record with the event number `sequence`, which is a text of `bytes` characters.
[[nodiscard]] inline streams::record_ptr one_event(std::uint64_t index, std::string entity,
                                                   std::uint64_t sequence, std::size_t bytes = 8) {
  return share({.index = index,
                .number = sequence - 1,
                .entity = std::move(entity),
                .values = {casty::stored_value::of(std::string(bytes, 'e'))}});
}

[[nodiscard]] inline streams::record_ptr deletion(std::uint64_t index, std::string entity,
                                                  std::uint64_t sequence) {
  return share({.kind = streams::record_kind::deletion,
                .index = index,
                .number = sequence,
                .entity = std::move(entity)});
}

/// Appends records behind `previous`, and confirms all of them.
[[nodiscard]] inline streams::stream_change confirmed_append(std::uint32_t shard,
                                                             std::uint64_t previous,
                                                             streams::record_list records) {
  const std::uint64_t end = records.back()->index;
  return {streams::change_kind::append, shard, previous, end, std::move(records), {1, end}};
}

}  // namespace support
