/// @file
/// The asks of other nodes that wait for a reply from this one.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <unordered_map>
#include <utility>

#include "core/block_allocator.hpp"
#include "core/mix_bits.hpp"
#include "runtime/messaging/ask_deadlines.hpp"

namespace casty::remote {

/// Lets `opcode::late` find the local asks that stand for them.
///
/// @thread  Any.
class received_asks {
 public:
  /// The local number of the peer, and its number for the ask.
  using key = std::pair<std::uint64_t, std::uint64_t>;

  /// False if the peer has used this number for another open ask.
  [[nodiscard]] bool add(const key& number, detail::ask_state* ask) {
    const std::lock_guard lock(mutex_);
    return asks_.emplace(number, ask).second;
  }
  void remove(const key& number) noexcept {
    const std::lock_guard lock(mutex_);
    asks_.erase(number);
  }
  /// Does nothing if the ask has its reply.
  void show_deadline(const key& number, const detail::ask_deadline& deadline, duration now) {
    const std::lock_guard lock(mutex_);
    if (const auto found = asks_.find(number); found != asks_.end()) {
      detail::show_deadline(found->second, deadline, now);
    }
  }

 private:
  // Peers choose the numbers. They do not know the table's address, so they cannot fill one bucket.
  struct key_hash {
    std::uint64_t salt = 0;
    [[nodiscard]] std::size_t operator()(const key& number) const noexcept {
      return detail::mix_bits(number.second ^ salt) + number.first;
    }
  };

  std::mutex mutex_;
  std::unordered_map<key, detail::ask_state*, key_hash, std::equal_to<>,
                     detail::block_allocator<std::pair<const key, detail::ask_state*>>>
      asks_{0, key_hash{std::hash<const void*>()(this)}};
};

}  // namespace casty::remote
