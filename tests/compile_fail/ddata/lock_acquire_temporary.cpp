// expect(g++): TemporaryHandleReleasesAtOnceUseHold
// expect(clang): call to deleted member function 'acquire'
// expect-note: TemporaryHandleReleasesAtOnceUseHold
#include "casty/ddata.hpp"

void deploy(const casty::distributed_data& data) {
#ifdef CASTY_CONTROL
  const auto held = data.lock("deploy").hold().get();
#else
  const auto held = data.lock("deploy").acquire().get();
#endif
  (void)held;
}
