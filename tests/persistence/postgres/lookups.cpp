#include "persistence/postgres/lookups.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/claim_lister.hpp"
#include "support/postgres_journals.hpp"

namespace {

TEST_CASE("persistence/postgres/lookups: the list of claims has all clusters, and no other names") {
  const support::pg::database database;
  auto journal = support::pg::journal_at(database.conninfo);
  for (const char* name : {"alice", "casty.claims/bank/a", "casty.claims/shop/b", "casty.data/x"}) {
    REQUIRE_FALSE(support::pg::begin_persist(journal, name, 0).get().failed());
  }

  auto listing = journal.begin<casty::entity_page>([&](auto done) {
    dynamic_cast<casty::detail::claim_lister&>(*journal.inner()).list_claims(std::move(done));
  });

  CHECK(std::move(listing).get().entities == std::vector<std::string>{"bank/a", "shop/b"});
}

}  // namespace
