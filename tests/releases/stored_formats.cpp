// Reads the commands and snapshots of the agreed log in the protocol samples of each release, and
// compares the formats of distributed data with their frozen copies.
#include <cstddef>
#include <filesystem>
#include <set>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "cluster/state/cluster_state.hpp"
#include "frozen_samples.hpp"
#include "support/folder.hpp"

namespace {

using support::bytes_of;
namespace cluster = casty::cluster;

// The names begin with the version of the node protocol.
releases::samples stored_samples(std::string_view prefix) {
  releases::samples found;
  for (int version = 4; version <= casty::net::version_min; ++version) {
    const std::string number = std::to_string(version);
    const auto files = releases::stored_files("node_protocol_" + number + ".txt");
    REQUIRE_FALSE(files.empty());
    for (const auto& [name, bytes] : releases::frozen_samples(files.front(), prefix)) {
      found[std::string(number).append("/").append(name)] = bytes;
    }
  }
  return found;
}

TEST_CASE("releases/stored_formats: each of the 20 changes is decoded and encoded again") {
  std::set<std::size_t> kinds;
  for (const auto& [name, bytes] : stored_samples("change/")) {
    const cluster::command decoded = cluster::decode_command(bytes_of(bytes));
    kinds.insert(decoded.changes.at(0).index());
    releases::check_bytes(name, encode(decoded), bytes);
  }
  CHECK(kinds.size() == 20);
}

TEST_CASE("releases/stored_formats: snapshots of the cluster state keep all their fields") {
  const releases::samples snapshots = stored_samples("snapshot/");

  REQUIRE(snapshots.contains("4/snapshot/founded"));
  for (const auto& [name, bytes] : snapshots) {
    releases::check_snapshot(name, cluster::cluster_state(bytes_of(bytes)).snapshot(), bytes);
  }
}

TEST_CASE("releases/stored_formats: golden files of distributed data equal their frozen copies") {
  for (const std::string name : {"format_1.txt", "format_1_feed.txt", "format_1_terms.txt"}) {
    CAPTURE(name);
    const std::string expected =
        support::folder::text_of(releases::stored_files("data_" + name).at(0));

    REQUIRE_FALSE(expected.empty());
    CHECK(support::folder::text_of(support::source_path("tests/ddata/golden/" + name)) == expected);
  }
}

}  // namespace
