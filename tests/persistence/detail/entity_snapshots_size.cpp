// The distance between the snapshots of a policy.
#include <cstddef>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"

namespace entity_snapshots_size_test {

struct Append {};
struct Load {
  casty::reply_to<casty::snapshot_result> reply_to;
};
struct Appended {
  std::string line;
};

namespace {

namespace behaviors = casty::behaviors;

constexpr std::size_t line_bytes = 1000;

// Returns the sequence number of the newest snapshot.
std::uint64_t snapshot_after(int lines) {
  const casty::journal journal = casty::in_memory_journal();
  casty::testkit::test_system system(1);
  const auto diary = system.spawn(behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "diary",
      .journal = journal,
      .initial_state = std::string(),
      .on_event = casty::on_event<Appended>(
          [](const std::string& text, const Appended& e) { return text + e.line; }),
      .on_command = casty::on_command<Append>(
          [](const std::string& /*text*/, Append /*m*/) -> casty::effect<Appended> {
            return behaviors::persisted(Appended{std::string(line_bytes, 'x')});
          }),
      .snapshots = {.events = 2}}));
  for (int count = 0; count < lines; ++count) {
    diary.tell(Append{});
    system.run();
  }
  const auto load = behaviors::receive<Load>([journal](const Load& m) {
    journal->load_snapshot("diary", m.reply_to);
    return behaviors::same;
  });
  const casty::snapshot_result found = system.ask<Load>(system.spawn(load)).get();
  return found.newest ? found.newest->sequence : 0;
}

TEST_CASE("persistence/detail/entity_snapshots: a policy saves a small state at its interval") {
  CHECK(snapshot_after(16) == 16);
}

TEST_CASE("persistence/detail/entity_snapshots: a policy waits until records outweigh a state") {
  CHECK(snapshot_after(18) == 18);
  CHECK(snapshot_after(30) == 18);
  CHECK(snapshot_after(40) > 30);
}

}  // namespace

}  // namespace entity_snapshots_size_test
