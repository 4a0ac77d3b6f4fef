#include "net/peer/endpoint.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "simulation/transport.hpp"
#include "support/bytes.hpp"
#include "support/net_node.hpp"
#include "support/net_storm.hpp"
#include "support/passing_transport.hpp"

namespace {

using casty::duration;
using casty::net::endpoint;
using casty::net::endpoint_options;
using casty::net::lane;
using casty::simulation::fabric;
using casty::simulation::simulated_transport;
using casty::simulation::world;
using support::bytes_of;
using support::cut_both_ways;
using support::text_of;

// A node that records its events.
struct node final : casty::net::endpoint_events {
  node(fabric& network, const std::string& address, std::uint64_t incarnation,
       const endpoint_options& options = {}, const std::string& secret = "sesame")
      : net(network, address), at(net, {{address, incarnation}, "bank", secret}, *this, options) {
    at.listen(address);
  }

  void message(const casty::net::node_identity& from, lane channel,
               casty::byte_view bytes) override {
    got[{from.address, channel}].emplace_back(text_of(bytes));
  }
  void best_effort_message(const casty::net::node_identity&, casty::byte_view bytes) override {
    best_effort.emplace_back(text_of(bytes));
  }
  void drained(const std::string&, lane) override { ++rooms; }
  void lost(const std::string&, lane, const casty::net::lost_messages& messages) override {
    unsent += messages.unsent;
    unknown += messages.unknown;
  }
  void refused(const std::string&, const casty::net::refusal& refusal) override {
    refusals.push_back(refusal.reason);
    details.push_back(refusal.detail);
  }
  void connected(const std::string& address, lane) override { events.push_back("with " + address); }
  void disconnected(const std::string& address, lane, std::string_view reason) override {
    events.push_back(address + ": " + std::string(reason));
    if (forgets) {
      at.forget(address);
    }
  }

  simulated_transport net;
  std::map<std::pair<std::string, lane>, std::vector<std::string>> got;
  std::vector<std::string> best_effort;
  std::size_t rooms = 0;
  std::size_t unsent = 0;
  std::size_t unknown = 0;
  std::vector<casty::net::refusal_reason> refusals;
  std::vector<std::string> details;
  std::vector<std::string> events;
  bool forgets = false;  // forgets each peer on disconnection
  endpoint at;
};

TEST_CASE("net/peer/endpoint: messages arrive in order, over one connection per lane") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1);
  node b(network, "b:1", 1);
  std::vector<std::string> sent;
  for (int count = 0; count < 20'000; ++count) {
    sent.push_back(std::to_string(count));
    REQUIRE(a.at.send("b:1", lane::user, bytes_of(sent.back())));
  }
  REQUIRE(a.at.send("b:1", lane::control, bytes_of("first")));
  REQUIRE(b.at.send("a:1", lane::user, bytes_of("back")));
  simulation.run_for(duration::seconds(2));
  CHECK(b.got[{"a:1", lane::user}] == sent);
  CHECK(b.got[{"a:1", lane::control}] == std::vector<std::string>{"first"});
  CHECK(a.got[{"b:1", lane::user}] == std::vector<std::string>{"back"});
  CHECK(network.connections() == 3);
}

TEST_CASE("net/peer/endpoint: a best-effort message is dropped while there is no connection") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1);
  a.at.send_best_effort("b:1", lane::control, bytes_of("too early"));
  simulation.run_for(duration::seconds(10));
  node b(network, "b:1", 1);
  simulation.run_for(duration::seconds(1));  // the control lane connects again within half a second

  a.at.send_best_effort("b:1", lane::control, bytes_of("in time"));
  simulation.run_for(duration::milliseconds(100));
  cut_both_ways(network, "a:1", "b:1");
  simulation.run_for(duration::seconds(10));
  a.at.send_best_effort("b:1", lane::control, bytes_of("into the void"));
  network.heal();
  simulation.run_for(duration::seconds(10));

  CHECK(b.best_effort == std::vector<std::string>{"in time"});
  CHECK(a.at.is_idle());
}

TEST_CASE("net/peer/endpoint: best-effort messages that a peer does not take are dropped") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1);
  node b(network, "b:1", 1);
  a.at.send_best_effort("b:1", lane::bulk, bytes_of("opens a connection"));
  simulation.run_for(duration::seconds(1));

  const std::string piece(256 << 10, 'x');
  for (int each = 0; each < 100; ++each) {
    a.at.send_best_effort("b:1", lane::bulk, bytes_of(piece));
  }
  simulation.run_for(duration::seconds(3));

  CHECK(b.best_effort.size() >= 4);
  CHECK(b.best_effort.size() <= 6);
}

