/// @file
/// `open_load`: sends requests at a fixed rate, whatever their replies do.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace bench {

/// A latency begins when its request is due, so a stalled sender does not hide a delay.
class open_load {
 public:
  /// Takes the name of the error, or an empty text after a reply. Any thread may call it.
  using completion = std::function<void(std::string_view error)>;
  /// Sends the request with this number. Each request must complete, so it needs a timeout.
  using sender = std::function<void(std::size_t number, const completion& done)>;

  /// @param rate  Requests a second.
  open_load(std::size_t rate, sender send)
      : interval_(std::chrono::nanoseconds(std::chrono::seconds(1)) / rate),
        send_(std::move(send)),
        thread_([this](const std::stop_token& stop) { run(stop); }) {}

  void stop() noexcept { thread_.request_stop(); }

  /// Awaits the open requests. Returns `[[NANOSECONDS, ERROR], ...]`, in the order of the sends.
  [[nodiscard]] std::string finish() {
    stop();
    thread_.join();
    std::string list;
    for (const outcome& each : outcomes_) {
      list += list.empty() ? "[" : ",[";
      list += std::to_string(each.latency.count()) + ",\"" + each.error + "\"]";
    }
    return '[' + list + ']';
  }

 private:
  using clock = std::chrono::steady_clock;

  struct outcome {
    std::chrono::nanoseconds latency = {};
    std::string error;
  };

  void run(const std::stop_token& stop) {
    for (clock::time_point due = clock::now(); !stop.stop_requested(); due += interval_) {
      std::this_thread::sleep_until(due);
      const std::size_t number = add_request();
      send_(number, [this, number, due](std::string_view error) {
        const std::scoped_lock lock(mutex_);
        outcomes_[number] = {clock::now() - due, std::string(error)};
        ++completed_;
        has_completed_.notify_one();
      });
    }
    std::unique_lock lock(mutex_);
    has_completed_.wait(lock, [this] { return completed_ == outcomes_.size(); });
  }

  [[nodiscard]] std::size_t add_request() {
    const std::scoped_lock lock(mutex_);
    outcomes_.emplace_back();
    return outcomes_.size() - 1;
  }

  std::chrono::nanoseconds interval_;
  sender send_;
  std::mutex mutex_;
  std::condition_variable has_completed_;
  std::vector<outcome> outcomes_;
  std::size_t completed_ = 0;
  std::jthread thread_;  // last, because it uses the other members
};

}  // namespace bench
