// The scenarios of reminders and outboxes find the bugs of support/messages_planted_bugs.py.
#include <array>
#include <span>

#include <doctest/doctest.h>

#include "support/messages_scenarios.hpp"
#include "support/seed_search.hpp"

namespace casty::sharding {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::sharding

namespace {

using namespace support::messages;
using support::detection;

TEST_CASE("sharding/wake/wake_list: each planted bug breaks a promise within 500 seeds") {
  constexpr std::array detections{
      detection{run_late_commit, 1},        detection{run_overtaken_report, 1},
      detection{run_transfers, 1},          detection{run_transfers, 1},
      detection{run_late_repetition, 1},    detection{run_transfers, 1},
      detection{run_former_list, 1},        detection{run_reminders, 12},
      detection{run_unconfirmed_commit, 1}, detection{run_stop_with_open_batch, 1},
      detection{run_late_repetition, 1},    detection{run_late_repetition, 1},
      detection{run_reminders, 1},          detection{run_paused_announcement, 1}};

  support::detect_each(detections, casty::sharding::planted_bugs, casty::sharding::planted_bug);
}

}  // namespace
