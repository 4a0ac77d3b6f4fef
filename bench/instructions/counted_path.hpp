/// @file
/// What the paths of `bench_main_paths` share.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <string>
#include <vector>

#include "casty/core/duration.hpp"
#include "support/slow_clock.hpp"

namespace bench {

inline constexpr casty::duration timeout = casty::duration::seconds(600);

struct arguments {
  std::string path;
  std::int64_t slowdown = 1;
  std::vector<std::string> addresses;
};

/// Exits at the end of the input, because nodes with slow clocks would take long to leave.
[[noreturn]] inline void serve(const arguments& given,
                               const std::function<void(std::int64_t)>& perform) {
  slow_down_clocks(given.slowdown);
  for (std::int64_t count = 0; std::cin >> count;) {
    perform(count);
    std::cout << "{}\n" << std::flush;
  }
  std::_Exit(0);
}

/// Returns only if the path is not one of feature_paths.cpp.
void serve_if_feature(const arguments& given);

}  // namespace bench
