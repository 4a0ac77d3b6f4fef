// expect: casty::task: the operator co_await is not in the namespace of its operand
// flags: -Werror=deprecated-declarations
// lines: g++ 19 clang 25
#include "casty/actor.hpp"

namespace library {
struct Pause {};
}  // namespace library

std::suspend_never operator co_await(library::Pause /*pause*/) { return {}; }

casty::task<void> wait(library::Pause pause) {
#ifdef CASTY_CONTROL
  co_await operator co_await(pause);
#else
  co_await pause;
#endif
}
