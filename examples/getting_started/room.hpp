// A counter that stores each group of visitors as an event.
#pragma once

#include <string>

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

inline casty::behavior<Room> room(const std::string& name, const casty::journal& journal) {
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = 0,
      .on_event = casty::on_event<Admitted>([](int total, Admitted e) { return total + e.people; }),
      .on_command = casty::on_command<Room>([](const int& total, const Admit& m) {
        m.reply_to.tell(total + m.people);  // sent when the event is stored
        return casty::behaviors::persisted(Admitted{m.people});
      }),
  });
}
