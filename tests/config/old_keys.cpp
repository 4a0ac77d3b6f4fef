#include <string>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"

namespace {

TEST_CASE("config/old_keys: the error for a key of the last release names its upgrade step") {
  for (const std::string line :
       {"system.edition = 2027", "system.safe_defaults.strict_gateway = false",
        "cluster.waits_for_started = true", "cluster.started_after_seconds = 5"}) {
    CAPTURE(line);
    CHECK_THROWS_WITH_AS((void)casty::parse_config(line),
                         doctest::Contains("no longer exists; remove it"), casty::config_error);
  }
}

}  // namespace
