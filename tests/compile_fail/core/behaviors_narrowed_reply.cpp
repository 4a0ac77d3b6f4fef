// expect: casty::behaviors: a handler has an unsupported result
// expect-note: handler_must_return_same_or_a_behavior<Find, double>
#include <optional>

#include "casty/actor.hpp"

struct Find {
  casty::reply_to<std::optional<int>> reply_to;
};

casty::behavior<Find> finder() {
#ifdef CASTY_CONTROL
  return casty::behaviors::receive<Find>([](const Find&) { return 2; });
#else
  return casty::behaviors::receive<Find>([](const Find&) { return 2.5; });
#endif
}
