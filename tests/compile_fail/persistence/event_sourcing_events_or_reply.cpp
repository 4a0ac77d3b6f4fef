// expect: result_is_events_not_reply*History*casty::on_command: the returned events
// lines: g++ 33 clang 50
// flags: -Werror=deprecated-declarations
#include "../support/ledger_events.hpp"

struct History {
  casty::reply_to<std::vector<Deposited>> reply_to;
};

#ifdef CASTY_CONTROL
constexpr auto history = [](const History& m) {
  m.reply_to.tell({});
  return behaviors::same;
};
#else
constexpr auto history = [](const History&) { return std::vector<Deposited>(); };
#endif

auto account(const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "a",
      .journal = journal,
      .initial_state = 1,
      .on_event = casty::on_event<Deposited>(behaviors::ignore<Deposited>),
      .on_command = casty::on_command<History>(history),
  });
}
