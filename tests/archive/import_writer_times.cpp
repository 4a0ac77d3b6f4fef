// The times of events on their way through exports and imports.
#include "archive/import_writer.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "support/archived_bank.hpp"
#include "support/timed_events.hpp"

namespace {

using namespace support::archived;

// By the name of the entity and the sequence number.
using event_times = std::map<std::pair<std::string, std::uint64_t>, std::int64_t>;

event_times times_in(const std::string& path) {
  event_times times;
  (void)casty::archive::archive_reader(path).scan(0, [&](const casty::archive::event_row& event) {
    const std::string name(event.entity.substr(event.entity.find('/') + 1));
    if (name.starts_with("bank/")) {
      times[{name, event.sequence}] = casty::detail::seconds_of(event.time);
    }
  });
  return times;
}

void export_to(const bank& source, const std::string& path) {
  std::filesystem::remove(path);
  (void)source.node().export_archive(path).get();
}

TEST_CASE("archive/import_writer: times survive each storage, and unknown ones stay unknown") {
  const support::folder files;
  std::string path = files.file("archive");
  with_bank({.has_data = false}, [&](const bank& source) {
    source.work_for(300ms);
    export_to(source, path);
  });
  REQUIRE_FALSE(times_in(path).empty());
  for (const auto& each : times_in(path)) {
    CHECK(each.second / 3600 == 1'767'225'600 / 3600);  // the first hour of a simulation
  }
  casty::sqlite::database(path, nullptr)
      .execute("UPDATE events SET committed_at = committed_at - nullif(sequence / 2 % 3, 0)");
  const event_times expected = times_in(path);

  for (const storage kind : {storage::shared, storage::replicated, storage::pinned}) {
    with_bank({.kind = kind, .num_shards = 3, .awaits_import = true, .has_data = false},
              [&](const bank& target) {
                (void)target.node().import_archive({path}).get();
                export_to(target, path + '+');
              });
    path += '+';

    CHECK(times_in(path) == expected);
  }
}

TEST_CASE("archive/import_writer: only a stream needs an append for each time") {
  const support::event_seconds times{1'800'000'000, 1'800'000'000, 0, 1'800'000'001};
  casty::sharding::record_packer packer;
  for (const std::uint64_t previous : {0U, 4U}) {
    casty::streams::stream_record record{.number = previous, .values = support::events_at(times)};
    packer.add(record);
  }

  const auto pieces = casty::sharding::records_to_write(packer.text(), false);
  const auto joined = casty::sharding::records_to_write(packer.text(), true);

  REQUIRE(pieces.size() == 6);
  CHECK(pieces.back().number == 7);
  REQUIRE(joined.size() == 2);
  CHECK(support::seconds_in(joined.back().values) == times);
}

}  // namespace
