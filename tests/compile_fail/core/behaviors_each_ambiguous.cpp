// expect: casty::behaviors::each: overloads with different leading
// expect-note: each_has_several_overloads_for<Deposit>
#include "casty/actor.hpp"

#include "../support/bank.hpp"

struct Teller {
  void operator()(int& /*cents*/, auto /*m*/) const {}

#ifdef CASTY_CONTROL
  void operator()(int& /*cents*/, Deposit /*m*/) const {}
#else
  void operator()(Deposit /*m*/) const {}
#endif
};

auto account = behaviors::with_state<Deposit>(0, behaviors::each<Deposit>(Teller{}));
