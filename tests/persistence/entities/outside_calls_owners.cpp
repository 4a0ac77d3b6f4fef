// An open call whose shard changes its owner.
#include <chrono>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"

namespace outside_calls_owners_test {

using namespace std::chrono_literals;
namespace simulation = casty::simulation;

struct Mail {
  using reply = casty::done;
};
struct Post {
  casty::reply_to<casty::done> reply_to;
};
struct Letter : casty::protocol<Post, casty::answered<Mail>> {};
struct Sent {};

namespace {

constexpr casty::entity_type<Letter> letters("letters");
constexpr int letter_count = 12;

struct World {
  bool is_down = true;  // the mail server
  int sent = 0;
};

void host_letters(simulation::node& node, World& world) {
  using context = casty::entity_context<Letter, Sent>;
  const auto mail = [&world](const Mail& /*call*/, const std::string& /*key*/) {
    if (world.is_down) {
      throw std::runtime_error("the mail server is down");
    }
  };
  node.system().host(
      letters,
      casty::behaviors::entity(
          false, casty::on_event<Sent>([](bool& is_sent, Sent) { is_sent = true; }),
          casty::on_command<Letter>([](context& ctx, const Post& /*m*/) { ctx.call(Mail{}); },
                                    [&world](context& ctx, const casty::answered<Mail>& /*m*/) {
                                      ctx.persist(Sent{});
                                      ctx.after_commit([&world] { ++world.sent; });
                                    }),
          casty::perform<Mail>(mail)),
      {.num_shards = 6});
}

TEST_CASE("persistence/outside_calls: an old call goes on soon after its first owner hands it on") {
  const simulation::options options{
      .node = {.log = casty::log_level::off, .storage = "postgresql://simulated"}};
  const auto start = [](simulation::node& node, World& world) {
    if (node.starts() == 1) {
      host_letters(node, world);
    }
  };
  const auto scenario = [](simulation::cluster& nodes, World& world) {
    for (int id = 0; id < letter_count; ++id) {
      nodes[0].system().ask<Post>(letters[std::to_string(id)]).get();
    }
    for (unsigned number = 0; number < 3; ++number) {
      nodes[number].kill();
    }
    nodes.run_for(1h);
    for (unsigned number = 0; number < 3; ++number) {
      nodes[number].start();
    }
    nodes.run_for(10s);
    for (unsigned number = 0; number < 3; ++number) {
      host_letters(nodes[number], world);
      nodes.run_for(2s);
    }
    world.is_down = false;
    nodes.run_for(20s);

    CHECK(world.sent == letter_count);
  };
  CHECK(simulation::explore<World>(3, options, start, scenario).runs == 3);
}

}  // namespace

}  // namespace outside_calls_owners_test
