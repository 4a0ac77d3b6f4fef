// expect: protocol_stays_local*Notify*stays local
// lines: g++ 25 clang 30
// flags: -Werror=deprecated-declarations
#include "casty/remote/detail/reachability.hpp"
#include "casty/runtime/receptionist.hpp"

struct Notify {
#ifdef CASTY_CONTROL
  static constexpr bool casty_local = false;
#endif
  std::map<int, casty::actor_ref<int>> listeners;
};

auto key() { return casty::service_key<Notify>("notifiers"); }