TEST_CASE("net/peer/endpoint: many messages or bytes are acknowledged at once, few after a delay") {
  const auto is_acknowledged = [](std::size_t messages, std::size_t bytes, duration within) {
    world simulation(1);
    fabric network(simulation);
    node a(network, "a:1", 1);
    node b(network, "b:1", 1, {.acknowledge_delay = duration::seconds(1)});
    REQUIRE(a.at.send("b:1", lane::user, bytes_of("one")));
    simulation.run_for(duration::seconds(3));
    CHECK(a.at.is_idle());
    for (std::size_t each = 0; each < messages; ++each) {
      REQUIRE(a.at.send("b:1", lane::user, bytes_of(std::string(bytes, 'x'))));
    }
    simulation.run_for(within);
    return a.at.is_idle();
  };
  CHECK(is_acknowledged(1024, 1, duration::milliseconds(500)));
  CHECK(is_acknowledged(1, 256 << 10, duration::milliseconds(500)));
  CHECK(!is_acknowledged(1023, 1, duration::milliseconds(500)));
  CHECK(is_acknowledged(1023, 1, duration::milliseconds(1500)));
}

TEST_CASE("net/peer/endpoint: messages to an unreachable node are kept up to the limit") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1, {.resend = {.messages = 1000}});
  std::size_t taken = 0;
  for (int count = 0; count < 100'000; ++count) {
    taken += a.at.send("b:1", lane::user, bytes_of("x")) ? 1 : 0;
  }
  CHECK(taken == 1000);
  simulation.run_for(duration::seconds(30));
  CHECK(a.rooms == 0);
  SUBCASE("forget reports them as lost") {
    a.at.forget("b:1");
    CHECK(a.unsent == 1000);
    CHECK(a.unknown == 0);
  }
  SUBCASE("they are sent when the node starts") {
    node b(network, "b:1", 1);
    simulation.run_for(duration::seconds(10));
    CHECK(b.got[{"a:1", lane::user}].size() == 1000);
    CHECK(a.rooms == 1);
    CHECK(a.unsent + a.unknown == 0);
  }
}

TEST_CASE("net/peer/endpoint: a forgotten node can be sent to again") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1);
  node b(network, "b:1", 1);
  for (const char* text : {"one", "two", "three"}) {
    REQUIRE(a.at.send("b:1", lane::user, bytes_of(text)));
    simulation.run_for(duration::seconds(1));
    a.at.forget("b:1");
  }
  CHECK(b.got[{"a:1", lane::user}] == std::vector<std::string>{"one", "two", "three"});
  CHECK(a.unsent + a.unknown == 0);
}

TEST_CASE("net/peer/endpoint: a restarted node gets no messages for its earlier incarnation") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1);
  auto b = std::make_unique<node>(network, "b:1", 1);
  REQUIRE(a.at.send("b:1", lane::user, bytes_of("old")));
  simulation.run_for(duration::seconds(1));
  CHECK(b->got[{"a:1", lane::user}].size() == 1);
  b.reset();
  simulation.run_for(duration::milliseconds(10));
  REQUIRE(a.at.send("b:1", lane::user, bytes_of("to nobody")));
  b = std::make_unique<node>(network, "b:1", 2);
  simulation.run_for(duration::seconds(10));
  CHECK(b->got.empty());
  CHECK(a.unsent + a.unknown == 1);
  REQUIRE(a.at.send("b:1", lane::user, bytes_of("new")));
  simulation.run_for(duration::seconds(1));
  CHECK(b->got[{"a:1", lane::user}] == std::vector<std::string>{"new"});

  network.reset_all();
  REQUIRE(a.at.send("b:1", lane::user, bytes_of("newer")));
  simulation.run_for(duration::seconds(10));
  CHECK(b->got[{"a:1", lane::user}] == std::vector<std::string>{"new", "newer"});
  CHECK(a.unsent + a.unknown == 1);
}

// The clock of the node was ahead, and was set back before the restart.
TEST_CASE("net/peer/endpoint: an earlier incarnation connects when the later one has ended") {
  world simulation(1);
  fabric network(simulation);
  node b(network, "b:1", 1);
  auto later = std::make_unique<node>(network, "a:1", 5);
  REQUIRE(later->at.send("b:1", lane::user, bytes_of("later")));
  REQUIRE(b.at.send("a:1", lane::user, bytes_of("to the later one")));
  simulation.run_for(duration::seconds(1));
  later.reset();
  simulation.run_for(duration::milliseconds(10));
  node earlier(network, "a:1", 4);
  REQUIRE(earlier.at.send("b:1", lane::user, bytes_of("earlier")));
  simulation.run_for(duration::seconds(1));
  CHECK(b.got[{"a:1", lane::user}] == std::vector<std::string>{"later", "earlier"});

  REQUIRE(b.at.send("a:1", lane::user, bytes_of("to the earlier one")));
  simulation.run_for(duration::seconds(1));
  CHECK(earlier.got[{"b:1", lane::user}] == std::vector<std::string>{"to the earlier one"});
}

