#include "archive/merged_wakes.hpp"

#include <doctest/doctest.h>

#include "archive/archive_reader.hpp"
#include "support/archived_wallets.hpp"
#include "support/seed_range.hpp"
#include "support/source_path.hpp"

namespace {

using namespace support::archived;
using support::has;

constexpr casty::entity_type<support::counting::Wallet> purses("purses");

struct saved_wallets {
  explicit saved_wallets(const bank_plan& plan = {}, wallet_scene first = {})
      : scene(std::move(first)) {
    with_bank(scene.added_to(plan), [this](const bank& source) {
      scene.prepare(source);
      scene.refs.at(1)["0"].tell(support::counting::Pay{"1", 2});
      source.c.run_for(200ms);  // the receiver has its mark, and the sender has stored no receipt
      std::filesystem::remove(path);
      (void)source.node().export_archive(path, {.is_final = true}).get();
    });
    scene.is_broken = false;
  }
  void check_imported(bank_plan plan, const casty::import_options& options = {}) {
    plan.awaits_import = true;
    with_bank(scene.added_to(plan), [&](const bank& target) {
      const bool is_paused = options.renamed.contains("casty");
      CHECK(target.node().import_archive({path}, options).get().notes.size() ==
            (is_paused ? 1 : 0));
      if (is_paused) {
        (void)target.node().resume_after_export().get();
      }
      scene.check(target);
    });
  }

  wallet_scene scene;
  support::folder files;
  std::string path = files.file("wallets.archive");
};

TEST_CASE("archive/merged_wakes: new lists have the last entries, without ids and tickets") {
  using casty::sharding::wake_record;
  wake_record first{7, {3, 9}, 500};
  for (std::size_t id = 0; id < wake_record::entries_max + 2; ++id) {
    first.entries.push_back({std::to_string(id), {1000, {3, 1}, 2}});
  }
  casty::archive::merged_wakes list;
  list.replay(casty::stored_value::of(first));
  list.replay(casty::stored_value::of(
      wake_record{7, {3, 9}, 600, {{"0", {}}, {"999", {4000, {3, 2}, 1}}}}));
  casty::archive::merged_wakes all;
  all.merge(list);

  const auto entities = all.split({"bank", "wallets", casty::sharding::storage_kind::replicated});

  REQUIRE(entities.size() == 1);
  REQUIRE(entities[0].events.size() == 2);
  const wake_record last{0, {}, 600, {{"999", {4000, {}, 1}}}};
  CHECK(entities[0].events[1].bytes == casty::stored_value::of(last).bytes);
}

TEST_CASE("archive/merged_wakes: stored messages are applied once, for all pairs of storages") {
  for (std::uint64_t seed = 1; seed <= 9; ++seed) {
    CAPTURE(seed);
    CHECK_NOTHROW(run_wallet_move(move_of_seed(seed)));
  }
}

TEST_CASE("archive/merged_wakes: stored messages are applied once, with a fault in each command") {
  const support::seed_range seeds = support::chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    move_plan plan = move_of_seed(seed);
    plan.fault_at = 1 + (seed % 7);
    plan.kills_runner = seed % 11 < 2;
    CHECK_NOTHROW(run_wallet_move(plan));
  }
}

TEST_CASE("archive/merged_wakes: types in memory find their imported lists") {
  saved_wallets({.kind = storage::memory}).check_imported({.kind = storage::memory});
}

TEST_CASE("archive/merged_wakes: pinned parts may share a database") {
  saved_wallets().check_imported({.kind = storage::pinned_in_database});
}

TEST_CASE("archive/merged_wakes: a short prefix in skip_names leaves the lists in the import") {
  saved_wallets().check_imported({}, {.skip_names = {"ca"}});
}

TEST_CASE("archive/merged_wakes: lists and open deliveries follow a renamed type and cluster") {
  saved_wallets saved({.kind = storage::shared});
  saved.scene.type = saved.scene.receivers = purses;
  saved.check_imported({.kind = storage::shared, .system = "shop"},
                       {.renamed = {{"casty", "shop"}, {"wallets", "purses"}}});
}

