// tests/sharding/sharded_mistakes.cpp tests the entries of `[actors]`.
#include <string>

#include <doctest/doctest.h>

#include "casty/cluster/system.hpp"
#include "casty/config/load.hpp"

namespace {

std::string warning_at_start(casty::cluster_options options) {
  std::string reasons;
  options.workers = 1;
  options.log_to = [&](const casty::log_line& line) {
    if (line.text == "the configuration may not have the intended effect") {
      reasons += line.fields.begin()->value.text();
    }
  };
  (void)casty::clustered_actor_system(options);
  return reasons;
}

TEST_CASE("cluster/unused_settings: a node warns of the keys that its options ignore") {
  const auto config = casty::parse_config(
      "[cluster]\nport = 25520\nseed_nodes = ['127.0.0.1:25520']\nzone = 'a'", "casty.toml");

  CHECK(warning_at_start({.secret = "own", .config = config}) ==
        "casty.toml:3:1: the options of this node ignore seed_nodes, port, zone of [cluster]; "
        "begin with cluster_options_of(config)");
}

TEST_CASE("cluster/unused_settings: the code may replace values of the file without a warning") {
  auto options = casty::cluster_options_of(
      casty::parse_config("[cluster]\nport = 1\nzone = 'a'\nsecret = 's'\nclients_max = 3"));
  options.port = 0;
  options.zone = "b";

  CHECK(warning_at_start(options) == "");
  CHECK(warning_at_start({.config = casty::parse_config("[defaults]\nthreads = 2")}) == "");
}

}  // namespace
