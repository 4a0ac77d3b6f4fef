#include "cluster/services/entity_listing.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/stored_accounts.hpp"

namespace {

using namespace std::chrono_literals;
namespace simulation = casty::simulation;

using AccountRefs = std::map<unsigned, casty::sharded_ref<support::Account>>;

struct ListedIds {
  casty::journal_status status;
  std::vector<std::string> ids;
  std::string next;
};

ListedIds list_on(simulation::cluster& c, unsigned node, const std::string& type,
                  const std::string& cursor = {}) {
  ListedIds page;
  bool has_ended = false;
  casty::cluster::start_listing(
      c[node].system(), type, cursor,
      [&](const casty::journal_status& status, std::vector<std::string> ids, std::string next) {
        page = {status, std::move(ids), std::move(next)};
        has_ended = true;
      });
  c.eventually("a page", [&] { return has_ended; }, 60s);
  return page;
}

void open_each(simulation::cluster& c, const AccountRefs& refs,
               const std::multiset<std::string>& ids) {
  std::vector<casty::future<std::int64_t>> replies;
  replies.reserve(ids.size());
  for (const std::string& id : ids) {
    replies.push_back(c[0].system().ask<support::Deposit>(refs.at(0)[id], 1).within(60s));
  }
  for (auto& each : replies) {
    (void)std::move(each).get();
  }
}

TEST_CASE("archive/listing: an id that exists all the time is on exactly one page") {
  for (const support::account_storage& storage : support::account_storages) {
    CAPTURE(storage.kind);
    const auto program = [&](simulation::node& node, AccountRefs& refs) {
      if (node.number() != 3) {
        const casty::journal journal = storage.journal_of(node);
        refs.insert_or_assign(node.number(), support::spawn_stored_accounts(
                                                 node, journal, storage.options_with(journal)));
      }
      node.system().started();
    };
    const auto scenario = [](simulation::cluster& c, AccountRefs& refs) {
      support::settle_shards(c);
      std::multiset<std::string> lasting{"", "a/b"};
      while (lasting.size() < 1200) {
        lasting.insert("\xc3\xa4 " + std::to_string(lasting.size()));
      }
      open_each(c, refs, lasting);

      const ListedIds first = list_on(c, 3, "accounts");
      open_each(c, refs, {"new 1", "new 2", "new 3"});
      c[1].kill();
      c[1].start();
      const ListedIds second = list_on(c, 2, "accounts", first.next);

      CHECK(first.ids.size() == 1000);
      CHECK(second.status.detail == "");
      CHECK(second.next.empty());
      std::multiset<std::string> listed(first.ids.begin(), first.ids.end());
      listed.insert(second.ids.begin(), second.ids.end());
      std::erase_if(listed, [](const std::string& id) { return id.starts_with("new"); });
      CHECK(listed == lasting);

      const casty::id_page begun = refs.at(0).ids().get();
      const casty::id_page rest = refs.at(2).ids(casty::id_cursor(begun.next.text())).get();
      CHECK(begun.entries.size() + rest.entries.size() == lasting.size() + 3);
      CHECK(rest.next.is_at_end());
      CHECK(refs.at(0).ids(rest.next).get().entries.empty());
    };
    (void)simulation::run<AccountRefs>(support::three_founders(1, 4), program, scenario);
  }
}

TEST_CASE("archive/listing: an error names the missing option, the type or the cursor") {
  const auto program = [](simulation::node& node) {
    const casty::journal journal = node.shared_journal("bank");
    (void)support::spawn_stored_accounts(node, journal, support::in_database.options_with(journal));
    (void)support::spawn_stored_accounts(node, journal, {.num_shards = 1}, "plain");
    (void)support::spawn_stored_accounts(node, journal, {.num_shards = 1, .journal = journal},
                                         "unnamed");
  };
  (void)simulation::run(support::three_founders(1), program, [](simulation::cluster& c) {
    support::settle_shards(c);
    const auto refuses = [&](const char* type, const char* cursor, const char* text) {
      const casty::journal_status status = list_on(c, 0, type, cursor).status;
      return status.failure == casty::errc::bad_argument &&
             status.detail.find(text) != std::string::npos;
    };

    CHECK(refuses("plain", "", "sharding_options::journal"));
    CHECK(refuses("unnamed", "", "sharding_options::name_prefix"));
    CHECK(refuses("other", "", "no type 'other'"));
    for (const char* const cursor : {"x", "1-6", "1-zz", "6-61"}) {
      CHECK(refuses("accounts", cursor, "cursor"));
    }
    c.set_database(simulation::database_state::down);
    CHECK(list_on(c, 0, "accounts").status.failure == casty::errc::unavailable);
  });
}

}  // namespace
