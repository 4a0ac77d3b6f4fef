// Values beyond the limits of messages are stored, and are read from a file of release 1bf866f.
#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "casty/wire/codec.hpp"
#include "support/folder.hpp"
#include "support/source_path.hpp"
#include "testkit/blocking_journal.hpp"
#include "unusual_values.hpp"

namespace {

void check_samples(const casty::journal& journal) {
  casty::testkit::blocking_journal stored(journal);
  casty::actor_system system({.workers = 1});
  for (const auto& sample : unusual::samples()) {
    const std::string& summary = sample.first;
    INFO(summary);
    CHECK(stored.load("snapshot/" + summary, 0).events.empty());
    for (const char* prefix : {"event/", "snapshot/"}) {
      const auto entity = system.spawn(unusual::keeper(prefix + summary, journal));
      CHECK(system.ask<unusual::GetSummary>(entity).get() == summary);
    }
  }
}

TEST_CASE("releases/stored_values: events and snapshots of 1bf866f may exceed limits of messages") {
  const support::folder folder;
  std::filesystem::copy(support::source_path("tests/releases/1bf866f/values.sqlite"),
                        folder.file("journal"));

  check_samples(casty::sqlite_journal(folder.file("journal")));
}

TEST_CASE("releases/stored_values: new events and snapshots may exceed limits of messages") {
  const casty::journal journal = casty::in_memory_journal();

  unusual::store_samples(journal);

  check_samples(journal);
}

TEST_CASE("releases/stored_values: decode_stored reads the values that messages refuse") {
  auto samples = unusual::samples();
  samples.erase("abc");  // within the limits
  for (const auto& sample : samples) {
    const std::string& summary = sample.first;
    INFO(summary);
    const casty::stored_value stored = casty::stored_value::of(sample.second);
    casty::wire::byte_buffer message;

    CHECK(unusual::summary_of(casty::wire::decode_stored<unusual::Values>(
              stored.type.label(), stored.bytes)) == summary);
    CHECK_THROWS_AS((void)casty::wire::decode<unusual::Values>(stored.bytes), casty::error);
    if (summary != "1 colliding") {  // only the receiver sees that the key repeats
      CHECK_THROWS_AS(casty::wire::encode(message, sample.second), casty::error);
    }
  }
}

}  // namespace
