#include "casty/simulation/node.hpp"

#include <cstdint>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "support/simulated_book.hpp"
#include "support/simulated_members.hpp"

namespace node_limits_test {

namespace simulation = casty::simulation;
using casty::duration;

struct Upload {
  std::string bytes;
  casty::reply_to<bool> reply_to;
};
struct Sink : casty::protocol<Upload> {};

TEST_CASE("simulation/node: a hung disk completes its write after heal") {
  const auto scenario = [](simulation::cluster& c) {
    const auto ledger = c[0].system().spawn(support::ledger(c[0].journal("ledger")));
    bool is_kept = false;

    c[0].set_disk_delay(duration::max());
    c[0].system()
        .ask<support::Keep>(ledger, std::uint64_t{1})
        .then([&](const casty::result<bool>& reply) { is_kept = reply && *reply; });

    CHECK(!c.run_until([&] { return is_kept; }, duration::seconds(2)));
    c.heal();
    CHECK(c.run_until([&] { return is_kept; }, duration::milliseconds(100)));
  };
  (void)simulation::run({.nodes = 1}, [](simulation::node&) {}, scenario);
}

TEST_CASE("simulation/node: all senders share the bandwidth of a node") {
  const auto program = [](simulation::node& node) {
    const auto reply = [](const Upload& message) {
      message.reply_to.tell(true);
      return casty::behaviors::same;
    };
    node.system().spawn(casty::behaviors::receive<Sink>(reply), "sink");
  };
  (void)simulation::run({.length = {}}, program, [](simulation::cluster& c) {
    const auto from_first = c[1].system().lookup<Sink>("/user/sink", c[0].address()).get();
    const auto from_second = c[2].system().lookup<Sink>("/user/sink", c[0].address()).get();
    c[0].set_bandwidth(100'000);

    auto first = c[1].system().ask<Upload>(from_first, std::string(100'000, 'x'));
    CHECK(c[2].system().ask<Upload>(from_second, std::string(100'000, 'x')).get());
    CHECK(std::move(first).get());

    CHECK(c.now() > duration::seconds(2));
    CHECK(c.now() < duration::seconds(3));
  });
}

}  // namespace node_limits_test
