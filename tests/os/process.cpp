#include "os/process.hpp"

#include <fstream>
#include <string>

#include <doctest/doctest.h>

#include "os/forms.hpp"

namespace {

TEST_CASE("os/process: without a boot id, the identity of the machine is that of this start") {
  std::string expected = std::to_string(casty::os::random_identity());
  if (casty::os::uses_calls_of_linux) {
    std::ifstream("/proc/sys/kernel/random/boot_id") >> expected;
  }

  CHECK(casty::os::random_identity() != 0);
  CHECK(casty::os::machine_identity().ends_with(' ' + expected + ' '));
}

}  // namespace
