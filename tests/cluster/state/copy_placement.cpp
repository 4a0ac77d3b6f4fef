#include "cluster/state/copy_placement.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/copied_state.hpp"

namespace {

using namespace casty::cluster;
using Ids = std::vector<store_id>;

// Store N is in the zone N % zones.
std::vector<store_row> stores_in(std::uint64_t count, std::uint64_t zones) {
  std::vector<store_row> stores;
  for (store_id id = 1; id <= count; ++id) {
    stores.push_back({.id = id, .zone = std::to_string(id % zones)});
  }
  return stores;
}

std::set<store_id> three_wanted(const std::vector<store_row>& stores, std::uint32_t shard) {
  const Ids ranked = rank_stores(stores, "accounts", shard);
  return {ranked.begin(), ranked.begin() + 3};
}

TEST_CASE(
    "cluster/state/copy_placement: all releases have the same ranks, in any order of stores") {
  std::vector<store_row> stores = stores_in(6, 6);
  std::mt19937_64 random(1);
  for (int round = 0; round < 5; ++round) {
    CHECK(rank_stores(stores, "accounts", 0) == Ids{6, 5, 1, 4, 3, 2});
    CHECK(rank_stores(stores, "konto-\xC3\xA4", 4095) == Ids{5, 1, 6, 3, 2, 4});
    std::ranges::shuffle(stores, random);
  }
  CHECK(rank_stores({}, "accounts", 0).empty());
}

TEST_CASE("cluster/state/copy_placement: no zone has a second copy before all have one") {
  for (const std::uint64_t zones : {2U, 3U, 4U}) {
    for (std::uint32_t shard = 0; shard < 100; ++shard) {
      std::set<std::uint64_t> used;
      for (const store_id id : three_wanted(stores_in(9, zones), shard)) {
        used.insert(id % zones);
      }
      REQUIRE(used.size() == std::min<std::uint64_t>(zones, 3));
    }
  }
}

TEST_CASE("cluster/state/copy_placement: stores get about the same number of copies") {
  std::map<store_id, std::size_t> copies;
  for (std::uint32_t shard = 0; shard < 1000; ++shard) {
    for (const store_id id : three_wanted(stores_in(10, 10), shard)) {
      ++copies[id];
    }
  }

  REQUIRE(copies.size() == 10);
  for (const auto& each : copies) {
    CHECK(each.second > 250);
    CHECK(each.second < 350);
  }
}

TEST_CASE("cluster/state/copy_placement: a further store takes copies, and no other store does") {
  for (const std::uint64_t zones : {1U, 2U, 3U, 8U}) {
    for (std::uint32_t shard = 0; shard < 200; ++shard) {
      std::set<store_id> later = three_wanted(stores_in(8, zones), shard);
      later.erase(8);
      REQUIRE(std::ranges::includes(three_wanted(stores_in(7, zones), shard), later));
    }
  }
}

TEST_CASE("cluster/state/copy_placement: absent, leaving and draining stores are not eligible") {
  support::copied_state cluster(4);
  cluster.open_all();
  cluster.assign(0, 4);
  cluster.set(0, {101, 104});

  cluster.remove(1);
  cluster.apply(2, leave{});
  cluster.apply(3, drain_store{"accounts", 103});

  const std::vector<store_row> eligible = eligible_stores(cluster.state(), cluster.copies());
  REQUIRE(eligible.size() == 1);
  CHECK(eligible[0].id == 104);
}

}  // namespace
