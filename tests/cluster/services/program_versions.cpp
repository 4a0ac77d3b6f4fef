#include "cluster/services/program_versions.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace program_versions_test {

using namespace casty::cluster;

// The first member is the oldest.
std::string newest_of(const std::vector<std::string>& versions) {
  first_state first;
  for (const std::string& each : versions) {
    first.founders.push_back({.address = "node" + std::to_string(first.founders.size()) + ":1",
                              .incarnation = 1,
                              .version = each});
  }
  const cluster_state state(first);
  return std::string(newest_version(state, state.member_ids()));
}

TEST_CASE("cluster/program_versions: numbers decide, whatever the ages of the members") {
  const std::vector<std::string> ascending{"0.9",    "v1",         "1.0.1",    "1.2", "1.10.0+7",
                                           "2.0-b1", "v2.0.0-rc2", "2.0-rc10", "2.0", "10"};
  for (auto lower = ascending.begin(); lower != ascending.end(); ++lower) {
    for (auto higher = lower + 1; higher != ascending.end(); ++higher) {
      CHECK(newest_of({*lower, *higher}) == *higher);
      CHECK(newest_of({*higher, *lower}) == *higher);
    }
  }
}

TEST_CASE("cluster/program_versions: otherwise the version with the youngest oldest member wins") {
  CHECK(newest_of({"green", "blue", "green"}) == "blue");
  CHECK(newest_of({"", "1.0", ""}) == "1.0");
  CHECK(newest_of({"3.0", "2.0", "1.x"}) == "1.x");
  CHECK(newest_of({"9182736", "2718281", "9182736"}) == "2718281");
  CHECK(newest_of({"1.0+b", "1.0+a", "1.0+b"}) == "1.0+a");
  CHECK(newest_of({"2.", "1.99999999999999999999999"}) == "1.99999999999999999999999");
}

}  // namespace program_versions_test
