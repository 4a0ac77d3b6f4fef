/// @file
/// The pauses between the requests by which the program waits for a node.
#pragma once

#include <algorithm>
#include <chrono>
#include <thread>

namespace tool {

/// A pause is a quarter of the wait so far. So a quick result is not delayed much, and a slow one
/// causes few requests.
class poll_pauses {
 public:
  void sleep() const {
    constexpr clock::duration shortest = std::chrono::milliseconds(1);
    constexpr clock::duration longest = std::chrono::milliseconds(200);
    std::this_thread::sleep_for(std::clamp((clock::now() - began_) / 4, shortest, longest));
  }

 private:
  using clock = std::chrono::steady_clock;

  clock::time_point began_ = clock::now();
};

}  // namespace tool
