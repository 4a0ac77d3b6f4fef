// Places for work, and the order in which requests get them.
#include "runtime/services/place_pool.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace {

using casty::detail::place_pool;

TEST_CASE("runtime/services/place_pool: requests are granted in their order") {
  place_pool pool(1, 2);
  std::string granted;
  place_pool::place first = pool.request(0, [&] { granted += '1'; });
  place_pool::place second = pool.request(1, [&] { granted += '2'; });
  place_pool::place withdrawn = pool.request(0, [&] { granted += '3'; });
  const place_pool::place last = pool.request(0, [&] { granted += '4'; });
  CHECK((first.is_granted() && !first.was_queued() && !second.is_granted()));

  withdrawn = {};
  first = {};
  CHECK((granted == "2" && second.is_granted() && !last.is_granted()));
  second = {};
  CHECK((granted == "24" && last.is_granted()));
}

TEST_CASE("runtime/services/place_pool: grant_all ends the waits of one group") {
  place_pool pool(1, 2);
  std::string granted;
  std::vector<place_pool::place> closing(3);
  for (place_pool::place& each : closing) {
    each = pool.request(0, [&] { granted += 'c'; });
  }
  const place_pool::place other = pool.request(1, [&] { granted += 'o'; });

  pool.grant_all(0);
  CHECK((granted == "cc" && closing[2].is_granted() && !other.is_granted()));
  closing.resize(1);
  CHECK(granted == "cc");
  closing.clear();
  CHECK(granted == "cco");
}

TEST_CASE("runtime/services/place_pool: a group that hangs keeps only its share") {
  place_pool pool(8, 10, 4);
  std::vector<place_pool::place> hanging(5);
  for (place_pool::place& each : hanging) {
    each = pool.request(3, [] {});
  }

  CHECK((hanging[1].is_granted() && !hanging[2].is_granted()));
  CHECK(pool.request(4, [] {}).is_granted());
  CHECK(pool.largest_group() == 3);
  hanging[0] = {};
  CHECK((hanging[2].is_granted() && !hanging[3].is_granted()));
}

TEST_CASE("runtime/services/place_pool: places that were taken beyond the limit count") {
  place_pool pool(1, 1);
  place_pool::place first = pool.take(0);
  place_pool::place second = pool.take(0);
  const place_pool::place waiting = pool.request(0, [] {});

  first = {};
  CHECK_FALSE(waiting.is_granted());
  second = {};
  CHECK(waiting.is_granted());
}

}  // namespace
