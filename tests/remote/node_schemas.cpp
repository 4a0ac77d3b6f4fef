// Two programs whose messages and replies differ by fields at the end.
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "support/cluster_world.hpp"
#include "support/spelled_types.hpp"

namespace node_schemas_test {

struct OldLine {
  std::int32_t cents = 0;
};
struct OldOrder {
  std::vector<OldLine> lines;
  casty::reply_to<std::vector<OldLine>> reply_to;
};
struct NewLine {
  std::int32_t cents = 0;
  std::string currency = "EUR";
};
struct NewOrder {
  std::vector<NewLine> lines;
  casty::reply_to<std::vector<NewLine>> reply_to;
  std::vector<std::string> notes = {"none"};
};
struct OrderWithRef {
  std::vector<OldLine> lines;
  casty::reply_to<std::vector<OldLine>> reply_to;
  std::vector<casty::actor_ref<OldLine>> watchers = {};
};

template <class... Means>
struct Pay {
  std::variant<Means...> means;
  casty::reply_to<std::variant<Means...>> reply_to;
};

struct Line {
  static constexpr std::string_view name = "Line";
};
struct Order {
  static constexpr std::string_view name = "Order";
};

}  // namespace node_schemas_test

template <class... Means>
struct casty::schema<node_schemas_test::Pay<Means...>> {
  static constexpr std::string_view name = "Pay";
};
template <>
struct casty::schema<node_schemas_test::OldLine> : node_schemas_test::Line {};
template <>
struct casty::schema<node_schemas_test::NewLine> : node_schemas_test::Line {};
template <>
struct casty::schema<node_schemas_test::OldOrder> : node_schemas_test::Order {};
template <>
struct casty::schema<node_schemas_test::NewOrder> : node_schemas_test::Order {};
template <>
struct casty::schema<node_schemas_test::OrderWithRef> : node_schemas_test::Order {};

namespace node_schemas_test {

namespace behaviors = casty::behaviors;
using casty::duration;

casty::behavior<OldOrder> old_shop() {
  return behaviors::receive<OldOrder>([](const OldOrder& order) {
    order.reply_to.tell(order.lines);
    return behaviors::same;
  });
}

casty::behavior<NewOrder> new_shop(std::string& seen) {
  return behaviors::receive<NewOrder>([&seen](const NewOrder& order) {
    seen = order.lines.at(1).currency + ' ' + order.notes.at(0);
    order.reply_to.tell(order.lines);
    return behaviors::same;
  });
}

template <class Protocol>
casty::actor_ref<Protocol> find_shop(const support::cluster_world& world) {
  return world[0].lookup<Protocol>("/user/shop", casty::simulation::address_of(1)).get();
}

TEST_CASE("remote/node: an older node skips added fields, and the asker defaults its reply") {
  const support::cluster_world world(1);
  world[1].spawn(old_shop(), "shop");
  const std::vector<NewLine> lines{{1}, {2}};

  const auto reply = world[0].ask<NewOrder>(find_shop<NewOrder>(world), lines).get();

  REQUIRE(reply.size() == 2);
  CHECK(reply[1].cents == 2);
  CHECK(reply[1].currency == "EUR");
}

TEST_CASE("remote/node: a newer node defaults missing fields, and replies with the known ones") {
  std::string seen;
  const support::cluster_world world(1);
  world[1].spawn(new_shop(seen), "shop");
  const std::vector<OldLine> lines{{1}, {2}};

  const auto reply = world[0].ask<OldOrder>(find_shop<OldOrder>(world), lines).get();

  CHECK(seen == "EUR none");
  REQUIRE(reply.size() == 2);
  CHECK(reply[1].cents == 2);
}

TEST_CASE("remote/node: a reply with added fields reaches an actor of an older node") {
  std::string seen;
  std::vector<OldLine> reply;
  support::cluster_world world(1);
  world[1].spawn(new_shop(seen), "shop");
  const auto customer = world[0].spawn(
      behaviors::receive<std::vector<OldLine>>([&reply](const std::vector<OldLine>& lines) {
        reply = lines;
        return behaviors::same;
      }));

  find_shop<OldOrder>(world).tell(OldOrder{{{1}, {2}}, customer});
  world.cluster.run_for(duration::seconds(1));

  REQUIRE(reply.size() == 2);
  CHECK(reply[1].cents == 2);
}

TEST_CASE("remote/node: only a value with a new alternative fails at an older node") {
  using OldPay = Pay<bool, char>;
  using NewPay = Pay<bool, char, double>;
  const support::cluster_world world(1);
  const auto echo = []<class Message>(const Message& m) {
    m.reply_to.tell(m.means);
    return behaviors::same;
  };
  world[1].spawn(behaviors::receive<OldPay>([=](const OldPay& m) { return echo(m); }), "shop");
  const auto shop = find_shop<NewPay>(world);

  CHECK(world[0].ask<NewPay>(shop, 0.5).wait().error() == casty::errc::schema_mismatch);
  CHECK(world[0].ask<NewPay>(shop, 'c').get().index() == 1);
}

TEST_CASE("remote/node: a node replies to a node of another compiler and standard library") {
  const support::cluster_world world(1);
  world[1].spawn(behaviors::receive<spelled::Extend>([](const spelled::Extend& request) {
                   request.reply_to.tell(request.deadline + request.by);
                   return behaviors::same;
                 }),
                 "shop");
  const spelled::Micros deadline(std::chrono::microseconds(5));

  const auto reply =
      world[0]
          .ask<spelled::OtherExtend>(find_shop<spelled::OtherExtend>(world), spelled::OtherPaid{},
                                     deadline, spelled::Days32(2))
          .get();

  CHECK((reply == deadline + std::chrono::days(2)));
}

TEST_CASE("remote/node: a lookup fails if the only message has gained a ref") {
  const support::cluster_world world(1);
  world[1].spawn(old_shop(), "shop");

  CHECK(world[0]
            .lookup<OrderWithRef>("/user/shop", casty::simulation::address_of(1))
            .wait()
            .error() == casty::errc::schema_mismatch);
}

TEST_CASE("remote/node: a sender with other fields learns of the messages that a mailbox drops") {
  std::vector<casty::dead_letter_reason> reasons;
  support::cluster_world world(1);
  world[0].event_stream().subscribe(
      [&reasons](const casty::dead_letter& lost) { reasons.push_back(lost.reason); });
  world[1].spawn(
      behaviors::receive<OldLine>([](casty::actor_context<OldLine>& ctx,
                                     OldLine /*line*/) -> casty::task<casty::behavior<OldLine>> {
        co_await ctx.sleep(duration::seconds(3));
        co_return behaviors::same;
      }),
      "shop", {.mailbox = {.capacity = 1}});
  const auto shop = find_shop<NewLine>(world);

  for (int count = 0; count < 3; ++count) {
    shop.tell(NewLine{});
    world.cluster.run_for(duration::milliseconds(500));
  }

  CHECK(reasons == std::vector{casty::dead_letter_reason::overflow});
}

}  // namespace node_schemas_test