// For example, a peer pretends to be the later incarnation.
TEST_CASE("net/peer/endpoint: an earlier incarnation is refused while the later one is connected") {
  constexpr std::uint64_t last = UINT64_MAX;
  world simulation(1);
  fabric network(simulation);
  node b(network, "b:1", 1);
  simulated_transport net(network, "a:1");
  auto later = std::make_unique<support::net_node>(net, "a:1", last);
  REQUIRE(later->send("b:1", "later"));
  simulation.run_for(duration::seconds(1));
  support::net_node earlier(net, "a:1", 4);
  REQUIRE(earlier.send("b:1", "earlier"));
  simulation.run_for(duration::seconds(20));
  CHECK(b.got[{"a:1", lane::user}] == std::vector<std::string>{"later"});
  CHECK(earlier.has(earlier.refusals, std::to_string(last)));

  later.reset();
  simulation.run_for(duration::seconds(10));
  CHECK(b.got[{"a:1", lane::user}] == std::vector<std::string>{"later", "earlier"});
}

TEST_CASE("net/peer/endpoint: a silent connection is closed within 4 s") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    node a(network, "a:1", 1);
    node b(network, "b:1", 1);
    REQUIRE(a.at.send("b:1", lane::user, bytes_of("one")));
    simulation.run_for(duration::milliseconds(60'000 + static_cast<std::int64_t>(50 * seed)));
    CHECK(network.connections() == 1);  // heartbeats keep it open
    REQUIRE(a.at.send("b:1", lane::user, bytes_of("two")));
    simulation.run_for(duration::milliseconds(20));
    cut_both_ways(network, "a:1", "b:1");
    REQUIRE(a.at.send("b:1", lane::user, bytes_of("three")));
    simulation.run_for(duration::seconds(4));
    CHECK(b.at.connections() == 0);
    CHECK(a.events.back() == "b:1: nothing is acknowledged any more");
    network.heal();
    simulation.run_for(duration::seconds(10));
    CHECK(network.connections() == 2);
    CHECK(b.got[{"a:1", lane::user}] == std::vector<std::string>{"one", "two", "three"});
  }
}

TEST_CASE(
    "net/peer/endpoint: a node with a wrong secret is refused, and both sides get the reason") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1, {}, "a guess");
  node b(network, "b:1", 1);
  REQUIRE(a.at.send("b:1", lane::user, bytes_of("x")));
  simulation.run_for(duration::seconds(1));
  CHECK(b.got.empty());
  REQUIRE(!a.refusals.empty());
  CHECK(a.refusals.front() == casty::net::refusal_reason::secret_wrong);
  CHECK(b.refusals.front() == casty::net::refusal_reason::secret_wrong);
  simulation.run_for(duration::seconds(60));
  CHECK(network.connections() < 30);  // the delay between attempts grows
}

TEST_CASE("net/peer/endpoint: idle connections do not block a peer, and are closed in time") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1);
  node b(network, "b:1", 1, {.pending_handshakes_max = 10});
  simulated_transport strangers(network, "x:1");
  std::vector<std::unique_ptr<casty::net::stream>> idle;
  std::vector<std::unique_ptr<casty::net::operation>> calls;
  for (int count = 0; count < 1000; ++count) {
    calls.push_back(
        strangers.connect("b:1", [&](std::unique_ptr<casty::net::stream> made, std::string_view) {
          idle.push_back(std::move(made));
        }));
  }
  simulation.run_for(duration::milliseconds(100));
  CHECK(idle.size() == 1000);
  CHECK(b.at.connections() == 10);
  REQUIRE(a.at.send("b:1", lane::user, bytes_of("hello")));
  simulation.run_for(duration::seconds(1));
  CHECK(b.got[{"a:1", lane::user}].size() == 1);
  simulation.run_for(duration::seconds(10));
  CHECK(b.at.connections() == 1);
}

// Opens 2,500 connections a second, and completes no handshake.
class flood {
 public:
  flood(fabric& network, unsigned hosts, std::string text) : text_(std::move(text)) {
    for (unsigned each = 0; each < hosts; ++each) {
      hosts_.emplace_back(network, "x" + std::to_string(each) + ":1");
    }
    open_next();
  }

