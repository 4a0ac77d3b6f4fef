/// @file
/// Lets a stream of messages from another worker collect in the inbox.
///
/// Each look at the inbox takes its cache line from the sender. A receiver that keeps up would do
/// so for every few messages, and slow the sender down: see `bench_counting`.
#pragma once

#include <cstdint>
#include <utility>

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// @thread  The worker's.
class stream_pacer {
 public:
  explicit stream_pacer(worker& receiver) noexcept : worker_(&receiver) {}

  /// Waits only if the worker has nothing else to do, and has sent nothing to other workers for a
  /// while. So it delays no request that has a reply.
  ///
  /// @param spent  The time of the last round.
  void before_drain(std::int64_t spent) noexcept {
    const worker_count last = std::exchange(seen_, worker_->exchanged);
    const std::uint64_t received = seen_.received - last.received;
    streamed_ = seen_.sent == last.sent && spent < interval_ns ? streamed_ + received : 0;
    if (received != 0 && streamed_ >= stream_messages_min && worker_->runnable().empty()) {
      const std::int64_t until = worker_->now + interval_ns - spent;
      for (int readings = 0; worker_->now < until && readings < readings_max; ++readings) {
        worker_->restart_round();
      }
    }
  }

 private:
  static constexpr std::uint64_t stream_messages_min = 256;
  static constexpr std::int64_t interval_ns = 10'000;
  static constexpr int readings_max = 500;  // the clock of a test may stand still

  worker* worker_;
  worker_count seen_;
  std::uint64_t streamed_ = 0;
};

}  // namespace casty::detail
