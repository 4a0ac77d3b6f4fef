/// @file
/// A SQLite journal with streams in a temporary folder, for tests.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/sqlite/store.hpp"
#include "support/folder.hpp"
#include "support/stream_client.hpp"

namespace support {

/// With these limits, a few records reach all tables. No purge moves them meanwhile.
inline constexpr casty::sqlite::stream_limits tiny_limits{.inbox_weight = 12'000,
                                                          .stream_weight = 6'000,
                                                          .chunk_bytes = 200,
                                                          .places_per_run = 3,
                                                          .step_bytes = 4'000,
                                                          .cache_bytes = 8'000,
                                                          .lag_weight = 5'000,
                                                          .purge_delay = std::chrono::hours(1),
                                                          .quiet_time = std::chrono::hours(1),
                                                          .purges_at_end = false};

/// Each step of the writer then does the least that it may.
[[nodiscard]] constexpr casty::sqlite::stream_limits with_least_steps(
    casty::sqlite::stream_limits limits = tiny_limits) {
  limits.step_time = limits.load_time = {};
  limits.step_reads_min = 0;
  return limits;
}

struct stream_files {
  /// Without syncs, which only cost time unless the power fails.
  [[nodiscard]] casty::journal journal(const casty::sqlite::stream_limits& limits = {}) const {
    return casty::sqlite::open_journal(path, {.waits_for_disk = false}, nullptr, limits);
  }
  [[nodiscard]] stream_client open(const casty::sqlite::stream_limits& limits = {}) {
    return {system, journal(limits)};
  }
  [[nodiscard]] stream_client described(const casty::sqlite::stream_limits& limits = {}) {
    stream_client client = open(limits);
    REQUIRE(client.describe().status.detail == "");
    return client;
  }

  // The journal must be closed.
  void execute(const std::string& sql) const {
    casty::sqlite::database(path, nullptr).execute(sql.c_str());
  }
  [[nodiscard]] std::int64_t number(const std::string& sql) const {
    return casty::sqlite::database(path, nullptr).number(sql);
  }
  [[nodiscard]] std::int64_t rows(const std::string& table) const {
    return number("SELECT count(*) FROM " + table);
  }

  support::folder files;
  std::string path = files.file("journal.sqlite");
  casty::actor_system system{{.workers = 1}};
};

/// Appends and confirms `count` events of "alice", whose sequence numbers are their indexes.
[[nodiscard]] inline streams::stream_change events_after(std::uint32_t shard,
                                                         std::uint64_t previous,
                                                         std::uint64_t count = 1,
                                                         std::size_t bytes = 8) {
  streams::record_list records;
  for (std::uint64_t index = previous + 1; index <= previous + count; ++index) {
    records.push_back(one_event(index, "alice", index, bytes));
  }
  return confirmed_append(shard, previous, std::move(records));
}

/// Appends and confirms `count` events of the entities "0", "1" and so on, which write in turn.
[[nodiscard]] inline streams::stream_change events_in_turn(std::uint32_t shard,
                                                           std::uint64_t previous,
                                                           std::uint64_t count,
                                                           std::uint64_t entities = 100) {
  streams::record_list records;
  for (std::uint64_t at = previous; at < previous + count; ++at) {
    records.push_back(one_event(at + 1, std::to_string(at % entities), at / entities + 1));
  }
  return confirmed_append(shard, previous, std::move(records));
}

}  // namespace support
