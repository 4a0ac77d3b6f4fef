// expect: casty::command_context: only the handlers of on_command can take it
// expect-note: command_context_is_only_for_on_command<Deposit>
#include "casty/persistence.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
using context = casty::actor_context<Account>;
#else
using context = casty::command_context<Account>;
#endif

constexpr auto remind = [](context&, Deposit) { return behaviors::same; };
auto account = behaviors::receive<Account>(remind, withdraw, balance);
