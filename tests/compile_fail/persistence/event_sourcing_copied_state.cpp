// expect: casty::on_command: the handler takes a copy of the state
// expect-note: command_handler_copies_the_state<Count, Tally>
// lines: g++ 33 clang 50
#include "../support/ledger_events.hpp"

struct Count {};
struct Tally {
  int count = 0;
};

#ifdef CASTY_CONTROL
constexpr auto count = [](const Tally&, const Count&) {};
#else
constexpr auto count = [](Tally tally, const Count&) { ++tally.count; };
#endif

auto account(const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "a",
      .journal = journal,
      .initial_state = Tally{},
      .on_event = casty::on_event<Deposited>(behaviors::ignore<Deposited>),
      .on_command = casty::on_command<Count>(count),
  });
}
