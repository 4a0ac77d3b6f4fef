// expect: pass_copy_of_state*Deposit*take it by reference
// lines: g++ 21 clang 28
// flags: -Werror=deprecated-declarations
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
using State = int&;
#else
using State = int;
#endif

auto account = behaviors::with_state<Deposit>(
    0, behaviors::each<Deposit>([](State cents, auto m) { cents += m.cents; }));
