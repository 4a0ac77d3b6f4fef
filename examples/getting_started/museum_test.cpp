#include "museum.hpp"

#include <cstdio>
#include <exception>

#include <casty/testkit/probe.hpp>
#include <casty/testkit/seeds.hpp>

int main() try {
  casty::testkit::for_each_seed(100, [](casty::testkit::test_system& system) {
    const auto museum = system.spawn(open_museum());
    casty::testkit::probe<int> totals(system);

    museum.tell(Visit{"egypt", 2, totals});
    museum.tell(Visit{"rome", 3, totals});

    totals.expect(2);  // a wrong assumption: either room may reply first
    totals.expect(3);
  });
  std::puts("passed");
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
