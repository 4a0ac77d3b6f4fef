#include "persistence/sqlite/file_contents.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/sqlite_journal.hpp"
#include "support/folder.hpp"
#include "support/stream_client.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using name_list = std::vector<std::string>;

casty::streams::journal_contents contents_in(const casty::journal& file) {
  return casty::detail::journal_access::streams_of(file)->contents();
}

void store_event(const casty::journal& file, const std::string& entity) {
  casty::testkit::blocking_journal journal(file);
  auto storing = journal.begin<casty::journal_status>(
      [&](auto done) { file->persist(entity, 0, {casty::stored_value::of(1)}, std::move(done)); });
  REQUIRE_FALSE(std::move(storing).get().failed());
}

TEST_CASE("persistence/sqlite/file_contents: claims are listed, and are not plain events") {
  const support::folder folder;
  const auto open = [&] { return casty::sqlite_journal(folder.file("a")); };
  store_event(open(), "casty.status/bank/accounts:0");
  store_event(open(), "casty.claims/bank/accounts");
  {
    const casty::journal file = open();
    CHECK_FALSE(contents_in(file).has_plain_events);

    for (const char* name : {"bank/1", "bank/2", "shop-1", "casty.claims/bank/carts"}) {
      store_event(file, name);
    }

    CHECK(contents_in(file).has_plain_events);
    CHECK(contents_in(file).claims.size() == 2);
  }
  CHECK(contents_in(open()).claims == name_list{"bank/accounts", "bank/carts"});
  CHECK(contents_in(open()).plain_samples == name_list{"bank/1", "shop-1"});
}

TEST_CASE("persistence/sqlite/file_contents: an entity counts in the inbox, a chunk or the index") {
  casty::actor_system system({.workers = 1});
  const support::folder folder;
  for (const std::string& entity : name_list{"alice", "casty.data/d/0", "casty.status/a:0"}) {
    for (const std::string& place : name_list{"inbox", "chunk", "index"}) {
      CAPTURE(entity);
      CAPTURE(place);
      const std::string path = folder.file(std::to_string(folder.file_count()));
      const auto check = [&](const casty::journal& file) {
        const auto type = contents_in(file).replicated.at(0);
        CHECK(type.num_shards == support::stream_client::default_shards);
        CHECK(type.has_entities == !entity.starts_with("casty.status/"));
        CHECK(type.is_data == entity.starts_with("casty.data/"));
      };
      {
        const casty::journal file = casty::sqlite_journal(path);
        const support::stream_client client(system, file);
        (void)client.describe();
        auto change = support::confirmed_append(2, 0, {support::one_event(1, entity, 1)});
        change.confirmed.index = place == "index" ? 1 : 0;
        REQUIRE_FALSE(client.write(change).failed());
        if (place != "inbox") {
          (void)client.read(2);
        }
        check(file);
      }
      check(casty::sqlite_journal(path));
    }
  }
}

}  // namespace
