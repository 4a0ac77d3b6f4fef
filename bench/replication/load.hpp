/// @file
/// The load on a replicated store, and its figures. The clients of casty, Redis and etcd share it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <istream>
#include <optional>
#include <random>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace bench {

using steady_clock = std::chrono::steady_clock;

/// A client that waits for a failover sends a write at this interval.
inline constexpr std::chrono::milliseconds probe_interval{10};
/// A client gives up after this time without an acknowledgement.
inline constexpr std::chrono::seconds silence_max{60};

[[nodiscard]] inline std::string key_name(const std::string& prefix, std::size_t number) {
  return prefix + ':' + std::to_string(number);
}

/// Writes to the keys in turn, or to random ones. Without a rate, each reply causes the next write.
struct load_plan {
  std::string prefix;
  std::size_t keys = 0;
  std::size_t in_flight = 0;
  double seconds = 0;        ///< no write begins after this time
  std::uint64_t count = 0;   ///< or after this number of writes
  std::size_t bytes = 0;     ///< of padding in each event; not for etcd
  std::size_t pipeline = 1;  ///< writes that share a `WAIT`; only for Redis
  std::uint64_t first_key = 0;
  std::uint64_t rate = 0;  ///< writes a second; not for distributed data
  bool is_random = false;
};

/// Reads "PREFIX KEYS IN_FLIGHT SECONDS COUNT BYTES PIPELINE FIRST_KEY RATE RANDOM".
[[nodiscard]] inline load_plan read_plan(std::istream& words) {
  load_plan plan;
  words >> plan.prefix >> plan.keys >> plan.in_flight >> plan.seconds >> plan.count >> plan.bytes >>
      plan.pipeline >> plan.first_key >> plan.rate >> plan.is_random;
  if (!words || plan.keys == 0 || plan.in_flight == 0 || plan.count == 0 || plan.seconds <= 0 ||
      plan.pipeline == 0) {
    throw std::runtime_error(
        "a load needs PREFIX KEYS IN_FLIGHT SECONDS COUNT BYTES PIPELINE FIRST_KEY RATE RANDOM");
  }
  return plan;
}

/// Counts and times the writes of one load. A slot holds one write in flight.
class load_meter {
 public:
  explicit load_meter(load_plan plan) : plan_(std::move(plan)), sent_at_(plan_.in_flight) {}

  [[nodiscard]] const load_plan& plan() const noexcept { return plan_; }
  [[nodiscard]] bool needs_more() const noexcept {
    return sent_ < plan_.count && seconds() < plan_.seconds;
  }
  [[nodiscard]] bool has_open_writes() const noexcept {
    return sent_ != latencies_.size() + failed_;
  }

  /// For a load with a rate: the slot of the next write, if the write is due and the slot is free.
  [[nodiscard]] std::optional<std::size_t> due_slot() const noexcept {
    const std::size_t slot = sent_ % plan_.in_flight;
    const bool is_free = sent_at_[slot] == steady_clock::time_point();
    return is_free && needs_more() && due_at(sent_) <= steady_clock::now() ? std::optional(slot)
                                                                           : std::nullopt;
  }
  /// The time until the next call of `due_slot`.
  [[nodiscard]] std::chrono::nanoseconds pause() const noexcept {
    return std::max<std::chrono::nanoseconds>(due_at(sent_) - steady_clock::now(),
                                              std::chrono::microseconds(50));
  }

  /// Returns the number of the key to write. The time of a late write includes its delay.
  [[nodiscard]] std::size_t begin_write(std::size_t slot) noexcept {
    sent_at_[slot] = plan_.rate == 0 ? last_reply_at_ : due_at(sent_);
    const std::uint64_t in_turn = plan_.first_key + sent_++;
    return (plan_.is_random ? random_() : in_turn) % plan_.keys;
  }
  void end_write(std::size_t slot, bool is_acknowledged) {
    last_reply_at_ = steady_clock::now();
    if (is_acknowledged) {
      latencies_.push_back(last_reply_at_ - sent_at_[slot]);
    } else {
      ++failed_;
    }
    sent_at_[slot] = {};
  }

  /// The figures as JSON. Times are in ns.
  [[nodiscard]] std::string report() {
    std::ranges::sort(latencies_);
    return "{\"acknowledged\":" + std::to_string(latencies_.size()) +
           ",\"failed\":" + std::to_string(failed_) +
           ",\"elapsed\":" + std::to_string(elapsed().count()) + ",\"p50\":" + percentile(50) +
           ",\"p99\":" + percentile(99) + ",\"longest\":" + percentile(100) + "}";
  }

 private:
  [[nodiscard]] steady_clock::time_point due_at(std::uint64_t write) const noexcept {
    return began_at_ + std::chrono::nanoseconds(write * 1'000'000'000 / plan_.rate);
  }
  [[nodiscard]] std::chrono::nanoseconds elapsed() const noexcept {
    return last_reply_at_ - began_at_;
  }
  [[nodiscard]] double seconds() const noexcept {
    return std::chrono::duration<double>(elapsed()).count();
  }
  [[nodiscard]] std::string percentile(std::size_t percent) const {
    return latencies_.empty()
               ? "0"
               : std::to_string(latencies_[(latencies_.size() - 1) * percent / 100].count());
  }

  load_plan plan_;
  std::vector<steady_clock::time_point> sent_at_;
  std::vector<std::chrono::nanoseconds> latencies_;
  steady_clock::time_point began_at_ = steady_clock::now();
  steady_clock::time_point last_reply_at_ = began_at_;
  std::uint64_t sent_ = 0;
  std::uint64_t failed_ = 0;
  std::mt19937_64 random_{static_cast<std::uint64_t>(began_at_.time_since_epoch().count())};
};

}  // namespace bench
