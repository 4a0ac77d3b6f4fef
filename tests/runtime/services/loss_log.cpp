#include "runtime/services/loss_log.hpp"

#include <string>

#include <doctest/doctest.h>

namespace {

TEST_CASE("runtime/services/loss_log: equal losses share an entry, and the oldest entry goes") {
  casty::detail::loss_log log;

  for (int number = 0; number < 300; ++number) {
    log.add(number, "/user/" + std::to_string(number), "Ping", "stopped");
    log.add(number + 1, "/user/often", "Ping", std::string(1000, 'x'));
  }

  const auto entries = log.entries();
  REQUIRE(entries.size() == 200);
  CHECK(entries.front()->actor == "/user/often");
  CHECK(entries.front()->count == 300);
  CHECK(entries.front()->reason.size() == 500);
  CHECK(entries.back()->actor == "/user/101");
}

}  // namespace