 private:
  struct caller final : casty::net::stream_events {
    void received(casty::byte_view) override {}
    void drained() override {}
    void closed(std::string_view) override {}
    std::unique_ptr<casty::net::operation> call;
    std::unique_ptr<casty::net::stream> line;
  };

  void open_next() {
    simulated_transport& host = hosts_[callers_.size() % hosts_.size()];
    caller& made = callers_.emplace_back();
    made.call = host.connect("b:1", [&made, this](auto line, std::string_view) {
      made.line = std::move(line);
      made.line->start(made);
      if (!text_.empty()) {
        made.line->write(bytes_of(text_));
      }
    });
    next_ = host.after(std::chrono::microseconds(400), [this] { open_next(); });
  }

  std::string text_;
  std::deque<simulated_transport> hosts_;
  std::deque<caller> callers_;
  std::unique_ptr<casty::net::operation> next_;
};

TEST_CASE("net/peer/endpoint: a distant peer connects within 1 s while strangers flood the node") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1);
  node b(network, "b:1", 1);
  // The whole round trip in one direction: as with TCP, the first bytes follow the request at once.
  network.between("b:1", "a:1").delay = duration::milliseconds(200);
  unsigned hosts = 1;
  std::string text;
  SUBCASE("silent connections") { hosts = 5000; }
  SUBCASE("connections of one host that begin a handshake") { text = "\x05"; }
  const flood strangers(network, hosts, text);
  simulation.run_for(duration::seconds(1));

  REQUIRE(a.at.send("b:1", lane::user, bytes_of("hello")));
  simulation.run_for(duration::seconds(1));

  CHECK(b.got[{"a:1", lane::user}] == std::vector<std::string>{"hello"});
  CHECK(b.at.connections() <= 257);
}

// Counts the attempts to connect that are in progress.
class counting_network final : public support::passing_network {
 public:
  using passing_network::passing_network;

  std::unique_ptr<casty::net::operation> connect(
      const std::string& address,
      std::function<void(std::unique_ptr<casty::net::stream>, std::string_view)> done) override {
    struct counted final : casty::net::operation {
      counted(std::size_t& current, std::unique_ptr<operation> made)
          : count(current), below(std::move(made)) {}
      ~counted() override { --count; }
      std::size_t& count;
      std::unique_ptr<operation> below;
    };
    most = std::max(most, ++current_);
    return std::make_unique<counted>(current_, passing_network::connect(address, std::move(done)));
  }

  std::size_t most = 0;

 private:
  std::size_t current_ = 0;
};

TEST_CASE("net/peer/endpoint: attempts to reach unknown addresses are limited, and delay no peer") {
  world simulation(1);
  fabric network(simulation);
  node b(network, "b:1", 1);
  simulated_transport transport(network, "a:1");
  counting_network counting(transport);
  support::net_node a(counting, "a:1", 1, {.attempts_max = 10});
  REQUIRE(a.send("b:1", "one"));
  simulation.run_for(duration::seconds(1));
  for (int each = 0; each < 2000; ++each) {
    const std::string silent = "s" + std::to_string(each) + ":1";
    network.cut("a:1", silent);
    REQUIRE(a.send(silent, "to nobody"));
  }
  simulation.run_for(duration::seconds(1));
  CHECK(counting.most == 10);

  network.reset("a:1", "b:1");
  REQUIRE(a.send("b:1", "two"));
  REQUIRE(a.at.send("b:1", lane::control, bytes_of("three")));
  simulation.run_for(duration::seconds(1));
  CHECK(b.got[{"a:1", lane::user}] == std::vector<std::string>{"one", "two"});
  CHECK(b.got[{"a:1", lane::control}] == std::vector<std::string>{"three"});

  node c(network, "c:1", 1);
  REQUIRE(a.send("c:1", "hello"));
  simulation.run_for(duration::seconds(6));  // when an attempt has timed out
  CHECK(c.got[{"a:1", lane::user}] == std::vector<std::string>{"hello"});
  CHECK(counting.most <= 12);  // and two to a known peer
}

