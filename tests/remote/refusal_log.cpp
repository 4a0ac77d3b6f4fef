#include "remote/refusal_log.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "simulation/transport.hpp"

namespace {

using casty::duration;

struct logged_refusals {
  explicit logged_refusals()
      : system(1, {.name = "node",
                   .log_to =
                       [this](const casty::log_line& line) {
                         std::string text(line.text);
                         for (const casty::log_field& field : line.fields) {
                           text += " ";
                           text += field.value.type() == casty::log_value::kind::text
                                       ? std::string(field.value.text())
                                       : std::to_string(field.value.natural());
                         }
                         lines.push_back(text);
                       }}),
        log(transport, system.log()) {}

  std::vector<std::string> lines;
  casty::testkit::test_system system;
  casty::simulation::world world{1};
  casty::simulation::fabric fabric{world};
  casty::simulation::simulated_transport transport{fabric, "node:1"};
  casty::remote::refusal_log log;
};

TEST_CASE(
    "remote/refusal_log: many refused connections make one line per second, with their number") {
  logged_refusals refusals;
  for (int caller = 0; caller < 10'000; ++caller) {
    refusals.log.add("a caller", "reason " + std::to_string(caller));
  }
  CHECK(refusals.lines == std::vector<std::string>{"a node was refused a caller reason 0"});

  refusals.world.run_for(duration::seconds(10));

  REQUIRE(refusals.lines.size() == 2);
  CHECK(refusals.lines[1] == "more nodes were refused 9999 a caller reason 9999");
  refusals.log.add("b:1", "later");
  CHECK(refusals.lines.back() == "a node was refused b:1 later");
}

TEST_CASE("remote/refusal_log: a handshake that ends early is not called a refusal") {
  logged_refusals refusals;

  refusals.log.add("a caller", "End of file", true);
  refusals.log.add("a caller", "End of file", true);
  refusals.world.run_for(duration::seconds(10));

  CHECK(refusals.lines ==
        std::vector<std::string>{
            "a connection has ended in its handshake a caller End of file",
            "more connections have ended in their handshakes 1 a caller End of file"});
}

TEST_CASE("remote/refusal_log: texts are cut to 100 bytes, and not within a character") {
  logged_refusals refusals;

  refusals.log.add(std::string(5000, 'a'), std::string(99, 'b').append("\u00FC and more"));

  CHECK(refusals.lines == std::vector<std::string>{"a node was refused " + std::string(100, 'a') +
                                                   " " + std::string(99, 'b')});
}

}  // namespace
