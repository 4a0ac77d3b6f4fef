#include "cluster/node/store_options.hpp"

#include <string>

#include <doctest/doctest.h>

#include "casty/cluster/system.hpp"
#include "casty/config/load.hpp"
#include "cluster/node/configured_timing.hpp"

namespace {

std::string refusal_of_keys(const std::string& cluster, const std::string& log) {
  try {
    const casty::clustered_actor_system node(casty::cluster_options_of(
        casty::parse_config("[cluster]\nport = 0\n" + cluster + "\n[cluster.log]\n" + log)));
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

TEST_CASE(
    "cluster/store_options: a node refuses keys that its engine needs and lacks, or ignores") {
  const std::string postgres = "engine = 'postgres'\nconninfo = 'host=/nowhere'\n";
  const std::string etcd = "engine = 'etcd'\nendpoints = ['not a URL']\n";
  const auto check = [](const std::string& refusal, const char* part) {
    CAPTURE(refusal);
    CHECK(refusal.find(part) != std::string::npos);
  };

  check(refusal_of_keys("seed_nodes = ['a:1']", postgres),
        "seed_nodes has no effect with the engine 'postgres'");
  check(refusal_of_keys("data_dir = 'data'", etcd),
        "data_dir has no effect with the engine 'etcd'");
  check(refusal_of_keys("", "conninfo = 'host=db'"),
        "conninfo has no effect with the engine 'raft'");
  check(refusal_of_keys("", "member_lease_seconds = 9"), "member_lease_seconds has no effect");
  check(refusal_of_keys("", postgres + "password = 'x'"), "password has no effect");
  check(refusal_of_keys("", "engine = 'postgres'"), "needs conninfo");
  check(refusal_of_keys("", "engine = 'etcd'"), "needs endpoints");
  check(refusal_of_keys("", etcd + "user = 'me'"), "user together with password");
  check(refusal_of_keys("", etcd + "key = 'k'"), "certificate and key together");
  check(refusal_of_keys("", etcd), "is not a valid endpoint");
}

TEST_CASE("cluster/store_options: one error names all mistakes") {
  const std::string refusal =
      refusal_of_keys("seed_nodes = ['a:1']\ndata_dir = 'data'",
                      "engine = 'postgres'\nendpoints = ['http://127.0.0.1:1']");

  CHECK(refusal.find("seed_nodes, data_dir, endpoints have no effect") != std::string::npos);
  CHECK(refusal.find("needs conninfo") != std::string::npos);
}

TEST_CASE("cluster/store_options: a mistake has its place in the file, unless the code made it") {
  const std::string etcd = "engine = 'etcd'\nendpoints = ['not a URL']\n";
  auto changed = casty::cluster_options_of(casty::parse_config("[cluster.log]\nprefix = '/casty'"));
  changed.agreed_log.prefix = "/other";
  using doctest::Contains;

  CHECK(refusal_of_keys("data_dir = 'data'", etcd).c_str() == Contains(":3:1: data_dir has no"));
  CHECK(refusal_of_keys("", "engine = 'postgres'").c_str() == Contains(":5:1: the engine"));
  CHECK(refusal_of_keys("", etcd).c_str() == Contains(":6:1: 'not a URL' is not"));
  CHECK(refusal_of_keys("", etcd + "key = 'k'").c_str() == Contains(":7:1: etcd needs"));
  CHECK_THROWS_WITH(casty::cluster::check_store_options(changed), Contains("bad_argument: prefix"));
}

TEST_CASE("cluster/store_options: the failure detector follows the member lease of a store") {
  const auto timing_of = [](casty::cluster_profile profile, double seconds) {
    return casty::cluster::timing_of(
        {}, profile, {.engine = casty::agreed_log_engine::etcd, .member_lease_seconds = seconds});
  };

  CHECK(timing_of(casty::cluster_profile::standard, 0).timing.member_lease.count() == 4000);
  CHECK(timing_of(casty::cluster_profile::fast, 0).timing.member_lease.count() == 1200);
  CHECK(timing_of(casty::cluster_profile::fast, 0).corrections.empty());
  CHECK(timing_of(casty::cluster_profile::standard, 35).timing.acceptable_pause.count() > 30'000);
  CHECK(timing_of(casty::cluster_profile::standard, 35).corrections.empty());
  CHECK(timing_of(casty::cluster_profile::standard, 1).corrections.size() == 1);
}

}  // namespace
