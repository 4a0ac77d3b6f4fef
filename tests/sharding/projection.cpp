#include "casty/sharding/projection.hpp"

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/services/node_services.hpp"
#include "support/folder.hpp"
#include "support/projected_accounts.hpp"
#include "support/recorded_log.hpp"

struct EarlierDeposited {};

template <>
struct casty::schema<EarlierDeposited> {
  static constexpr std::string_view name = wire::name_of<support::Deposited>;
};

namespace {

using namespace std::chrono_literals;
namespace simulation = casty::simulation;
using support::account_storage;
using support::projected_bank;

template <class Scenario>
void with_projections(const account_storage& storage, const Scenario& scenario,
                      const simulation::options& options = support::three_founders(1)) {
  CAPTURE(storage.kind);
  (void)simulation::run<projected_bank>(options, projected_bank::program(storage),
                                        [&](simulation::cluster& c, projected_bank& bank) {
                                          support::settle_shards(c);
                                          scenario(c, bank);
                                        });
}

void deposit_during_faults(simulation::cluster& c, projected_bank& bank) {
  const auto work = [&](std::uint64_t steps) {
    for (; steps != 0; --steps) {
      const std::string id = std::to_string(c.below(projected_bank::account_count));
      bank.accounts.at(3)[id].tell(support::Deposit{1, casty::ignored});
      c.run_for(casty::duration::milliseconds(static_cast<std::int64_t>(c.below(100))));
    }
  };
  for (int round = 0; round < 5; ++round) {
    simulation::node& node = c[static_cast<unsigned>(c.below(3))];
    const std::uint64_t fault = c.below(3);
    work(20);
    if (fault == 0) {
      node.pause();
      work(c.below(200));
      node.resume();
    } else {
      fault == 1 ? node.kill() : node.stop();
      work(c.below(200));
      node.start();
    }
    work(40);
    support::settle_shards(c);
  }
  c.run_for(10s);
  bank.expect_fold(c);
}

TEST_CASE("sharding/projection: a projection equals the fold after kills, pauses and moves") {
  for (std::uint64_t seed = 1; seed <= support::seeds_of_suite(3); ++seed) {
    for (const account_storage& storage : support::account_storages) {
      simulation::options options = support::three_founders(seed, 4);
      options.node.data_dir = "data";
      with_projections(storage, deposit_during_faults, options);
    }
  }
}

TEST_CASE("sharding/projection: a paused owner lowers no offset, and handles no event") {
  for (std::uint64_t seed = 1; seed <= support::seeds_of_suite(3); ++seed) {
    support::run_paused_projection(seed);
  }
}

TEST_CASE("sharding/projection: a hand-off repeats no event") {
  for (const account_storage& storage : {support::in_streams, support::in_database}) {
    with_projections(storage, [](simulation::cluster& c, projected_bank& bank) {
      for (int round = 0; round < 2; ++round) {
        bank.deposit_to_all(c);
        bank.expect_fold(c);
      }
      const unsigned leaving = bank.models.last_node;

      (void)support::admin_request(c, leaving, "leave");
      c.run_for(5s);
      bank.deposit_to_all(c, (leaving + 1) % 3);

      bank.expect_fold(c, (leaving + 1) % 3);
      CHECK(bank.models.handled == 3 * projected_bank::account_count);
    });
  }
}

TEST_CASE("sharding/projection: a write wakes an idle projection") {
  for (const account_storage& storage : {support::in_streams, support::in_pinned_files}) {
    with_projections(storage, [](simulation::cluster& c, projected_bank& bank) {
      bank.deposit_to_all(c);  // the first write to a file also claims it, which takes longer
      for (unsigned count = 1; count <= 8; ++count) {
        c.run_for(4321ms);

        bank.accounts.at(0)[std::to_string(count)].tell(support::Deposit{1, casty::ignored});

        const auto expected = projected_bank::account_count + count;
        CHECK(c.run_until([&] { return bank.models.handled == expected; }, 100ms));
      }
    });
  }
}

TEST_CASE("sharding/projection: a failing handler skips no event, and all members see its lag") {
  support::recorded_log log;
  const auto scenario = [&](simulation::cluster& c, projected_bank& bank) {
    const auto lag_seen_by = [&](unsigned node) {
      const auto& journals = casty::detail::cluster_services_of(c[node].system()).journals;
      casty::cluster::projection_lag sum;
      for (const auto& each : journals.projections_of("accounts")) {
        sum.seconds += each.second.projections.at("sums").seconds;
        sum.problem += each.second.projections.at("sums").problem;
      }
      return sum;
    };
    bank.models.is_broken = true;
    bank.deposit_to_all(c);
    c.run_for(30s);
    for (unsigned node = 0; node < c.size(); ++node) {
      CHECK(lag_seen_by(node).seconds > 25);
      CHECK(lag_seen_by(node).problem.ends_with("fails: the table is locked"));
      CHECK(support::admin_request(c, node, "status").find("'sums' of 'accounts' lags by") !=
            std::string::npos);
    }
    CHECK(log.count("a projection has failed") == 2);

    bank.models.is_broken = false;

    bank.expect_fold(c);
    c.run_for(3s);
    CHECK(lag_seen_by(0) == casty::cluster::projection_lag());
  };
  with_projections(support::in_streams, scenario, log.with(support::three_founders(1)));
}

TEST_CASE("sharding/projection: a projection continues after an outage of the database") {
  with_projections(support::in_database, [](simulation::cluster& c, projected_bank& bank) {
    bank.deposit_to_all(c);
    c.set_database(simulation::database_state::down);
    c.run_for(20s);

    c.set_database(simulation::database_state::good);
    bank.deposit_to_all(c);

    bank.expect_fold(c);
    CHECK(bank.models.handled == 2 * projected_bank::account_count);
  });
}

TEST_CASE("sharding/projection: a shard that has lost events resets its projections once") {
  for (const bool has_older_copy : {true, false}) {
    simulation::options options = support::three_founders(1);
    options.node.data_dir = "data";
    const auto scenario = [&](simulation::cluster& c, projected_bank& bank) {
      bank.deposit_to_all(c);
      c.run_for(3s);
      c[0].kill();
      c.run_for(20s);
      bank.deposit_to_all(c, 1);
      bank.expect_fold(c, 1);
      c[1].kill();
      c[2].kill();
      for (unsigned node = has_older_copy ? 1 : 0; node < c.size(); ++node) {
        c[node].restore_disk({}, simulation::disk_parts::journals);
      }

      c.heal();
      c.run_for(30s);
      (void)support::admin_request(c, 0, "recover accounts");
      c.run_for(10s);

      bank.expect_fold(c);
      CHECK(bank.models.history.empty() != has_older_copy);
      bank.deposit_to_all(c);
      bank.expect_fold(c);
      const unsigned resets = bank.models.resets;
      c[0].kill();
      bank.deposit_to_all(c, 1);
      bank.expect_fold(c, 1);
      CHECK(bank.models.resets == resets);
    };
    with_projections(support::in_streams, scenario, options);
  }
}

TEST_CASE("sharding/projection: the choice of another history resets the projections") {
  with_projections(support::in_streams, [](simulation::cluster& c, projected_bank& bank) {
    bank.deposit_to_all(c);
    c.run_for(3s);
    const simulation::disk_image older = c[0].save_disk();
    for (unsigned node = 0; node < c.size(); ++node) {
      c[node].kill();
      c[node].wipe_disk();
    }
    c.heal();
    support::settle_shards(c);
    bank.deposit_to_all(c);
    bank.deposit_to_all(c);
    bank.expect_fold(c);
    c[0].kill();
    c[0].restore_disk(older);
    c[0].start();
    c.run_for(30s);
    const std::string status = support::admin_request(c, 1, "status");
    const std::string advice = "--keep ";

    for (auto at = status.find(advice); at != std::string::npos; at = status.find(advice, at + 1)) {
      if (const auto history = std::strtoull(&status[at + advice.size()], nullptr, 10)) {
        (void)support::admin_request(c, 1, "keep accounts " + std::to_string(history));
      }
    }
    c.run_for(20s);

    CHECK(c[0].system().ask<support::GetBalance>(bank.accounts.at(0)["0"]).get() == 1);
    bank.expect_fold(c);
  });
}

// The read models outlast the cluster that has written the archive.
struct ProjectedArchive {
  ProjectedArchive(const account_storage& source, bool is_final) {
    with_projections(source, [&](simulation::cluster& c, projected_bank& bank) {
      bank.models.is_broken = true;  // until the shards have closed
      bank.deposit_to_all(c);
      std::filesystem::remove(path);
      auto exporting = c[0].system().export_archive(path, {.is_final = is_final});
      c.run_for(3s);
      bank.models.is_broken = false;
      CHECK(std::move(exporting).get().notes.empty());
      if (!is_final) {
        bank.deposit_to_all(c);
        bank.expect_fold(c);
      }
      models = bank.models;
    });
  }

