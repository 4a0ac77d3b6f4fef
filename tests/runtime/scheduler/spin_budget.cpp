#include "runtime/scheduler/spin_budget.hpp"

#include <doctest/doctest.h>

namespace {

using casty::detail::spin_budget;

unsigned full_attempts_in(spin_budget& budget, unsigned misses) {
  unsigned attempts = 0;
  for (unsigned each = 0; each < misses; ++each) {
    attempts += budget.spins() == spin_budget::full ? 1U : 0U;
    budget.note_miss();
  }
  return attempts;
}

TEST_CASE("runtime/scheduler/spin_budget: late messages make long spins rare, until one is early") {
  spin_budget budget;

  CHECK(full_attempts_in(budget, 8) == 8);
  CHECK(full_attempts_in(budget, 160) == 10);
  budget.note_hit();
  CHECK(full_attempts_in(budget, 8) == 8);
}

}  // namespace
