/// @file
/// Limits the copies of a feed's entries that are on their way to subscribers.
#pragma once

#include <cstddef>

#include "casty/core/duration.hpp"

namespace casty::ddata {

/// Each period begins with the whole budget, so slow receivers cannot keep it.
class send_budget {
 public:
  static constexpr std::size_t bytes_max = std::size_t{32} << 20U;
  static constexpr duration period = duration::milliseconds(100);

  struct charge {
    std::size_t bytes = 0;
    duration ends_at = {};
  };

  [[nodiscard]] bool allows(duration now) noexcept {
    if (now >= used_.ends_at) {
      used_ = {0, now + period};
    }
    return used_.bytes < bytes_max;
  }
  [[nodiscard]] charge take(std::size_t bytes) noexcept {
    used_.bytes += bytes;
    return {bytes, used_.ends_at};
  }
  void give_back(const charge& taken) noexcept {
    used_.bytes -= taken.ends_at == used_.ends_at ? taken.bytes : 0;
  }

 private:
  charge used_;
};

}  // namespace casty::ddata
