#include "runtime/memory/brief_wait.hpp"

#include <doctest/doctest.h>

namespace {

TEST_CASE("runtime/memory/brief_wait: the wait ends with the first call that returns true") {
  for (const unsigned calls_needed : {1U, 10U, 270U}) {  // the last one outlasts the spinning
    unsigned calls = 0;

    casty::detail::wait_briefly([&] { return ++calls >= calls_needed; });

    CHECK(calls == calls_needed);
  }
}

}  // namespace
