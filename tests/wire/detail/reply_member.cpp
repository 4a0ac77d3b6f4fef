#include "casty/wire/detail/reply_member.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/entity.hpp"
#include "casty/sharding/detail/delivery_codec.hpp"
#include "support/adapted_types.hpp"
#include "support/cluster_world.hpp"

namespace reply_member_test {

namespace behaviors = casty::behaviors;
namespace wire = casty::wire;
using adapted::Find, adapted::Order, adapted::Place;
using casty::simulation::address_of;
using Listener = casty::actor_ref<int>;

struct Notify {
  std::map<int, Listener> by_number;
  std::variant<int, Listener> one;
  std::vector<std::pair<Listener, int>> pairs;
};
struct Count {
  casty::reply_to<int> reply_to = casty::ignored;
};
struct Book : casty::protocol<Place, Find, Notify, Count> {};
struct Unadapted : adapted::Tag, Find {};
struct Routed {
  casty::reply_to<int> sender;
};
struct Ping : Routed {};
struct Twice : Count, Find {};

static_assert(casty::request<Unadapted> && casty::detail::reply_at<Unadapted> == 1);
static_assert(!casty::request<Twice>);
static_assert(!casty::detail::implies_same<void, Ping> && !casty::detail::implies_same<int, Ping>);
static_assert(wire::detail::replied_by_entity<Find, Order> &&
              !wire::detail::replied_by_entity<Unadapted, void>);
static_assert(!wire::sendable<std::set<Listener>> && !wire::sendable<std::map<Listener, int>>);
static_assert(!wire::serializable<Notify>);

casty::behavior<Book> book() {
  return behaviors::receive<Book>(
      [](const Place& m) {
        wire::detail::reply_member(m).tell(Order{m, {}, "", {m.symbol, ""}});
        return behaviors::same;
      },
      [](const Find& m) {
        wire::detail::reply_member(m).tell(Order{{{}, m.sequence - m.priority}, {}, "", {}});
        return behaviors::same;
      },
      [](const Notify& m) {
        m.by_number.at(1).tell(1);
        std::get<Listener>(m.one).tell(2);
        m.pairs.at(0).first.tell(3);
        return behaviors::same;
      },
      [](const Count& m) {
        m.reply_to.tell(4);
        return behaviors::same;
      });
}

TEST_CASE("wire/detail/reply_member: a request with a base or an array reaches another node") {
  const support::cluster_world world(1);
  world[1].spawn(book(), "book");
  const auto remote = world[0].lookup<Book>("/user/book", address_of(1)).get();

  const Order placed =
      world[0].ask(remote, [](auto reply) { return Place{{{}, 7}, "ACME", reply}; }).get();

  CHECK(placed.sequence == 7);
  CHECK(placed.notes[0] == "ACME");
  CHECK(world[0].ask<Find>(remote, 2, 10).get().sequence == 8);
  CHECK(world[0].ask<Count>(remote).get() == 4);
}

TEST_CASE("wire/detail/reply_member: refs in a map, a variant and a pair reach another node") {
  std::vector<int> numbers;
  support::cluster_world world(1);
  world[1].spawn(book(), "book");
  const auto remote = world[0].lookup<Book>("/user/book", address_of(1)).get();
  const Listener listener = world[0].spawn(behaviors::receive<int>([&numbers](int number) {
    numbers.push_back(number);
    return behaviors::same;
  }));

  remote.tell(Notify{{{1, listener}}, listener, {{listener, 0}}});
  world.cluster.run_for(casty::duration::seconds(1));

  CHECK(numbers == std::vector{1, 2, 3});
}

using Askers = std::map<int, std::variant<casty::reply_to<int>, int>>;
struct Poll {
  Askers askers;
};
static_assert(!wire::serializable<Poll> && !casty::detail::delivery_writer::can_store<Poll>());

TEST_CASE("wire/detail/reply_member: asks in a map end with a reply, no_reply or a timeout") {
  const support::cluster_world world(1);
  world[1].spawn(behaviors::with_state<Poll>(Askers(),
                                             [](Askers& kept, const Poll& m) {
                                               std::get<0>(m.askers.at(0)).tell(7);
                                               kept.insert(*m.askers.find(2));
                                             }),
                 "poll");
  const auto remote = world[0].lookup<Poll>("/user/poll", address_of(1)).get();
  const auto relay =
      world[0].spawn(behaviors::with_state<Count>(Askers(), [remote](Askers& all, const Count& m) {
        all.emplace(static_cast<int>(all.size()), m.reply_to);
        if (all.size() == 3) {
          remote.tell(Poll{std::exchange(all, {})});
        }
        return behaviors::same;
      }));
  const auto failure_of = [](casty::future<int> asked) {
    try {
      (void)std::move(asked).get();
    } catch (const casty::error& failed) {
      return failed.code();
    }
    return casty::errc{};
  };

  auto replied = world[0].ask<Count>(relay);
  auto dropped = world[0].ask<Count>(relay);
  auto waiting = world[0].ask<Count>(relay);

  CHECK(std::move(replied).get() == 7);
  CHECK(failure_of(std::move(dropped)) == casty::errc::no_reply);
  CHECK(failure_of(std::move(waiting)) == casty::errc::timeout);
}

TEST_CASE("wire/detail/reply_member: an entity's handler may use an inherited reply_to itself") {
  const support::cluster_world world(1);
  const auto sequence_from = [&world](auto handler) {
    const auto entity =
        behaviors::entity(0, casty::on_event<adapted::Tag>(behaviors::ignore<adapted::Tag>),
                          casty::on_command<Find>(handler));
    const auto actor = world[0].spawn(entity.stored_in(casty::in_memory_journal(), "book"));
    return world[0].ask<Find>(actor, 2, 10).get().sequence;
  };

  CHECK(sequence_from([](const Find& m) { m.reply_to.tell(Order{{{}, 1}, {}, "", {}}); }) == 1);
  CHECK(sequence_from([](const Find&) { return Order{{{}, 2}, {}, "", {}}; }) == 2);
}

struct Credit : Count {
  int cents = 0;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(cents);
  }
};

TEST_CASE("wire/detail/reply_member: an outbox takes the base of an unadapted request as a value") {
  using casty::detail::delivery_writer;

  const auto stored = delivery_writer::store<Credit>(Count{}, 5);

  CHECK(stored.bytes == delivery_writer::store<Credit>(Credit{{}, 5}).bytes);
}

}  // namespace reply_member_test
