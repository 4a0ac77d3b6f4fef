// Lookups: which actors other nodes find, and who may look them up.
#include "casty/cluster/system.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/trace.hpp"
#include "support/cluster_world.hpp"

namespace {

using casty::actor_ref;
using casty::behavior;
using casty::errc;
using casty::simulation::address_of;
using support::cluster_world;
namespace behaviors = casty::behaviors;

struct GetNumber {
  casty::reply_to<std::uint64_t> reply_to;
};

behavior<GetNumber> numbered(std::uint64_t number) {
  return behaviors::receive<GetNumber>([number](const GetNumber& m) {
    m.reply_to.tell(number);
    return behaviors::same;
  });
}

std::uint64_t number_at(cluster_world& world, const std::string& path) {
  const auto found = world[0].lookup<GetNumber>(path, address_of(1)).wait().value();
  return world[0].ask<GetNumber>(found).wait().value();
}

TEST_CASE("cluster/system: other nodes find an actor, whichever way it was spawned") {
  cluster_world world(1);
  casty::actor_system& system = world[1];
  system.spawn(numbered(1), "by_reference");
  system.spawn(behaviors::setup<GetNumber>([](casty::actor_context<GetNumber>& ctx) {
    ctx.system().spawn(numbered(2), "by_actor");
    return numbered(3);
  }));
  REQUIRE(system.drain());

  CHECK(number_at(world, "/user/by_reference") == 1);
  CHECK(number_at(world, "/user/by_actor") == 2);
}

struct Seek {
  std::string node;
  casty::reply_to<std::uint64_t> reply_to;
};

behavior<Seek> seeker() {
  return behaviors::receive<Seek>(
      [](casty::actor_context<Seek>& ctx, const Seek& m) -> casty::task<behavior<Seek>> {
        auto& node = casty::node_of(ctx.system());
        auto lookup = node.lookup<GetNumber>("/user/numbered", m.node);
        const actor_ref<GetNumber> found = co_await lookup;
        auto asked = ctx.ask<GetNumber>(found);
        m.reply_to.tell(co_await asked);
        co_return behaviors::same;
      });
}

TEST_CASE("cluster/system: an actor looks up actors of its own node and of others") {
  cluster_world world(1);
  world[0].spawn(numbered(10), "numbered");
  world[1].spawn(numbered(11), "numbered");
  const auto seeks = world[0].spawn(seeker());

  CHECK(world[0].ask<Seek>(seeks, address_of(0)).wait().value() == 10);
  CHECK(world[0].ask<Seek>(seeks, address_of(1)).wait().value() == 11);
}

template <class Protocol>
std::string lookup_error(const cluster_world& world, const std::string& path,
                         const std::string& node) {
  try {
    (void)world[0].lookup<Protocol>(path, node).within(casty::duration::seconds(60)).get();
    return "no error";
  } catch (const casty::error& failure) {
    return failure.what();
  }
}

TEST_CASE("cluster/system: the error of a lookup names the protocol, the path and the node") {
  cluster_world world(1);
  world[1].spawn(numbered(1), "numbered");
  const std::string protocol(casty::meta::type_name<GetNumber>);
  const std::string other(casty::meta::type_name<Seek>);

  CHECK(lookup_error<GetNumber>(world, "/user/nobody", address_of(1)) ==
        "casty: dead_target: lookup of " + protocol + " at /user/nobody on node1:1");
  CHECK(lookup_error<Seek>(world, "/user/numbered", address_of(1)) ==
        "casty: schema_mismatch: lookup of " + other + " at /user/numbered on node1:1");
  world.cluster[1].cut_power();
  CHECK(lookup_error<GetNumber>(world, "/user/numbered", address_of(1)) ==
        "casty: unavailable: lookup of " + protocol + " at /user/numbered on node1:1");
}

TEST_CASE("cluster/system: the error of a lookup outlives the lookup") {
  cluster_world world(1);
  const std::string protocol(casty::meta::type_name<GetNumber>);
  world.cluster[1].cut_power();

  const auto found = world[0]
                         .lookup<GetNumber>("/user/numbered", address_of(1))
                         .within(casty::duration::milliseconds(250))
                         .wait();

  const std::string expected =
      "casty: timeout: lookup of " + protocol + " at /user/numbered on node1:1 after 250 ms";
  CHECK_THROWS_WITH_AS((void)found.value(), expected.c_str(), casty::error);
}

TEST_CASE("cluster/system: node_of refuses a system that is not a node") {
  casty::actor_system system({.name = "alone", .workers = 1, .log = casty::log_level::off});
  CHECK_THROWS_WITH_AS((void)casty::node_of(system),
                       "casty: bad_argument: the system 'alone' is not a node: make a "
                       "casty::clustered_actor_system",
                       casty::error);
}

struct Call {
  std::function<void()> callback;
};

TEST_CASE("cluster/system: the log names an actor whose messages other nodes cannot send") {
  std::vector<std::string> named;
  casty::clustered_actor_system node({.name = "test",
                                      .workers = 1,
                                      .log = casty::log_level::warning,
                                      .log_to = [&](const casty::log_line& line) {
                                        named.emplace_back(line.fields.begin()->value.text());
                                      }});
  casty::actor_system& system = node;
  system.spawn(behaviors::receive<Call>([](const Call& m) {
                 m.callback();
                 return behaviors::same;
               }),
               "caller");

  const auto found = node.lookup<GetNumber>("/user/caller", node.address()).wait();

  CHECK(found.error() == errc::dead_target);
  CHECK(named == std::vector<std::string>{"/user/caller"});
}

struct GetTable {
  casty::reply_to<actor_ref<GetNumber>> reply_to;
};

// The first node gets the ref through the second one, so it has never talked to the third one.
actor_ref<GetNumber> introduced(const cluster_world& world, behavior<GetNumber> table) {
  world[2].spawn(std::move(table), "table");
  const auto known = world[1].lookup<GetNumber>("/user/table", address_of(2)).get();
  world[1].spawn(behaviors::receive<GetTable>([known](const GetTable&) { return known; }), "list");
  return world[0].ask<GetTable>(world[0].lookup<GetTable>("/user/list", address_of(1)).get()).get();
}

TEST_CASE("cluster/system: the first failure from a node has its code and its text") {
  const cluster_world world(1);
  const auto table = introduced(world, behaviors::receive<GetNumber>([](const GetNumber& m) {
                                  m.reply_to.fail(errc::bad_argument, "row 9 does not exist");
                                  return behaviors::same;
                                }));

  try {
    (void)world[0].ask<GetNumber>(table).get();
    FAIL("the ask has a reply");
  } catch (const casty::error& failed) {
    CHECK(failed.code() == errc::bad_argument);
    CHECK(std::string(failed.what()).ends_with("row 9 does not exist"));
  }
}

TEST_CASE("cluster/system: the first message to a node continues a trace, also an unsampled one") {
  for (const std::string flags : {"01", "00"}) {
    std::string received;
    const cluster_world world(1);
    const auto table = introduced(world, behaviors::receive<GetNumber>([&](const GetNumber& m) {
                                    received = casty::current_traceparent();
                                    m.reply_to.tell(1);
                                    return behaviors::same;
                                  }));
    const std::string trace = "00-0102030405060708090a0b0c0d0e0f10-";
    const casty::trace_scope scope(trace + "1112131415161718-" + flags,
                                   casty::unsampled_trace::pass_on);

    CHECK(world[0].ask<GetNumber>(table).get() == 1);

    CHECK(received.starts_with(trace));
    CHECK(received.ends_with(flags));
  }
}

// Its function looks like one for cereal, and does not compile with casty's archives.
struct Printed {
  int number;
  template <class Writer>
  void serialize(Writer& writer) const {
    writer.write_number(number);
  }
};
struct Flagged {
  unsigned number : 3;
};
struct LocalPrinter : casty::protocol<Printed> {
  [[maybe_unused]] static constexpr bool casty_local = true;
};

template <class Protocol, class Message = Protocol>
behavior<Protocol> adding_to(int& sum) {
  return behaviors::receive<Protocol>([&sum](const Message& m) {
    sum += m.number;
    return behaviors::same;
  });
}

TEST_CASE("cluster/system: unnamed actors and local protocols take messages of any kind") {
  int sum = 0;
  cluster_world world(1);
  casty::actor_system& system = world[0];

  system.spawn(adding_to<Printed>(sum)).tell(Printed{10});
  system.spawn(adding_to<Printed>(sum), {}, {.mailbox = {.capacity = 4}}).tell(Printed{20});
  system.spawn(adding_to<LocalPrinter, Printed>(sum), "printer").tell(Printed{30});
  system.spawn(adding_to<Flagged>(sum), "flags").tell(Flagged{5});
  REQUIRE(system.drain());

  CHECK(sum == 65);
}

}  // namespace
