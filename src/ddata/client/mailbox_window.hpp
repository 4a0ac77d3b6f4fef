/// @file
/// Limits the messages of all subscriptions of an actor that wait in its mailbox.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "ddata/format/feed_reply.hpp"
#include "runtime/routing/mailbox_marker.hpp"

namespace casty::ddata {

/// It replaces the capacity of the mailbox, which would drop messages without a report.
class mailbox_window {
 public:
  [[nodiscard]] bool is_full() const noexcept { return sent_ - *handled_ >= bytes_max; }
  [[nodiscard]] bool is_half_empty() const noexcept { return sent_ - *handled_ <= bytes_max / 2; }

  void post(const detail::actor_handle& to, detail::envelope* message, std::size_t bytes) {
    detail::post_past_bound(message);
    sent_ += bytes + feed_entry_overhead;
    if (sent_ - marked_ >= bytes_max / 16) {
      detail::post_marker(to, [handled = handled_, part = sent_ - marked_](
                                  std::uint32_t /*failures*/) { *handled += part; });
      marked_ = sent_;
    }
  }

 private:
  // Twice the feed, so that one reply of a shard does not fill it.
  static constexpr std::uint64_t bytes_max = std::uint64_t{8} << 20U;

  std::uint64_t sent_ = 0;
  std::uint64_t marked_ = 0;
  std::shared_ptr<std::atomic<std::uint64_t>> handled_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
};

}  // namespace casty::ddata
