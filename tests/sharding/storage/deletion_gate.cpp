// Deletions and erasures wait for the projections of their type.
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include <doctest/doctest.h>

#include "cluster/services/node_services.hpp"
#include "support/deleting_bank.hpp"

namespace {

using namespace std::chrono_literals;
using support::deleting_bank;

void on_each_storage(const std::function<void(deleting_bank&)>& scenario) {
  for (const support::account_storage& storage : support::account_storages) {
    CAPTURE(storage.kind);
    CAPTURE(storage.is_in_database);
    deleting_bank bank;
    bank.run(storage, [&] { scenario(bank); });
  }
}

void retire(const deleting_bank& bank, const std::string& name) {
  (void)support::admin_request(*bank.c, 1, "transfer retire?type=accounts&projection=" + name);
  bank.wait(8);
}

TEST_CASE("sharding/storage/deletion_gate: events stay until a projection has handled them") {
  on_each_storage([](deleting_bank& bank) {
    bank.table.is_down = true;
    bank.deposit(35);
    bank.wait(30);
    CHECK(bank.first_stored() == 1);

    bank.table.is_down = false;
    bank.wait(10);

    CHECK(bank.table.rows.size() == 35);
    CHECK(bank.first_stored() == 21);
    CHECK(bank.table.reports == 0);
    CHECK(bank.log.count("holds back") == 0);
  });
}

TEST_CASE("sharding/storage/deletion_gate: without a projection, events are deleted at once") {
  for (const support::account_storage& storage : support::account_storages) {
    deleting_bank bank;
    bank.project = {};
    bank.run(storage, [&] {
      bank.deposit(30);
      bank.c->run_for(200ms);

      CHECK(bank.first_stored() == 21);
    });
  }
}

TEST_CASE("sharding/storage/deletion_gate: all members show a hold, and an operator ends it") {
  on_each_storage([](deleting_bank& bank) {
    const auto held_seconds = [&] {
      return casty::detail::cluster_services_of(bank.node()).journals.holds_of("accounts")["rows"];
    };
    bank.deposit(5);
    bank.wait(2);
    bank.table.is_down = true;
    bank.deposit(30);
    bank.wait(75);
    for (unsigned node = 0; node < bank.c->size(); ++node) {
      CHECK(bank.status_has("Repair it, or run: casty cluster retire accounts rows", node));
    }
    CHECK(held_seconds() == 70);
    CHECK(bank.status_has("at event 6 of 'accounts/a' fails: the table is down"));
    CHECK(bank.log.count("a projection holds back the deletion of events") == 1);

    retire(bank, "rows");

    CHECK(bank.first_stored() == 21);
    CHECK(held_seconds() == 0);
    CHECK_FALSE(bank.status_has("has held back"));
  });
}

TEST_CASE("sharding/storage/deletion_gate: a retired projection gets its gap, and holds again") {
  on_each_storage([](deleting_bank& bank) {
    bank.deposit(5);
    bank.wait(2);
    bank.table.is_down = true;
    bank.deposit(1);
    retire(bank, "rows");
    bank.deposit(29);
    bank.wait(5);

    bank.table.is_down = false;
    bank.wait(15);

    CHECK(bank.table.missed_to == 20);
    CHECK(bank.table.reports == 1);
    CHECK(bank.table.rows.size() == 5 + 15);
    CHECK(bank.log.count("a projection may lack events that were deleted") == 1);
    bank.table.is_down = true;
    bank.deposit(20);
    bank.wait(20);
    CHECK(bank.first_stored() == 21);
  });
}

TEST_CASE("sharding/storage/deletion_gate: retire leaves a part alone that is not behind") {
  on_each_storage([](deleting_bank& bank) {
    bank.deposit(35);
    bank.wait(20);

    retire(bank, "rows");
    bank.deposit(10);
    bank.wait(15);

    CHECK(bank.table.reports == 0);
    CHECK(bank.first_stored() == 31);
  });
}

TEST_CASE("sharding/storage/deletion_gate: retire names a projection that the type never had") {
  deleting_bank bank;
  bank.run(support::in_database, [&] {
    retire(bank, "rwos");

    CHECK(bank.status_has("'accounts' has no projection 'rwos'", 1));
  });
}

TEST_CASE("sharding/storage/deletion_gate: a projection that no member runs holds for a day") {
  on_each_storage([](deleting_bank& bank) {
    bank.deposit(5);
    bank.wait(2);
    const deleting_bank::projecting project = std::exchange(bank.project, {});
    bank.restart_all(23h);
    bank.deposit(30);
    bank.wait(75);
    CHECK(bank.first_stored() == 1);
    CHECK(bank.status_has("no member runs it. Start it"));

    bank.restart_all(26h);
    bank.deposit(10);
    bank.wait(10);
    CHECK(bank.first_stored() == 1);  // the members may still call `project`
    bank.wait(60);

    CHECK(bank.first_stored() == 31);
    CHECK(bank.log.count("no member has run it for a day") == 1);
    bank.project = project;
    bank.restart_all(27h);
    bank.wait(15);
    CHECK(bank.table.missed_to == 30);
  });
}

TEST_CASE("sharding/storage/deletion_gate: a stop of all nodes for a week retires nothing") {
  on_each_storage([](deleting_bank& bank) {
    bank.deposit(5);
    bank.wait(2);
    bank.table.is_down = true;

    bank.restart_all(7 * 24h);
    bank.deposit(30);
    bank.wait(90);

    CHECK(bank.first_stored() == 1);
  });
}

TEST_CASE("sharding/storage/deletion_gate: a new projection learns which events were deleted") {
  for (const support::account_storage& storage : support::account_storages) {
    deleting_bank bank;
    const deleting_bank::projecting project = std::exchange(bank.project, {});
    bank.run(storage, [&] {
      bank.deposit(35);
      bank.wait(2);

      for (const auto& each : bank.accounts) {
        project(each.second);
      }
      bank.wait(5);

      CHECK(bank.table.missed_to == 20);
      CHECK(bank.table.rows.size() == 15);
      bank.restart_all();
      bank.wait(15);
      CHECK(bank.table.reports == 1);
    });
  }
}

TEST_CASE("sharding/storage/deletion_gate: an erasure lets a healthy projection get all events") {
  on_each_storage([](deleting_bank& bank) {
    bank.wait(20);  // the projection is idle
    bank.deposit(3);
    const casty::duration began = bank.c->now();

    CHECK(bank.account_a().erase().get());

    CHECK(bank.c->now() - began < 2s);
    CHECK(bank.first_stored() == 0);
    bank.wait(3);
    CHECK(bank.table.rows_at_erasure == 3);
    CHECK(bank.table.rows.empty());
  });
}

TEST_CASE("sharding/storage/deletion_gate: a failing projection delays an erasure by only 10 s") {
  on_each_storage([](deleting_bank& bank) {
    bank.deposit(3);
    bank.wait(2);
    bank.table.is_down = true;
    bank.deposit(1);
    const casty::duration began = bank.c->now();

    CHECK(support::error_text(bank.account_a().erase(3s).wait()).c_str() ==
          doctest::Contains("the projection 'rows' is behind"));
    (void)bank.account_a().erase().get();

    CHECK(bank.c->now() - began >= 10s);
    CHECK(bank.c->now() - began < 12s);
    CHECK(bank.log.count("a projection that is behind still has results") == 1);
    CHECK(bank.first_stored() == 0);
    bank.deposit(40);  // its snapshots must not delete the mark of the erasure
    bank.wait(5);
    bank.table.is_down = false;
    bank.wait(15);
    CHECK(bank.table.erasures == 1);
    CHECK(bank.table.rows.size() == 40);
    CHECK(bank.table.reports == 0);
  });
}

TEST_CASE("sharding/storage/deletion_gate: a retired projection gets an erasure, or its gap") {
  for (const bool deletes_mark : {false, true}) {
    on_each_storage([deletes_mark](deleting_bank& bank) {
      bank.deposit(3);
      bank.wait(2);
      bank.table.is_down = true;
      bank.deposit(1);
      retire(bank, "rows");
      CHECK(bank.account_a().erase().get());
      bank.deposit(deletes_mark ? 40 : 0);
      bank.wait(5);

      bank.table.is_down = false;
      bank.wait(15);

      CHECK(bank.table.erasures == (deletes_mark ? 0 : 1));
      CHECK((bank.table.missed_to > 4) == deletes_mark);
    });
  }
}

}  // namespace
