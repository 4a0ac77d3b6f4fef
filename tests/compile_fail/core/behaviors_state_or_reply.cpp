// expect: result_is_state_not_reply*GetBalance*casty::behaviors::with_state: the result becomes
// lines: g++ 23 clang 28
// flags: -Werror=deprecated-declarations
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
auto account = behaviors::with_state<GetBalance>(
    0, [](int& cents, const GetBalance&) -> const int& { return cents; });
#else
auto account =
    behaviors::with_state<GetBalance>(0, [](int& cents, const GetBalance&) { return cents; });
#endif
