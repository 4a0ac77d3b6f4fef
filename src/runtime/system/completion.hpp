/// @file
/// Lets the thread that terminates a system wait for work on other threads.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "runtime/services/futex_word.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

class completion {
 public:
  explicit completion(system_services& system) : system_(&system) {}

  /// Returns the function that ends the wait. Any thread may call it, even after the system's end.
  [[nodiscard]] std::function<void()> signal() const {
    return [home = system_->first_inbox, word = word_] {
      word->store(1, std::memory_order_release);
      use_system_of(*home, [&word](system_services& system) {
        system.platform.scheduler->notify(word_of(*word));
      });
    };
  }
  /// False if `until` has come first.
  [[nodiscard]] bool wait(duration until) const {
    while (!is_done() && system_->platform.scheduler->wait(word_of(*word_), 0, until)) {
    }
    return is_done();
  }

 private:
  [[nodiscard]] bool is_done() const noexcept {
    return word_->load(std::memory_order_acquire) != 0;
  }

  system_services* system_;
  std::shared_ptr<std::atomic<std::uint32_t>> word_ =
      std::make_shared<std::atomic<std::uint32_t>>(0);
};

}  // namespace casty::detail
