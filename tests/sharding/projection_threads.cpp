// Projections and lists of ids on nodes with real threads, sockets and files.
#include "casty/sharding/projection.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/metrics.hpp"
#include "support/folder.hpp"
#include "support/loopback_members.hpp"
#include "support/sharded_accounts.hpp"

namespace projected_threads {
namespace {

using namespace std::chrono_literals;
using support::Account;
using support::Deposited;

class Statements {
 public:
  void upsert(std::uint32_t part, const std::string& entity, std::uint64_t sequence,
              std::int64_t cents) {
    const std::lock_guard lock(mutex_);
    rows_[{part, entity, sequence}] = cents;
  }
  void clear(std::uint32_t part) {
    const std::lock_guard lock(mutex_);
    std::erase_if(rows_, [&](const auto& row) { return std::get<0>(row.first) == part; });
  }
  [[nodiscard]] std::size_t size() {
    const std::lock_guard lock(mutex_);
    return rows_.size();
  }

 private:
  std::mutex mutex_;
  std::map<std::tuple<std::uint32_t, std::string, std::uint64_t>, std::int64_t> rows_;
};

// part: projection
// All nodes call this function. They share the table.
void project_statements(const casty::sharded_ref<Account>& accounts, Statements& table) {
  const auto factory = [&table](std::uint32_t part) {
    return casty::shard_projection{
        .on_event = casty::on_positioned_event<Deposited>(
            [&table, part](const casty::event_position& place, const Deposited& e) {
              table.upsert(part, place.entity, place.sequence, e.cents);
            }),
        .on_reset = [&table, part] { table.clear(part); }};
  };
  accounts.project("statements", factory, casty::dispatcher::blocking);
}
// end of part

// part: ids
std::set<std::string> all_ids(const casty::sharded_ref<Account>& accounts) {
  std::set<std::string> ids;
  for (casty::id_page page; !page.next.is_at_end();) {
    page = accounts.ids(page.next).get();
    ids.insert(page.entries.begin(), page.entries.end());
  }
  return ids;
}
// end of part

template <class Condition>
bool holds_soon(const Condition& holds) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  for (int round = 0; round < 3000; ++round) {
    if (std::condition_variable().wait_for(lock, 20ms, holds)) {
      return true;
    }
  }
  return false;
}

TEST_CASE("sharding/projection: a metric counts the parts whose owner lacks the projection") {
  for (const bool is_replicated : {true, false}) {
    const support::folder files;
    Statements table;
    const std::vector<std::string> addresses = support::free_addresses(2);
    auto nodes = support::form(addresses);
    std::vector<casty::sharded_ref<Account>> accounts;
    for (const auto& node : nodes) {
      const casty::journal journal = casty::sqlite_journal(files.file(node->address()));
      casty::sharding_options options{
          .num_shards = 2, .journal = journal, .name_prefix = "accounts/"};
      if (is_replicated) {
        options.replication.replicas = 1;
      } else {
        options.pinned_to = addresses;
      }
      const auto entity = [journal](const std::string& id) {
        return support::account(id, journal);
      };
      accounts.push_back(node->spawn(casty::behaviors::sharded(entity, options), "accounts"));
    }
    const auto missing = [&] {
      return casty::metrics_of(*nodes[1]).value_of("casty_projection_parts_missing",
                                                   {{"projection", "statements"}});
    };
    project_statements(accounts[0], table);
    CHECK(holds_soon([&] { return missing() == 1; }));
    const std::set<std::string> ids{"a", "b", "c", "d", "e", "f"};
    for (const std::string& id : ids) {
      (void)nodes[0]->ask<support::Deposit>(accounts[0][id].exactly_once(60s), 1).get();
    }

    project_statements(accounts[1], table);

    CHECK(holds_soon([&] { return missing() == 0 && table.size() == ids.size(); }));
    CHECK(casty::metrics_of(*nodes[0]).find("casty_projection_lag_seconds") != nullptr);
    CHECK(casty::metrics_of(*nodes[0]).find("casty_projection_hold_seconds") != nullptr);
    CHECK(all_ids(accounts[1]) == ids);
    nodes.clear();
    CHECK_THROWS_AS((void)accounts[0].ids(), casty::error);
  }
}

}  // namespace
}  // namespace projected_threads
