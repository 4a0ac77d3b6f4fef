/// @file
/// The records of a replication stream, and the state of one copy of a stream.
///
/// Each shard of a replicated type has one stream. A position names one record for ever, so two
/// copies with the same position have the same history up to there.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "core/block_allocator.hpp"

namespace casty::streams {

/// Random, and not 0.
using store_id = std::uint64_t;

struct stream_position {
  std::uint64_t epoch = 0;
  std::uint64_t index = 0;

  friend auto operator<=>(const stream_position&, const stream_position&) = default;
};

/// Stored data contains these numbers.
enum class record_kind : std::uint8_t { epoch = 0, events = 1, snapshot = 2, deletion = 3 };

struct stream_record {
  record_kind kind = record_kind::events;
  /// Each event takes one index, and this is the index of the last one. Other records take one.
  std::uint64_t index = 0;
  /// - epoch: the epoch that begins
  /// - events: the sequence number before the first event
  /// - snapshot: its sequence number
  /// - deletion: of the last deleted event; not above the last sequence number of the entity
  std::uint64_t number = 0;
  std::uint32_t keep = 0;  // of a snapshot, as in `event_journal::save_snapshot`
  std::string entity = {};
  /// The state of a snapshot, or at least one event. In a stream, these events have the same time.
  std::vector<stored_value> values = {};
};
/// Stores, messages and the primary share a record.
using record_ptr = std::shared_ptr<const stream_record>;
using record_list = std::vector<record_ptr, detail::block_allocator<record_ptr>>;

/// Returns a record that may have the content, and so the memory, of a small one that has ended.
/// The caller sets all fields.
///
/// @thread  Any.
[[nodiscard]] std::shared_ptr<stream_record> reused_record();

/// The limit of `bytes_of` for one record.
inline constexpr std::size_t record_bytes_max = std::size_t{8} << 20U;

/// The size of a record for budgets: its names and values, and a fixed amount for each of them.
[[nodiscard]] inline std::size_t bytes_of(const std::string& entity,
                                          const std::vector<stored_value>& values) noexcept {
  constexpr std::size_t fixed_bytes = 16;
  std::size_t bytes = fixed_bytes + entity.size();
  for (const stored_value& each : values) {
    bytes += fixed_bytes + each.bytes.size();
  }
  return bytes;
}
[[nodiscard]] inline std::size_t bytes_of(const stream_record& record) noexcept {
  return bytes_of(record.entity, record.values);
}
[[nodiscard]] inline journal_status check_record_size(std::size_t bytes) {
  if (bytes <= record_bytes_max) {
    return {};
  }
  return {errc::too_large, "the write has " + std::to_string(bytes) +
                               " bytes; the limit of a replicated journal is " +
                               std::to_string(record_bytes_max)};
}

struct copy_state {
  std::vector<stream_position> epochs = {};  // of the records with which they begin, ascending
  std::uint64_t end = 0;                     // the copy has all records up to this index
  /// All in-sync copies have the stream up to here. It is the primary's value, and may lag. A copy
  /// whose `end` is below it is incomplete.
  stream_position confirmed = {};

  friend bool operator==(const copy_state&, const copy_state&) = default;
};

/// The former copies of one shard that a store has set aside, by their numbers.
using side_histories = std::map<std::uint64_t, copy_state>;

/// A copy that was set aside for its damage has a number from here on, which no epoch reaches.
/// Stored data contains these numbers.
inline constexpr std::uint64_t first_damaged_copy = std::uint64_t{1} << 52U;
[[nodiscard]] constexpr bool is_damaged_copy(std::uint64_t history) noexcept {
  return history >= first_damaged_copy && history < 2 * first_damaged_copy;
}

/// The stores that may have records of a type. A new cluster waits for them.
struct store_list {
  std::uint64_t version = 0;          // grows, also from one cluster to the next
  std::vector<store_id> stores = {};  // all stores at that version
  std::vector<store_id> added = {};   // while the cluster had shards without an in-sync set
  std::string details = {};           // bytes of the replicator

  friend bool operator==(const store_list&, const store_list&) = default;
};

}  // namespace casty::streams
