// A counter that stores each group of visitors as an event.
#pragma once

#include <casty/actor.hpp>
#include <casty/persistence.hpp>

struct Admit {
  int people;
  casty::reply_to<int> reply_to;  // the new total
};
struct Room : casty::protocol<Admit> {};

struct Admitted {
  int people;
};

inline int admit(casty::entity_context<Room, Admitted>& ctx, int total, const Admit& m) {
  ctx.persist(Admitted{m.people});
  return total + m.people;  // sent when the event is stored
}

inline casty::entity_behavior<Room> room() {
  return casty::behaviors::entity(
      0, casty::on_event<Admitted>([](int& total, Admitted e) { total += e.people; }),
      casty::on_command<Room>(admit));
}
