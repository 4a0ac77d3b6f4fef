// One node, which counts in distributed data.
#include <cstdio>
#include <exception>

#include <casty/ddata.hpp>

int main() {
  try {
    casty::clustered_actor_system node({.name = "consumer", .log = casty::log_level::error});
    std::printf("%d\n", static_cast<int>(node.distributed().counter("answer").increment(42).get()));
  } catch (const std::exception& failed) {
    std::puts(failed.what());
  }
}
// 42
