#include "ledger/journal/stop_at_failure.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"

#include "ledger/failure_note.hpp"
#include "ledger/journal/audit.hpp"
#include "ledger/journal/shard_projections.hpp"

namespace {

// Shows that it has an event, but is unavailable for the pages of a projection.
class lost_journal final : public casty::event_journal {
 public:
  void read(std::uint64_t /*previous*/, std::size_t count_max,
            casty::reply_to<casty::event_stream_page> done) override {
    if (count_max == 1) {
      done.tell({{}, {{1, "a", 1, casty::stored_value::of(1)}}});
    } else {
      done.tell({{casty::errc::unavailable, "the server is down"}, {}});
    }
  }

  void persist(std::string_view /*entity*/, std::uint64_t /*previous*/,
               std::vector<casty::stored_value> /*events*/,
               casty::reply_to<casty::journal_status> /*done*/) override {}
  void load(std::string_view /*entity*/, std::uint64_t /*previous*/, std::size_t /*count_max*/,
            casty::reply_to<casty::event_page> /*done*/) override {}
  void save_snapshot(std::string_view /*entity*/, casty::stored_snapshot /*snapshot*/,
                     std::uint32_t /*keep*/,
                     casty::reply_to<casty::journal_status> /*done*/) override {}
  void load_snapshot(std::string_view /*entity*/,
                     casty::reply_to<casty::snapshot_result> /*done*/) override {}
  void delete_to(std::string_view /*entity*/, std::uint64_t /*sequence*/,
                 casty::reply_to<casty::journal_status> /*done*/) override {}
  void entities(std::string_view /*previous*/, std::size_t /*count_max*/,
                casty::reply_to<casty::entity_page> /*done*/) override {}
};

TEST_CASE("ledger/journal/stop_at_failure: an audit reports an unavailable journal") {
  const ledger::failure_note failure;
  casty::testkit::test_system system(1, {.log_to = failure.log_hook()});

  system.spawn(ledger::go_through(std::make_shared<lost_journal>(),
                                  std::make_shared<ledger::audit>(), 1,
                                  system.spawn(ledger::milestone())));
  system.run();

  CHECK(failure.text() == "casty: unavailable: reading events after 0: the server is down");
}

TEST_CASE("ledger/journal/stop_at_failure: the projection of an unavailable shard is an error") {
  casty::actor_system system({.workers = 1, .log = casty::log_level::off});
  const casty::journal shard = std::make_shared<lost_journal>();
  const auto skip = [](const casty::event_position& /*place*/, const auto& /*event*/) {};

  CHECK_THROWS_WITH_AS(
      (void)ledger::project_shards(
          system, {.shards = {shard}, .offsets = {}, .last_batch = 1, .handlers = {skip, skip}}),
      doctest::Contains("cannot read the events of shard 0"), casty::error);
}

}  // namespace