TEST_CASE("net/peer/endpoint: connected and disconnected are reported, with the reason") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1, {.reconnect_delay_min = duration::seconds(1)});
  REQUIRE(a.at.send("b:1", lane::user, bytes_of("x")));
  simulation.run_for(duration::milliseconds(500));
  CHECK(a.events == std::vector<std::string>{"b:1: connection refused"});
  a.events.clear();
  auto b = std::make_unique<node>(network, "b:1", 1);
  SUBCASE("the peer runs") {
    simulation.run_for(duration::seconds(2));
    CHECK(a.events == std::vector<std::string>{"with b:1"});
    CHECK(b->events.empty());  // it has not opened a connection
    a.events.clear();
    SUBCASE("and ends") {
      b.reset();
      simulation.run_for(duration::milliseconds(500));
      CHECK(a.events == std::vector<std::string>{"b:1: it is closed by the other side"});
    }
    SUBCASE("and is cut off") {
      cut_both_ways(network, "a:1", "b:1");
      simulation.run_for(duration::seconds(5));
      CHECK(a.events == std::vector<std::string>{"b:1: nothing is acknowledged any more"});
      simulation.run_for(duration::seconds(10));
      REQUIRE(a.events.size() >= 2);
      CHECK(a.events[1] == "b:1: no reply to the connection request");
    }
    SUBCASE("and is forgotten") {
      a.at.forget("b:1");
      simulation.run_for(duration::seconds(5));
      CHECK(a.events.empty());
    }
  }
  SUBCASE("the peer refuses the connection") {
    b.reset();
    b = std::make_unique<node>(network, "b:1", 1, endpoint_options{}, "another secret");
    simulation.run_for(duration::seconds(2));
    REQUIRE(a.events.size() == 1);
    CHECK(a.events[0].starts_with("b:1: b:1 and a:1 have different secrets"));
  }
}

TEST_CASE("net/peer/endpoint: a peer can be forgotten within its disconnected event") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    node a(network, "a:1", 1);
    node b(network, "b:1", 1);
    a.forgets = true;
    REQUIRE(a.at.send("b:1", lane::user, bytes_of("x")));
    REQUIRE(a.at.send("c:1", lane::user, bytes_of("to nobody")));
    simulation.run_for(duration::milliseconds(static_cast<std::int64_t>(simulation.below(10))));
    network.reset("a:1", "b:1");
    simulation.run_for(duration::seconds(1));
    CHECK(a.unsent + a.unknown + b.got[{"a:1", lane::user}].size() >= 2);
    a.events.clear();
    simulation.run_for(duration::seconds(10));
    CHECK(a.events.empty());
  }
}

TEST_CASE("net/peer/endpoint: an incoming connection without a handshake is reported as refused") {
  world simulation(1);
  fabric network(simulation);
  node b(network, "b:1", 1);
  simulated_transport strangers(network, "x:1");
  std::unique_ptr<casty::net::stream> caller;
  const auto call = strangers.connect("b:1", [&](std::unique_ptr<casty::net::stream> made,
                                                 std::string_view) { caller = std::move(made); });
  simulation.run_for(duration::milliseconds(100));
  SUBCASE("the peer closes it") {
    caller.reset();
    simulation.run_for(duration::seconds(1));
    CHECK(b.details == std::vector<std::string>{"it is closed by the other side"});
  }
  SUBCASE("the peer sends nothing") {
    simulation.run_for(duration::seconds(6));
    CHECK(b.details == std::vector<std::string>{"the handshake has timed out"});
  }
}

TEST_CASE("net/peer/endpoint: a posted task does not run after the end of its transport") {
  world simulation(1);
  fabric network(simulation);
  bool has_run = false;
  {
    simulated_transport net(network, "a:1");
    net.post([&has_run] { has_run = true; });
  }
  simulation.run_for(duration::milliseconds(10));
  CHECK(!has_run);
}

TEST_CASE("net/peer/endpoint: send throws for a message over the frame limit") {
  world simulation(1);
  fabric network(simulation);
  node a(network, "a:1", 1, {.frame_bytes_max = 100});
  CHECK_THROWS_AS((void)a.at.send("b:1", lane::user, bytes_of(std::string(92, 'x'))), casty::error);
  CHECK(a.at.send("b:1", lane::user, bytes_of(std::string(91, 'x'))));
}

TEST_CASE("net/peer/endpoint: under random resets, no message is lost, duplicated or reordered") {
  std::size_t resets = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    world simulation(seed);
    fabric network(simulation);
    std::deque<simulated_transport> networks;
    std::deque<support::net_node> nodes;
    std::map<std::string, support::net_node*> by_address;
    for (const std::string address : {"a:1", "b:1", "c:1"}) {
      support::net_node& made = nodes.emplace_back(networks.emplace_back(network, address), address,
                                                   1, endpoint_options{.resend = {.messages = 50}});
      made.at.listen(address);
      by_address.emplace(address, &made);
    }
    resets += support::check_storm(network, by_address, 1000,
                                   [&simulation] { return simulation.below(50); });
  }
  CHECK(resets > 1000);
}

}  // namespace
