#include "replication/warm_up.hpp"

#include <string>

#include <doctest/doctest.h>

#include "cluster/services/store_record_text.hpp"

namespace warm_up_test {

using casty::replication::warm_up;

TEST_CASE("replication/warm_up: large copies are queried in turn, and small ones not at all") {
  warm_up warming(3);
  warming.review(0, 999, true);
  CHECK_FALSE(warming.is_running(0));
  warming.review(1, 1000, true);
  warming.review(2, 1000, false);

  CHECK(warming.begin_query() == 1U);
  CHECK_FALSE(warming.begin_query());
  warming.query_ended(10);
  CHECK(warming.begin_query() == 2U);
  CHECK(warming.is_running(100));
  warming.query_ended(100);

  CHECK(warming.is_running(101));
  CHECK_FALSE(warming.is_running(110));
}

TEST_CASE("replication/warm_up: a copy is queried again only after a catch-up or a reopening") {
  warm_up warming(1);
  const auto is_queried = [&warming](bool is_in_sync) {
    warming.review(0, 5000, is_in_sync);
    const bool has_begun = warming.begin_query().has_value();
    warming.query_ended(0);
    return has_begun;
  };

  CHECK(is_queried(false));
  CHECK_FALSE(is_queried(false));
  CHECK(is_queried(true));
  CHECK_FALSE(is_queried(true));
  CHECK_FALSE(is_queried(false));
  CHECK(is_queried(true));
  warming.store_closed();
  CHECK(is_queried(true));
}

TEST_CASE("replication/warm_up: the flag is the last byte of the store's record") {
  using casty::cluster::store_record;
  const store_record warming{.store = 7, .is_warming = true};
  const std::string text = store_record_text(warming);
  const std::string damaged =
      store_record_text(store_record{.store = 7, .is_damaged = true, .is_warming = true});

  CHECK(casty::cluster::store_record_value(&text) == warming);
  CHECK(text == store_record_text(store_record{.store = 7}) + '\x02');
  CHECK(damaged == store_record_text(store_record{.store = 7}) + '\x01');
}

}  // namespace warm_up_test
