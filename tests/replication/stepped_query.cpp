#include "replication/stepped_query.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/stream_files.hpp"

namespace {

using casty::replication::events_query;
using casty::replication::names_query;

struct stepping_file : support::stream_files {
  stepping_file() { REQUIRE(client.store().use_steps()); }

  template <class Reply, class Query>
  [[nodiscard]] Reply run(Query query) {
    for (steps = 1;; ++steps) {
      REQUIRE(steps < 1000);
      Reply reply =
          client.begin<Reply>([&](auto done) { query.begin(client.store(), std::move(done)); })
              .get();
      if (query.finish(reply)) {
        REQUIRE(!reply.status.failed());
        return reply;
      }
    }
  }

  support::stream_client client = described(support::with_least_steps());
  unsigned steps = 0;
};

TEST_CASE_FIXTURE(stepping_file, "replication/stepped_query: the steps give whole pages") {
  using name_list = std::vector<std::string>;
  REQUIRE(!client.write(support::events_in_turn(0, 0, 6, 6)).failed());
  REQUIRE(!client
               .write(support::confirmed_append(
                   0, 6,
                   {support::deletion(7, "3", 1), support::one_event(8, "casty.claims/x", 1),
                    support::one_event(9, "z", 1)}))
               .failed());
  const auto names_of_events = [this](std::uint64_t previous, std::size_t count_max) {
    const auto page = run<casty::event_stream_page>(events_query(0, previous, count_max));
    std::string names;
    for (const casty::positioned_event& each : page.events) {
      names += each.entity;
    }
    return names;
  };

  CHECK(names_of_events(0, 100) == "01245z");
  CHECK(names_of_events(1, 3) == "124");
  CHECK(steps == 3);
  CHECK(run<casty::entity_page>(names_query(0, {"3", 100})).entities == name_list{"4", "5", "z"});
  CHECK(run<casty::entity_page>(names_query(0, {"", 2})).entities == name_list{"0", "1"});
  CHECK(steps == 2);
}

TEST_CASE_FIXTURE(stepping_file, "replication/stepped_query: a page keeps its limit of bytes") {
  const std::size_t bytes = casty::event_journal::page_bytes_max * 2 / 5;
  REQUIRE(!client.write(support::events_after(0, 0, 4, bytes)).failed());

  CHECK(run<casty::event_stream_page>(events_query(0, 0, 100)).events.size() == 2);
}

}  // namespace