TEST_CASE("archive/merged_wakes: a singleton gets a new name, unless it has open deliveries") {
  namespace counting = support::counting;
  const support::folder files;
  wallet_scene scene{.receivers = purses};
  std::map<unsigned, casty::actor_ref<counting::Wallet>> singletons;
  const auto with_singleton = [&](const std::string& name, bool awaits_import) {
    bank_plan plan = scene.added_to({.awaits_import = awaits_import});
    plan.add_actors = [&, name, add_wallets = plan.add_actors](casty::simulation::node& node,
                                                               const casty::journal& journal) {
      add_wallets(node, journal);
      const auto factory = [&scene, journal] {
        return counting::wallet("broken", journal, [&scene] { return scene.is_broken; });
      };
      singletons.insert_or_assign(
          node.number(),
          node.system().spawn(behaviors::singleton(factory, journal, {.replicas = 2}), name));
    };
    return plan;
  };
  with_bank(with_singleton("purses", false), [&](const bank& source) {
    scene.refs.at(1)["0"].tell(counting::Pay{"purses", 2});
    singletons.at(1).tell(counting::Remind{"alarm", 1000});
    for (const char* const file : {"receiving", "sending"}) {
      source.c.run_for(2s);
      (void)source.node().export_archive(files.file(file)).get();
      singletons.at(1).tell(counting::Pay{"broken", 1});
    }
  });
  scene.is_broken = false;

  with_bank(with_singleton("till", true), [&](const bank& target) {
    const auto failure_with = [&](const char* file) {
      return support::failure_of(
          target.node().import_archive({files.file(file)}, {.renamed = {{"purses", "till"}}}));
    };
    CHECK(has(failure_with("sending"), "cannot become 'till'"));
    REQUIRE(failure_with("receiving") == "");
    wallet_scene::await_rest(target);
    CHECK(target.node().ask<counting::GetCounts>(singletons.at(1)).get() ==
          counting::counts{{"from 0", 2}, {"set alarm", 1}, {"rung alarm", 1}});
  });
}

TEST_CASE("archive/merged_wakes: an import refuses to skip the missing receiver of a delivery") {
  constexpr casty::entity_type<support::counting::Wallet> accounts("accounts");
  saved_wallets saved({}, {.receivers = accounts});
  const bank_plan without_accounts{.awaits_import = true, .type = "other"};
  with_bank(saved.scene.added_to(without_accounts), [&](const bank& target) {
    const auto failure_with = [&](const std::vector<std::string>& names) {
      return support::failure_of(
          target.node().import_archive({saved.path}, {{"accounts", "other"}, names}));
    };
    CHECK(has(failure_with({}), "'wallet/0' has an open delivery to the skipped type 'accounts'"));
    CHECK(failure_with({"wallet/0", "wallet/leaving"}) == "");
  });
  with_bank(saved.scene.added_to({.awaits_import = true}), [&](const bank& target) {
    CHECK(has(target.node().import_archive({saved.path}, {{"accounts"}}).get().notes.at(0),
              "the skipped type 'accounts'"));
  });
}

TEST_CASE("archive/merged_wakes: a delivery to an unknown type does not prevent a restore") {
  saved_wallets saved({}, {.receivers = purses});
  with_bank(saved.scene.added_to({.awaits_import = true}), [&](const bank& target) {
    CHECK(has(target.node().import_archive({saved.path}).get().notes.at(0), "'purses' wait"));
  });
}

TEST_CASE("archive/merged_wakes: a confirmed delivery needs no receiver") {
  const support::folder files;
  wallet_scene scene;
  with_bank(scene.added_to({}), [&](const bank& source) {
    scene.refs.at(1)["1"].tell(support::counting::Pay{"2", 2});
    scene.refs.at(1)["3"].tell(support::counting::Pay{"broken", 2});
    source.c.run_for(3s);
    (void)source.node().export_archive(files.file("a")).get();
  });
  casty::archive::archive_reader file(files.file("a"));
  while (file.continue_check()) {
  }
  REQUIRE(file.outboxes().size() == 1);
  CHECK(file.outboxes().begin()->first.ends_with("wallet/3"));
}

// Release 0.4 has written the file, as `saved_wallets` does. It stays as it is in later releases.
TEST_CASE("archive/merged_wakes: an archive of 0.4 has its reminders, deliveries and erasures") {
  const std::string path = support::source_path("tests/archive/stored_messages.archive");
  wallet_scene scene{.is_broken = false};
  with_bank(scene.added_to({.num_shards = 13, .awaits_import = true}), [&](const bank& target) {
    (void)target.node().import_archive({path}).get();
    scene.check(target);
    CHECK(scene.counts_of(target, "1").at("from 0") == 2);
  });
}

}  // namespace
