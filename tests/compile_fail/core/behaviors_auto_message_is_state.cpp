// expect: auto_message_is_only_the_state*Deposit*name that type
// lines: g++ 22 clang 38
// flags: -Werror=deprecated-declarations
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
constexpr auto handler = [](auto&, const Deposit&) { return behaviors::same; };
#else
constexpr auto handler = [](auto&, const auto&) { return behaviors::same; };
#endif

casty::behavior<Account> account() {
  return behaviors::with_state<Account>(Deposit{}, handler,
                                        behaviors::otherwise([] { return behaviors::same; }));
}
