#include "simulation/fabric.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "simulation/transport.hpp"
#include "support/bytes.hpp"

namespace {

using casty::duration;
using casty::net::stream;
using casty::simulation::fabric;
using casty::simulation::simulated_transport;
using casty::simulation::world;
using support::bytes_of;
using support::text_of;

// One end of a stream, which records its events.
struct end final : casty::net::stream_events {
  void received(casty::byte_view bytes) override { got += text_of(bytes); }
  void drained() override { ++drains; }
  void closed(std::string_view cause) override { reason = cause; }

  void begin(std::unique_ptr<stream> opened) {
    line = std::move(opened);
    line->start(*this);
  }

  std::unique_ptr<stream> line;
  std::string got;
  unsigned drains = 0;
  std::string reason;
};

// A stream from a to b.
struct two_ends {
  explicit two_ends(std::uint64_t seed = 1)
      : simulation(seed), network(simulation), a(network, "a:1"), b(network, "b:1") {
    listening =
        b.listen("b:1", [this](std::unique_ptr<stream> made) { right.begin(std::move(made)); });
    calling = a.connect("b:1", [this](std::unique_ptr<stream> made, std::string_view) {
      left.begin(std::move(made));
    });
    simulation.run_for(duration::seconds(1));
  }
  void write(std::string_view text) {
    written += text;
    left.line->write(bytes_of(text));
  }

  world simulation;
  fabric network;
  simulated_transport a;
  simulated_transport b;
  end left;
  end right;
  std::string written;
  std::unique_ptr<casty::net::operation> listening;
  std::unique_ptr<casty::net::operation> calling;
};

TEST_CASE("simulation/fabric: bytes arrive in order, and then the end of the stream") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    two_ends ends(seed);
    ends.network.lose(0.2);
    for (unsigned each = 0; each < 50; ++each) {
      ends.write(std::to_string(each) + ' ');
      ends.simulation.run_for(duration::milliseconds(2));
    }
    CHECK(ends.left.drains == 50);
    ends.left.line.reset();
    ends.simulation.run_for(duration::seconds(60));
    CHECK(ends.right.got == ends.written);
    CHECK(ends.right.reason == "it is closed by the other side");
  }
}

TEST_CASE("simulation/fabric: lose delays the given part of all packets") {
  for (const double part : {0.0, 0.3, 0.7, 0.999}) {
    two_ends ends;
    ends.network.lose(part);
    unsigned late = 0;
    for (unsigned each = 0; each < 1000; ++each) {
      ends.write("x");
      ends.simulation.run_for(duration::milliseconds(100));
      late += ends.right.got.size() < ends.written.size() ? 1 : 0;
      ends.simulation.run_for(duration::seconds(1));
    }
    CHECK(ends.right.got == ends.written);
    CHECK(late / 1000.0 == doctest::Approx(part).epsilon(0.1));
  }
}

TEST_CASE(
    "simulation/fabric: listen throws for an occupied address, and connect fails at an unused "
    "one") {
  two_ends ends;
  CHECK_THROWS_AS((void)ends.a.listen("b:1", [](std::unique_ptr<stream>) {}), casty::error);
  std::vector<std::string> results;
  const auto call = [&](const std::string& address) {
    return ends.a.connect(address,
                          [&results](std::unique_ptr<stream> made, std::string_view cause) {
                            results.emplace_back(made == nullptr ? cause : "made");
                          });
  };
  const auto first_call = call("c:1");
  ends.simulation.run_for(duration::seconds(1));
  CHECK(results == std::vector<std::string>{"connection refused"});
  ends.network.unplug("b:1");
  const auto second_call = call("b:1");
  ends.simulation.run_for(duration::seconds(60));
  CHECK(results.size() == 1);
  ends.network.plug_in("b:1");
  ends.simulation.run_for(duration::seconds(2));
  CHECK(results.size() == 2);
}

TEST_CASE("simulation/fabric: a stream closes if its bytes are not acknowledged for 2 s") {
  for (const bool is_outbound : {true, false}) {
    two_ends ends;
    is_outbound ? ends.network.cut("a:1", "b:1") : ends.network.cut("b:1", "a:1");
    ends.write("lost");
    ends.simulation.run_for(duration::milliseconds(1900));
    CHECK(ends.left.reason.empty());
    ends.simulation.run_for(duration::milliseconds(200));
    CHECK(ends.left.reason == "nothing is acknowledged any more");
    CHECK(ends.right.got == (is_outbound ? "" : "lost"));
    CHECK(ends.right.reason.empty());  // not notified
  }
}

