/// @file
/// The check of a benchmark's result.
#pragma once

#include <cstdio>
#include <cstdlib>

namespace bench {

/// Ends the program because of a wrong result, which makes its figures meaningless.
inline void require(bool holds, const char* sentence) noexcept {
  if (!holds) {
    (void)std::fprintf(stderr, "wrong result: %s\n", sentence);
    std::_Exit(1);
  }
}

}  // namespace bench
