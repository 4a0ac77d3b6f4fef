/// @file
/// The standard output and the exit statuses of `casty`.
#pragma once

#include <iostream>
#include <stdexcept>
#include <string>

namespace tool {

inline constexpr int exit_done = 0;
inline constexpr int exit_failed = 1;
inline constexpr int exit_usage = 2;

inline void print(const std::string& text) {
  std::cout << text << std::flush;
  if (!std::cout) {
    throw std::runtime_error("cannot write to the standard output");
  }
}

}  // namespace tool
