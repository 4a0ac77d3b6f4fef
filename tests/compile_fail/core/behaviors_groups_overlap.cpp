// expect: casty::behaviors: a message has more than one handler
// expect-note: more_than_one_handler_for<Withdraw>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

constexpr auto payments = behaviors::handlers(behaviors::stash<casty::protocol<Deposit, Withdraw>>);

#ifdef CASTY_CONTROL
constexpr auto queries = behaviors::handlers(balance);
#else
constexpr auto queries = behaviors::handlers(balance, withdraw);
#endif

auto account = behaviors::receive<Account>(payments, queries);
