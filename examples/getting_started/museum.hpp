// A parent with one counter for each room. It is closed at first.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "counter.hpp"

struct Open {};
struct Visit {
  std::string room;
  int people;
  casty::reply_to<int> reply_to;  // the new total of the room
};
struct Museum : casty::protocol<Open, Visit> {};

using Rooms = std::map<std::string, casty::actor_ref<Counter>>;

inline casty::behavior<Museum> open_museum() {
  return casty::behaviors::with_state<Museum>(
      Rooms{},
      [](casty::actor_context<Museum>& ctx, Rooms& rooms, Visit m) {
        if (!rooms.contains(m.room)) {
          rooms.emplace(m.room, ctx.spawn(counter(), m.room));
        }
        const casty::actor_ref<Counter>& room = rooms.at(m.room);
        room.tell(Enter{m.people});
        room.tell(GetTotal{std::move(m.reply_to)});  // the child replies to the caller
        return casty::behaviors::same;
      },
      casty::behaviors::ignore<Open>);
}

inline casty::behavior<Museum> closed_museum() {
  return casty::behaviors::receive<Museum>([](Open) { return open_museum(); },
                                           casty::behaviors::ignore<Visit>);
}
