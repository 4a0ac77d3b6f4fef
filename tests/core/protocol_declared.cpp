#include "casty/core/protocol.hpp"

#include <utility>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::actor_ref;
using casty::behavior;

struct Join {
  casty::reply_to<int> reply_to;
};
struct Leave {};

// Overload resolution considers each conversion while `Room` is only declared.
struct Room;
struct Invite {
  actor_ref<Room> room;
};
int choose(actor_ref<Room> /*room*/) { return 1; }
int choose(actor_ref<Join> /*door*/) { return 2; }
int choose(const casty::reply_to<int>& /*reply*/) { return 3; }
int choose_early(const Invite& invite) { return choose(invite.room); }
struct Hall : casty::protocol<Leave, Join, int, Invite> {};
int choose(actor_ref<Hall> /*hall*/) { return 4; }
int choose_early(actor_ref<Hall> hall) { return choose(hall); }
static_assert(casty::part_of<Room, Room>);

struct Room : casty::protocol<int, Leave, Join> {};
static_assert(casty::messages_of<Room>::size == 3 && casty::accepts<Room, int>);
static_assert(casty::part_of<Join, Room> && casty::part_of<Room, Hall>);

behavior<Hall> hall() {
  return behaviors::receive<Hall>(
      [](const Join& join) {
        join.reply_to.tell(7);
        return behaviors::same;
      },
      [](Leave) { return behaviors::stopped; }, behaviors::ignore<int, Invite>);
}

TEST_CASE("core/protocol: refs convert after the definition of a protocol that was used before") {
  casty::testkit::test_system system;
  const actor_ref<Hall> whole = system.spawn(hall());

  const actor_ref<Room> room = whole;
  const actor_ref<Join> door = room;
  const casty::reply_to<int> reply = room;

  CHECK(choose_early(Invite{room}) == 1);
  CHECK(choose(door) == 2);
  CHECK(choose(reply) == 3);
  CHECK(choose_early(whole) == 4);
  CHECK(system.ask<Join>(room).get() == 7);
}

// `Hall`, as a source file sees it that lacks its definition.
struct Hidden;
behavior<Hidden> hidden() { return casty::detail::behavior_access::retype<Hidden>(hall()); }
actor_ref<Hall> revealed(actor_ref<Hidden> ref) {
  return casty::detail::ref_access::make<Hall>(casty::detail::ref_access::get(ref));
}

TEST_CASE("core/protocol: a pool of a declared protocol routes, and stops with its last routee") {
  casty::testkit::test_system system;
  auto routee = behaviors::supervise(behaviors::setup<Hidden>([](auto&) { return hidden(); }),
                                     casty::one_for_one_strategy{});
  const auto pool = revealed(system.spawn(behaviors::pool(2, std::move(routee)), "pool"));

  pool.tell(1);
  CHECK(system.ask<Join>(pool).get() == 7);
  pool.tell(Leave{});
  pool.tell(Leave{});
  system.drain();

  CHECK_NOTHROW(system.spawn(hidden(), "pool"));
}

TEST_CASE("core/protocol: a group of a declared protocol routes its messages") {
  casty::testkit::test_system system;
  const casty::service_key<Hidden> key("halls");
  casty::receptionist(system).register_service(key, system.spawn(hidden()));
  const auto group = revealed(system.spawn(behaviors::group(key)));

  group.tell(1);

  CHECK(system.ask<Join>(group).get() == 7);
}

}  // namespace
