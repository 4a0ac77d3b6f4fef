// The scenarios of backlogs find the bugs of support/backlogs_planted_bugs.py.
#include <array>
#include <cstdint>
#include <future>
#include <span>

#include <doctest/doctest.h>

#include "support/admission_scenarios.hpp"
#include "support/backlog_scenarios.hpp"
#include "support/limit_scenarios.hpp"
#include "support/seed_search.hpp"

namespace casty::sharding {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

using namespace support::backlogs;
using support::detection;

simulation::report run_twice_the_capacity(std::uint64_t seed) {
  return run_overload(seed, 2, false, 0);
}
simulation::report run_starts(std::uint64_t seed) { return run_many_starts(seed, 2); }
simulation::report run_join(std::uint64_t seed) { return run_move(seed, true, false); }
simulation::report run_crashing_reminder(std::uint64_t seed) { return run_crashes(seed, false); }

// This needs a real node, because a simulated one has no routing thread. Each ask goes to a new
// entity, so no other rule can refuse it.
simulation::report run_blocked_worker(std::uint64_t /*seed*/) {
  constexpr casty::entity_type<Call> blockers("blockers");
  constexpr int asks_max = 100;
  casty::clustered_actor_system node(
      {.workers = 1, .log = casty::log_level::off, .storage = "memory"});
  std::promise<void> end;  // its destructor unblocks the handlers
  const auto block = [ended = end.get_future().share()](int /*state*/, const Call& /*m*/) {
    ended.wait();
    return true;
  };
  node.host(blockers,
            casty::behaviors::entity(0, casty::on_event<Told>([](int&, const Told&) {}),
                                     casty::on_command<Call>(block)),
            {.num_shards = 1});
  for (int id = 0; id < asks_max; ++id) {
    auto reply = node.ask<Call>(blockers[std::to_string(id)], Job{});
    if (reply.is_ready_within(duration::milliseconds(100)) &&
        std::move(reply).wait().error() == errc::overloaded) {
      return {};
    }
  }
  throw support::failed_check("asks to a blocked worker are refused");
}

TEST_CASE("sharding/type_limits: each planted bug breaks a promise within 500 seeds") {
  constexpr std::array detections{detection{run_bad_day, 1},
                                  detection{run_twice_the_capacity, 1},
                                  detection{run_blocked_handler, 1},
                                  detection{run_patient_requests, 1},
                                  detection{run_delivery_flood, 1},
                                  detection{run_starts, 1},
                                  detection{run_join, 1},
                                  detection{run_throwing_commands, 1},
                                  detection{run_crashing_reminder, 1},
                                  detection{run_busy_workers, 1},
                                  detection{run_waiting_start, 1},
                                  detection{run_slow_peer, 1},
                                  detection{run_slow_peer, 1},
                                  detection{run_client_limits, 1},
                                  detection{run_client_limits, 1},
                                  detection{run_full_sender_queue, 1},
                                  detection{run_standing_sender_queue, 1},
                                  detection{run_late_sender_queue, 1},
                                  detection{run_waiting_bytes, 1},
                                  detection{run_slow_batch, 1},
                                  detection{run_blocked_worker, 1}};

  support::detect_each(detections, casty::sharding::planted_bugs, casty::sharding::planted_bug);
}

}  // namespace
