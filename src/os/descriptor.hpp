/// @file
/// `descriptor`: owns an open file or socket.
#pragma once

#include <utility>

namespace casty::os {

/// A function that cannot open one returns an empty one, and leaves the reason in `errno`. No
/// descriptor of casty passes to a program that this process starts.
class descriptor {
 public:
  descriptor() = default;
  /// @param number  Below 0 for an empty one.
  explicit descriptor(int number) noexcept : number_(number) {}
  descriptor(descriptor&& other) noexcept : number_(other.release()) {}
  descriptor& operator=(descriptor&& other) noexcept {
    const descriptor former(std::exchange(number_, other.release()));
    return *this;
  }
  /// Leaves `errno` as it is.
  ~descriptor();

  [[nodiscard]] explicit operator bool() const noexcept { return number_ >= 0; }
  [[nodiscard]] int number() const noexcept { return number_; }
  [[nodiscard]] int release() noexcept { return std::exchange(number_, -1); }

 private:
  int number_ = -1;
};

/// Another descriptor for the same open file. It avoids the numbers of closed standard streams.
[[nodiscard]] descriptor duplicate(int original) noexcept;

}  // namespace casty::os
