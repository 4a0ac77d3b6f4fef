#include "cluster/clients/client_messages.hpp"

#include <cstddef>
#include <vector>

#include <doctest/doctest.h>

#include "support/clients_scenarios.hpp"
#include "support/copied_state.hpp"
#include "support/seed_search.hpp"

namespace {

TEST_CASE("cluster/clients/client_messages: updates give the real rows, also over skipped states") {
  support::explore(support::clients::run_random_updates);
}

TEST_CASE("cluster/state/cluster_state: a snapshot has the clients only after the first one") {
  support::copied_state real(3);
  const auto stored_fields = [&] {
    const std::vector<std::byte> bytes = real.state().snapshot();
    CHECK((casty::cluster::cluster_state(bytes).get() == real.state().get()));
    return std::to_integer<int>(bytes.front());
  };
  const int at_first = stored_fields();
  SUBCASE("without copies") {}
  SUBCASE("with copies and a required level") {
    real.open_all();
    CHECK(stored_fields() == at_first + 1);
    real.apply(1, casty::cluster::require_level{7});
    CHECK(stored_fields() == at_first + 2);
  }

  real.apply(1,
             casty::cluster::admit_client{{.address = "a.client:0", .session = 1, .label = "web"}});
  CHECK(real.state().get().clients.rows.at(real.index()).label == "web");
  CHECK(stored_fields() == at_first + 3);

  real.apply(1, casty::cluster::remove_members{{real.index()}});
  CHECK(real.state().get().clients.rows.empty());
  CHECK(stored_fields() == at_first + 3);
}

}  // namespace
