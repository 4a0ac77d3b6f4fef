// expect(g++): TemporaryHandleReleasesAtOnceUseTryHold
// expect(clang): call to deleted member function 'try_acquire'
// expect-note: TemporaryHandleReleasesAtOnceUseTryHold
#include "casty/ddata.hpp"

void deploy(const casty::distributed_data& data) {
#ifdef CASTY_CONTROL
  const auto held = data.lock("deploy").try_hold().get();
#else
  const auto held = data.lock("deploy").try_acquire().get();
#endif
  (void)held;
}
