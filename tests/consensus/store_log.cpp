#include "consensus/store_log.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

#include "simulation/memory_store.hpp"
#include "support/restored_store.hpp"
#include "support/seed_range.hpp"
#include "support/store_cluster.hpp"
#include "support/store_requests.hpp"

namespace {

namespace consensus = casty::consensus;

TEST_CASE("consensus/store_log: keeps the promises of the agreed log under faults") {
  const support::seed_range seeds = support::chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    casty::simulation::memory_store store;

    CHECK(support::check_store_log(
              seed, [&](std::size_t) -> consensus::store_client& { return store; }) > 5);
  }
}

TEST_CASE("consensus/store_log: a store that goes back to a backup never leads to two leaders") {
  const support::seed_range seeds = support::chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    CHECK_NOTHROW(support::restored_store_run(seed).run());
  }
}

TEST_CASE("consensus/store_log: the simulated store executes requests like a real one") {
  casty::simulation::memory_store store;

  support::check_store_requests(store);
}

// These bytes are in the databases of users.
TEST_CASE("consensus/store_log: entries and snapshots have the stored format 1") {
  const auto numbers = [](const consensus::shared_bytes& bytes) {
    std::vector<std::uint64_t> read;
    for (casty::wire::byte_reader reader(*bytes); reader.left() != 0;) {
      read.push_back(reader.read_number<std::uint64_t>());
    }
    return read;
  };
  const std::vector<std::byte> data(8);

  const auto entry =
      consensus::encode_entry({consensus::store_entry::kind::term_start, 5, 6, 7, data});

  CHECK(numbers(entry) == std::vector<std::uint64_t>{1, 2, 5, 6, 7, 0});
  CHECK(consensus::hash_of_entry(*entry) == 0xBAC92891519F5662U);
  CHECK(numbers(consensus::encode_snapshot({9, 8, 7, 6}, data)) ==
        std::vector<std::uint64_t>{1, 9, 8, 7, 6, 0});
}

}  // namespace
