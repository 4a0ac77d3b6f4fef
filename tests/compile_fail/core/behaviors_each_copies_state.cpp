// expect: casty::behaviors::with_state: a handler takes a copy of the state
// expect-note: handler_changes_only_a_copy_of_the_state<Deposit, int>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

#ifdef CASTY_CONTROL
using State = int&;
#else
using State = int;
#endif

auto account = behaviors::with_state<Deposit>(
    0, behaviors::each<Deposit>([](State cents, auto m) { cents += m.cents; }));
