/// @file
/// Keeps the order of the requests to each entity while casty retries them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "core/block_allocator.hpp"
#include "sharding/crash_suspicion.hpp"
#include "sharding/repeated_request.hpp"
#include "sharding/request_attempt.hpp"

namespace casty::sharding {

/// Why a request waits for its next attempt, as far as that matters for later requests.
enum class request_setback : std::uint8_t {
  none,
  failed,        ///< the entity may take later attempts nevertheless
  awaits_replay  ///< the entity has refused the attempt for that reason
};

/// A request of `shard_requests` that has not ended.
struct open_request {
  /// The next tick would send it.
  [[nodiscard]] bool is_due() const noexcept { return attempt.is(nullptr) && ticks_to_wait == 1; }

  std::unique_ptr<detail::repeated_request> request;
  std::uint32_t ticks_left = 0;     // until the deadline
  std::uint32_t ticks_to_wait = 0;  // until the next attempt
  std::uint32_t failures = 0;
  std::uint32_t without_reply = 0;  // failures in a row
  std::uint32_t silences = 0;
  std::uint64_t epoch = 0;       // in which `attempt` was sent
  std::uint64_t path = 0;        // of `attempt`; 0: an earlier attempt has failed
  request_attempt attempt = {};  // the last one
  crash_suspicion suspicion = {};
  request_setback setback = request_setback::none;  // of the last attempt
};

/// The requests with a number, by their entity. Urgent ones are outside of these rules:
///
///  1. An attempt follows an open one of its predecessor only on the same path, and only if no
///     earlier attempt has failed. Otherwise it waits.
///  2. A retry waits until the later attempts have ended. After a failed write, the entity refuses
///     these attempts.
///  3. The entity cannot refuse them after every failure, as after a full mailbox. If one of the
///     same sender succeeds, the request that has failed is not retried.
///
/// @thread  The one of the shard actor.
class request_order {
 public:
  using key = std::pair<std::string_view, std::uint64_t>;  // the entity and the number
  using table = std::map<key, open_request*, std::less<>,
                         detail::block_allocator<std::pair<const key, open_request*>>>;
  using position = table::const_iterator;

  /// @param open  Keeps its address until it is removed.
  position add(std::uint64_t number, open_request& open) {
    return requests_.emplace(key{open.request->entity(), number}, &open).first;
  }
  [[nodiscard]] position find(std::uint64_t number, const open_request& open) const noexcept {
    return requests_.find(key{open.request->entity(), number});
  }
  void remove(position ended) noexcept { requests_.erase(ended); }
  /// Removes the requests without ticks.
  void remove_expired() noexcept;
  void clear() noexcept { requests_.clear(); }
  [[nodiscard]] std::size_t size() const noexcept { return requests_.size(); }
  [[nodiscard]] bool has_request_to(std::string_view entity) const noexcept {
    const auto first = requests_.lower_bound(key{entity, 0});
    return first != requests_.end() && first->first.first == entity;
  }
  [[nodiscard]] std::uint64_t oldest_number(std::string_view entity) const noexcept {
    return requests_.lower_bound(key{entity, 0})->first.second;
  }

  /// For a new attempt.
  [[nodiscard]] std::uint64_t path() const noexcept { return path_; }
  /// Open attempts may be lost, although later ones arrive.
  void path_changed() noexcept { ++path_; }

  /// Whether the request may have an attempt now.
  [[nodiscard]] bool is_in_turn(position request) const noexcept;
  void note_failure(position request) noexcept;
  void note_success(position request) noexcept;
  /// Calls `send` for the first requests to this entity that have only waited for their turn.
  void release(std::string_view entity,
               const std::function<void(std::uint64_t, open_request&)>& send);

 private:
  table requests_;
  std::uint64_t path_ = 1;
};

}  // namespace casty::sharding
