// The scenarios of support/clients_scenarios.hpp find the bugs of support/clients_planted_bugs.py.
#include <array>
#include <span>

#include <doctest/doctest.h>

#include "support/clients_scenarios.hpp"
#include "support/seed_search.hpp"

namespace casty::cluster {

extern int planted_bug;
extern const std::span<const char* const> planted_bugs;

}  // namespace casty::cluster

namespace {

TEST_CASE("cluster/clients/client_service: each planted bug breaks a promise within 500 seeds") {
  using namespace support::clients;
  using support::detection;
  constexpr std::array detections{detection{run_lost_lock, 2}, detection{run_absent_holder, 1},
                                  detection{run_late_renewal, 10},
                                  detection{run_random_updates, 1}};

  support::detect_each(detections, casty::cluster::planted_bugs, casty::cluster::planted_bug);
}

}  // namespace
