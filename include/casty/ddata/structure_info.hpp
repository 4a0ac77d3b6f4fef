/// @file
/// `structure_info`: an entry in the result of `distributed_data::structures`.
#pragma once

#include <cstdint>
#include <string>

#include "casty/core/duration.hpp"

namespace casty {

enum class structure_kind : std::uint8_t {
  counter = 1,
  map,
  set,
  queue,
  lock,
  semaphore,
  barrier,
  topic = 9,
};

/// A field that does not apply to the kind is 0.
struct structure_info {
  structure_kind kind = structure_kind::counter;
  std::string name = {};
  /// The value of a counter, the entries of a map or set, the ready elements of a queue, or the
  /// subscribers of a topic.
  std::int64_t size = 0;
  /// The permits in use, or the reserved elements of a queue.
  std::uint64_t holders = 0;
  /// Calls that wait for a permit, an element or other parties.
  std::uint64_t waiters = 0;

  // For queues.

  std::uint64_t waiting_producers = 0;
  std::uint64_t delayed = 0;
  /// All elements of `distributed_queue::failed`, also reserved and delayed ones.
  std::uint64_t failed = 0;
  /// The time since the first ready element has joined the queue. It may be up to 6% or 10 ms too
  /// low, and begins again when the shard moves or restarts.
  duration age = {};

  friend bool operator==(const structure_info&, const structure_info&) = default;
};

}  // namespace casty
