// expect: casty::command_context: only the handlers of on_command can take it
// expect-note: command_context_is_only_for_on_command<Deposited>
#include "../support/ledger_events.hpp"

using context = casty::command_context<Deposit>;

#ifdef CASTY_CONTROL
constexpr auto count = [](int deposits, Deposited) { return deposits + 1; };
#else
constexpr auto count = [](context&, int deposits, Deposited) { return deposits + 1; };
#endif
constexpr auto deposit = [](context&, Deposit) { return behaviors::same; };

auto account = behaviors::event_sourced(
    casty::event_sourcing{.entity_id = "alice",
                          .journal = casty::in_memory_journal(),
                          .initial_state = 0,
                          .on_event = casty::on_event<Deposited>(count),
                          .on_command = casty::on_command<Deposit>(deposit)});