TEST_CASE("simulation/fabric: bytes arrive after a short cut") {
  two_ends ends;
  ends.network.cut("a:1", "b:1");
  ends.write("late");
  ends.simulation.run_for(duration::milliseconds(1500));
  CHECK(ends.right.got.empty());
  ends.network.mend("a:1", "b:1");
  ends.simulation.run_for(duration::seconds(1));
  CHECK(ends.right.got == "late");
  ends.simulation.run_for(duration::seconds(10));
  CHECK(ends.left.reason.empty());
}

TEST_CASE("simulation/fabric: held bytes never time out") {
  two_ends ends;
  ends.network.hold("a:1", "b:1");
  ends.write("very late");
  ends.simulation.run_for(duration::seconds(600));
  CHECK(ends.right.got.empty());
  CHECK(ends.left.reason.empty());
  ends.network.release("a:1", "b:1");
  ends.simulation.run_for(duration::seconds(1));
  CHECK(ends.right.got == "very late");
}

TEST_CASE("simulation/fabric: bytes_per_second limits a link") {
  two_ends ends;
  ends.network.between("a:1", "b:1").bytes_per_second = 1000;
  ends.write(std::string(5000, 'x'));
  ends.simulation.run_for(duration::seconds(2));
  CHECK(ends.right.got.size() < 2500);
  ends.simulation.run_for(duration::seconds(4));
  CHECK(ends.right.got.size() == 5000);
}

TEST_CASE("simulation/fabric: a delay applies to all bytes, and to the end of the stream") {
  two_ends ends;
  ends.network.between("a:1", "b:1").delay = duration::seconds(1);
  ends.write("one");
  ends.simulation.run_for(duration::milliseconds(500));
  ends.write("two");
  ends.simulation.run_for(duration::milliseconds(490));
  CHECK(ends.right.got.empty());
  ends.simulation.run_for(duration::milliseconds(60));
  CHECK(ends.right.got == "one");
  ends.simulation.run_for(duration::milliseconds(440));
  CHECK(ends.right.got == "one");
  ends.left.line.reset();
  ends.simulation.run_for(duration::milliseconds(60));
  CHECK(ends.right.got == "onetwo");
  CHECK(ends.right.reason.empty());
  ends.simulation.run_for(duration::milliseconds(950));
  CHECK(ends.right.reason == "it is closed by the other side");
}

TEST_CASE("simulation/fabric: a writer must wait while its bytes do not arrive") {
  two_ends ends;
  ends.network.hold("a:1", "b:1");
  unsigned writes = 0;
  while (writes < 100 && ends.left.drains == writes) {
    ends.write(std::string(64 * 1024, 'x'));
    ends.simulation.run_for(duration::milliseconds(10));
    ++writes;
  }
  CHECK(writes < 10);
  ends.network.release("a:1", "b:1");
  ends.simulation.run_for(duration::seconds(2));
  CHECK(ends.left.drains == writes);
  CHECK(ends.right.got == ends.written);
}

TEST_CASE(
    "simulation/fabric: the end of a process closes its streams, with or without the last bytes") {
  bool have_arrived = false;
  bool were_lost = false;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    two_ends ends(seed);
    ends.network.cut("a:1", "b:1");
    ends.write("last words");
    ends.a.end(false);
    ends.simulation.run_for(duration::seconds(1));
    CHECK(ends.right.reason.empty());
    ends.network.mend("a:1", "b:1");
    ends.simulation.run_for(duration::seconds(1));
    const bool is_torn = ends.right.reason == "the connection is reset";
    CHECK((is_torn || ends.right.reason == "it is closed by the other side"));
    CHECK(ends.right.got == (is_torn ? "" : "last words"));
    have_arrived = have_arrived || !is_torn;
    were_lost = were_lost || is_torn;
    CHECK(ends.left.reason.empty());
  }
  CHECK(have_arrived);
  CHECK(were_lost);
}

TEST_CASE("simulation/fabric: a reset closes both ends, and a half-open connection neither") {
  two_ends ends;
  ends.network.leave_half_open("a:1", "b:1");
  ends.simulation.run_for(duration::seconds(60));
  CHECK(ends.left.reason.empty());
  ends.write("nowhere");
  ends.simulation.run_for(duration::seconds(5));
  CHECK(ends.left.reason == "nothing is acknowledged any more");
  CHECK(ends.right.got.empty());

  two_ends other;
  other.network.reset("b:1", "");
  other.simulation.run_for(duration::seconds(1));
  CHECK(other.left.reason == "the connection is reset");
  CHECK(other.right.reason == "the connection is reset");
}

}  // namespace