  template <class Scenario>
  void import_into(const account_storage& target, bool can_reset, const Scenario& scenario) {
    simulation::options options = log.with(support::three_founders(2));
    options.node.awaits_import = true;
    const auto program = [&](simulation::node& node, projected_bank& bank) {
      bank.models = node.starts() == 1 ? models : bank.models;
      bank.spawn(node, target);
      bank.project(node.number(), can_reset);
    };
    (void)simulation::run<projected_bank>(options, program,
                                          [&](simulation::cluster& c, projected_bank& bank) {
                                            support::settle_shards(c);
                                            CHECK(bank.models.resets == models.resets);
                                            (void)c[0].system().import_archive({path}).get();
                                            bank.deposit_to_all(c);
                                            scenario(c, bank);
                                          });
  }

  support::folder files;
  std::string path = files.file("bank.archive");
  support::read_models models;
  support::recorded_log log;
};

TEST_CASE("sharding/projection: after a final export, a projection without on_reset continues") {
  constexpr account_storage more_streams{casty::sharding::storage_kind::replicated, false, 9};
  for (const auto& move : {std::pair(support::in_database, support::in_database),
                           std::pair(support::in_database, support::in_pinned_files),
                           std::pair(support::in_pinned_files, support::in_streams),
                           std::pair(support::in_streams, more_streams)}) {
    ProjectedArchive archive(move.first, true);
    archive.models.has_on_reset = false;

    archive.import_into(move.second, true, [&](simulation::cluster& c, projected_bank& bank) {
      bank.expect_fold(c);
      c.run_for(3s);
      c[0].kill();
      c[0].start();
      support::settle_shards(c);
      bank.deposit_to_all(c);

      bank.expect_fold(c);
      CHECK(bank.models.resets == archive.models.resets);
      CHECK(bank.models.handled == archive.models.handled + (2 * projected_bank::account_count));
    });
  }
}

TEST_CASE("sharding/projection: an import resets all former parts, also after a final export") {
  ProjectedArchive archive(support::in_streams, true);
  archive.models.history.erase(0);  // by a start with empty journals

  archive.import_into(support::in_database, true,
                      [&](simulation::cluster& c, projected_bank& bank) {
                        bank.expect_fold(c);
                        CHECK(bank.models.history.size() == 1);
                      });
}

TEST_CASE("sharding/projection: after the import of a backup, a projection begins again") {
  for (const account_storage& storage :
       {support::in_streams, support::in_database, support::in_pinned_files}) {
    ProjectedArchive archive(storage, false);

    archive.import_into(storage, true, [&](simulation::cluster& c, projected_bank& bank) {
      c.run_for(3s);
      bank.expect_fold(c);
      CHECK(bank.models.resets == archive.models.resets + bank.models.history.size());
      CHECK(bank.models.handled == archive.models.handled + (2 * projected_bank::account_count));
    });
  }
}

TEST_CASE("sharding/projection: an own offset without on_reset fails after an import") {
  ProjectedArchive archive(support::in_database, true);

  archive.import_into(support::in_database, false,
                      [&](simulation::cluster& c, projected_bank& bank) {
                        c.run_for(10s);
                        CHECK(archive.log.has_in_field("give it an on_reset"));
                        CHECK(bank.models.sums.at(0).cents == archive.models.sums.at(0).cents);
                      });
}

TEST_CASE("sharding/projection: without on_reset, it fails after a restore that has lost events") {
  ProjectedArchive archive(support::in_database, false);
  archive.models.has_on_reset = false;

  archive.import_into(support::in_database, true,
                      [&](simulation::cluster& c, projected_bank& bank) {
                        c.run_for(10s);
                        CHECK(archive.log.has_in_field("give it an on_reset"));
                        CHECK(bank.models.handled == archive.models.handled);
                      });
}

TEST_CASE("sharding/projection: the offset passes the events of other types") {
  with_projections(support::in_database, [](simulation::cluster& c, projected_bank& bank) {
    const support::folder files;
    bank.deposit_to_all(c);
    const auto write = [](casty::event_journal& journal, const auto& done) {
      journal.persist("other/1", 0,
                      std::vector(3000, casty::stored_value::of(support::Deposited{1})), done);
    };
    REQUIRE_FALSE(support::call_journal<casty::journal_status>(c, 0, write).failed());

    CHECK(c[0].system().export_archive(files.file("a"), {.is_final = true}).get().notes.empty());
    CHECK(bank.models.handled == projected_bank::account_count);
  });
}

TEST_CASE("sharding/projection: only ignores_new_fields lets a projection pass unknown fields") {
  std::map<bool, unsigned> handled;
  with_projections(support::in_database, [&](simulation::cluster& c, projected_bank& bank) {
    bank.deposit_to_all(c);
    for (const auto& each : bank.accounts) {
      for (const bool ignores : {false, true}) {
        each.second.project(ignores ? "lenient" : "strict", [&, ignores](std::uint32_t /*part*/) {
          const auto count = [&, ignores](EarlierDeposited /*event*/) { ++handled[ignores]; };
          return casty::shard_projection{
              .on_event = casty::on_positioned_event<EarlierDeposited>(count),
              .ignores_new_fields = ignores};
        });
      }
    }
    c.run_for(3s);
  });

  CHECK(handled[false] == 0);
  CHECK(handled[true] == projected_bank::account_count);
}

TEST_CASE("sharding/projection: project refuses a wrong name, and a type without a journal") {
  with_projections(support::in_database, [](simulation::cluster& c, projected_bank& bank) {
    const auto factory = [](std::uint32_t /*part*/) {
      return casty::shard_projection{
          .on_event = casty::on_positioned_event<support::Deposited>([](support::Deposited) {})};
    };
    const auto plain = support::spawn_stored_accounts(c[0], casty::in_memory_journal(),
                                                      {.num_shards = 1}, "plain");
    const auto accounts = bank.accounts.at(0);

    CHECK_THROWS_WITH(plain.project("a", factory), doctest::Contains("sharding_options::journal"));
    CHECK_THROWS_WITH(accounts.project("sums", factory), doctest::Contains("exists already"));
    CHECK_THROWS_WITH(accounts.project("a/b", factory), doctest::Contains("needs a name"));
    c[0].kill();
    c.run_for(1s);
    CHECK_THROWS_WITH(accounts.project("a", factory), doctest::Contains("terminated"));
    CHECK_THROWS_WITH((void)accounts.ids().get(), doctest::Contains("terminated"));
  });
}

}  // namespace
