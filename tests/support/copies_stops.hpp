/// @file
/// An orderly stop of three hosts at once, after which any two files are enough.
#pragma once

#include <cstdint>

#include "runtime/services/system_services.hpp"
#include "support/copies_operator.hpp"

namespace support::copies {

/// `node::stop` blocks, so this performs its steps: the termination begins, hooks and open asks
/// take up to `spread`, the node leaves, and its process ends.
inline void stop_all(promise_run& run, duration spread) {
  for (const unsigned each : run.running()) {
    casty::detail::services_of(run.c[each].system())->is_terminating = true;
    run.world().at(run.world().now() + run.up_to(spread), [&run, each] {
      run.note(each, "leaves");
      simulation::node_process& process = run.c[each].inside().process();
      process.net.post([&process] { (void)process.request("casty 1 leave"); });
    });
  }
  const duration deadline = run.c.now() + spread + duration(4s);
  while (!run.running().empty()) {
    run.check("all nodes leave in time", run.c.now() < deadline);
    run.c.run_for(5ms);
    for (const unsigned each : run.running()) {
      if (run.c[each].system().members().empty()) {
        run.note(each, "has left");
        run.c.run_for(20ms);  // its last messages
        casty::detail::services_of(run.c[each].system())->is_terminating = false;
        run.c[each].kill();
      }
    }
  }
}

inline void continue_with_two_files(promise_run& run) {
  const auto missing = static_cast<unsigned>(run.c.below(3));
  if (run.one_in(2)) {
    run.lose(missing);
    run.start(missing);
  } else if (run.drawn.options.node.data_dir.empty() && !run.drawn.has_outside_log()) {
    run.gone.insert(missing);  // as after a crash, it takes `form --without` and `forget`
    run.counts_copies = false;
  }
  run.start((missing + 1) % 3);
  run.start((missing + 2) % 3, run.up_to(run.one_in(2) ? 1ms : 15s));
  settle(run);
  run.check("two files continue without recover", !run.has_recovered);
  run.check("the floor stays",
            !run.counts_copies || contains(run.status(run.running().front()), R"("min_acks":1)"));
}

inline simulation::report run_joint_stop(std::uint64_t seed) {
  drawn_settings drawn(seed);
  drawn.hosts = 3;
  drawn.program.is_durable = true;
  const duration spread = duration::milliseconds(drawn.one_of({3, 10, 300, 5000, 15'000}));
  return run_scenario(drawn, [spread](promise_run& run) {
    stop_all(run, spread);
    continue_with_two_files(run);
  });
}

}  // namespace support::copies
