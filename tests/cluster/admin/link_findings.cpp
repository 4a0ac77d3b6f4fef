#include "cluster/admin/link_findings.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/admin_request.hpp"
#include "support/simulated_members.hpp"

namespace {

using casty::duration;
namespace simulation = casty::simulation;

TEST_CASE(
    "cluster/link_findings: a refusal comes first, and a finding gets its own node's reason") {
  std::vector<casty::observe::finding> findings{{"unreachable", "Nobody reaches a:12."}};

  casty::cluster::explain_links({{"a:1", {"two\nlines", true}}, {"a:12", {"no route"}}}, findings);

  REQUIRE(findings.size() == 2);
  CHECK(findings[0].text.starts_with("No connection to a:1: two\\nlines. A node that replies"));
  CHECK(findings[1].text == "Nobody reaches a:12. No connection to a:12: no route.");
}

TEST_CASE("cluster/link_findings: a take-over is advised only when no missing voter replies") {
  simulation::options options = support::three_founders(1);
  options.length = {};
  options.node.data_dir = "data";
  options.node.secret = "the first secret";
  const auto scenario = [&](simulation::cluster& c) {
    const auto shows = [&](const char* part) {
      return support::admin_request(c, 0, "findings").find(part) != std::string::npos;
    };
    c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(40));
    c.run_for(duration::seconds(5));

    c[1].kill();
    c[2].kill();
    options.node.secret = "the second secret";  // the run refers to these options
    c[1].start();
    c.run_for(duration::seconds(15));
    CHECK(shows("lost_majority"));
    CHECK(shows("refused_link"));
    CHECK(shows("have different secrets"));
    CHECK_FALSE(shows("take-over"));

    c[1].kill();
    c.run_for(duration::seconds(15));
    CHECK(shows("No connection to node1:1: connection refused."));
    CHECK(shows("take-over"));
    CHECK_FALSE(shows("refused_link"));
  };
  (void)simulation::run(options, [](simulation::node& /*node*/) {}, scenario);
}

}  // namespace
