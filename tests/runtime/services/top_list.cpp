#include "runtime/services/top_list.hpp"

#include <cstdint>

#include <doctest/doctest.h>

namespace {

constexpr std::int64_t second = 1'000'000'000;

TEST_CASE("runtime/services/top_list: a heavy key stays among many light ones, for up to 10 s") {
  casty::detail::top_list<int> list;

  for (int key = 1; key <= 1000; ++key) {
    list.add(100 * second, 0, 2);
    list.add(100 * second, key, 1);
  }
  list.add(106 * second, 0, 2);

  const auto found = list.read(108 * second);
  CHECK(found.items.size() == list.keys_max);
  CHECK(found.items.front().key == 0);
  CHECK(found.items.front().weight == 2002);
  CHECK(found.total == 3002);
  CHECK(found.seconds == 8);
  CHECK(list.read(110 * second).total == 2);
  CHECK(list.read(115 * second).items.empty());
}

}  // namespace
