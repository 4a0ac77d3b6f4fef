#include "sharding/storage/start_guard.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "runtime/services/log_sink.hpp"
#include "support/admin_request.hpp"
#include "support/recorded_log.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace {

namespace simulation = casty::simulation;
using casty::duration;

casty::sharding_options pinned() { return {.pinned_to = {simulation::address_of(0)}}; }
casty::sharding_options replicated() { return {.replication = {.replicas = 2}}; }

// The scenario spawns the types, so that each start can have other options.
struct changing_bank {
  // Returns the error.
  std::string spawn(unsigned node, casty::sharding_options options,
                    const std::string& type = "accounts") {
    const casty::journal journal = file(node);
    options.num_shards = 3;
    if (names_journal) {
      options.journal = journal;
    }
    const auto entity = [journal](const std::string& id) { return support::account(id, journal); };
    try {
      accounts.insert_or_assign(
          node, c[node].system().spawn(casty::behaviors::sharded(entity, options), type));
    } catch (const casty::error& refused) {
      return refused.what();
    }
    return "";
  }
  casty::journal file(unsigned node) {
    return files.try_emplace(node, c[node].journal("bank")).first->second;
  }
  casty::result<std::int64_t> deposit(unsigned node = 0) {
    return c[node]
        .system()
        .ask<support::Deposit>(accounts.at(node)["alice"], 1)
        .within(duration::seconds(15))
        .wait();
  }
  void restart() {
    accounts.clear();
    files.clear();
    for (const unsigned node : support::nodes_up(c)) {
      c[node].kill();
    }
    for (unsigned node = 0; node < c.size(); ++node) {
      c[node].start();
    }
  }
  void run_once(const casty::sharding_options& options, const std::string& type = "accounts") {
    REQUIRE(spawn(0, options, type) == "");
    REQUIRE(deposit());
    restart();
  }
  [[nodiscard]] long logged(const std::string& part) const {
    return std::ranges::count_if(
        lines, [&](const std::string& each) { return each.find(part) != std::string::npos; });
  }

  simulation::cluster& c;
  const std::vector<std::string>& lines;
  bool names_journal = true;
  std::map<unsigned, casty::journal> files = {};
  std::map<unsigned, casty::sharded_ref<support::Account>> accounts = {};
};

simulation::options one_node() {
  return {.nodes = 1, .node = {.seed_nodes = {simulation::address_of(0)}}};
}

void run_bank(simulation::options options, const std::function<void(changing_bank&)>& scenario) {
  std::vector<std::string> lines;
  options.length = {};
  options.node.log = casty::log_level::warning;
  options.node.log_to = [&](const casty::log_line& line) {
    lines.push_back(std::string(line.text) + ' ' + casty::detail::text_of(line.fields));
  };
  (void)simulation::run(
      options, [](simulation::node& /*node*/) {},
      [&](simulation::cluster& c) {
        changing_bank bank{c, lines};
        scenario(bank);
      });
}

simulation::disk_image disk_after(const casty::sharding_options& options) {
  simulation::disk_image image;
  run_bank(one_node(), [&](changing_bank& bank) {
    bank.run_once(options);
    image = bank.c[0].save_disk();
  });
  return image;
}

void start_with(changing_bank& bank, const simulation::disk_image& image) {
  bank.c[0].kill();
  bank.c[0].restore_disk(image);
  bank.restart();
}

bool advises_import(const std::string& text) {
  return text.find("casty cluster import") != std::string::npos;
}

TEST_CASE("sharding/storage/start_guard: the other form is refused, and the data stays") {
  for (const bool was_pinned : {true, false}) {
    run_bank(one_node(), [&](changing_bank& bank) {
      bank.run_once(was_pinned ? pinned() : replicated());

      CHECK(advises_import(bank.spawn(0, was_pinned ? replicated() : pinned())));

      REQUIRE(bank.spawn(0, was_pinned ? pinned() : replicated()) == "");
      CHECK(bank.deposit().value() == 2);
      CHECK(bank.logged("changing-storage") == 0);
    });
  }
}

TEST_CASE("sharding/storage/start_guard: starts_empty begins, and both forms then only warn") {
  run_bank(one_node(), [](changing_bank& bank) {
    bank.run_once(replicated());
    casty::sharding_options accepting = pinned();
    accepting.starts_empty = true;
    bank.run_once(accepting);

    bank.run_once(pinned());

    CHECK(bank.logged("both with and without replicas") == 1);
  });
}

TEST_CASE("sharding/storage/start_guard: the old file is no target of an import") {
  const simulation::disk_image image = disk_after(pinned());
  simulation::options options = one_node();
  options.node.awaits_import = true;
  run_bank(options, [&](changing_bank& bank) {
    start_with(bank, image);

    CHECK(advises_import(bank.spawn(0, {.replication = {.replicas = 2}, .starts_empty = true})));
  });
}

TEST_CASE("sharding/storage/start_guard: without the option journal, the entities cannot start") {
  run_bank(one_node(), [](changing_bank& bank) {
    bank.run_once(replicated());
    bank.names_journal = false;

    REQUIRE(bank.spawn(0, pinned()) == "");

    CHECK_FALSE(bank.deposit());
    CHECK(bank.logged("would begin empty") != 0);
  });
}

TEST_CASE("sharding/storage/start_guard: nodes with new files wait for a node that has refused") {
  const simulation::disk_image image = disk_after(pinned());
  for (std::uint64_t seed = 1; seed <= support::seeds_of_suite(12); ++seed) {
    CAPTURE(seed);
    simulation::options options = support::three_founders(seed);
    options.node.data_dir = seed % 2 == 0 ? "data" : "";
    run_bank(options, [&](changing_bank& bank) {
      start_with(bank, image);
      bank.c.eventually(
          "one cluster", [&] { return support::is_whole(bank.c); }, duration::seconds(9));
      REQUIRE(bank.spawn(1, replicated()) == "");
      REQUIRE(bank.spawn(2, replicated()) == "");

      REQUIRE(advises_import(bank.spawn(0, replicated())));
      bank.files.erase(0);
      if (seed % 3 == 0) {
        bank.c[0].system().started();
      } else if (seed % 3 == 1) {
        bank.c[0].stop();
        if (seed % 4 < 2) {
          bank.c[0].start();  // and stays silent
        }
      } else {
        bank.c[0].kill();
      }
      bank.c.run_for(duration::seconds(20));

      const char* const reason = seed % 3 == 2 ? "forget node0:1" : "node0:1 has unreplicated";
      CHECK(support::error_text(bank.deposit(1)).find(reason) != std::string::npos);
      bank.c[0].kill();
      bank.c[0].wipe_disk();
      bank.c[0].start();
      REQUIRE(bank.spawn(0, replicated()) == "");
      CHECK(bank.deposit(1));
    });
  }
}

TEST_CASE("sharding/storage/start_guard: events without claims warn, and refuse by name_prefix") {
  run_bank(one_node(), [](changing_bank& bank) {
    auto& system = bank.c[0].system();
    system.ask<support::Deposit>(system.spawn(support::account("bob", bank.file(0))), 1).get();
    bank.restart();

    CHECK(advises_import(
        bank.spawn(0, {.replication = {.replicas = 2}, .name_prefix = "accounts/"})));
    bank.run_once(replicated());
    bank.run_once(replicated());

    CHECK(bank.logged("accounts/bob") == 1);
  });
}

// Calls `scenario` for each way in which a type of `behaviors::sharded` uses its file.
void for_each_storage(
    const std::function<void(changing_bank&, const casty::sharding_options&)>& scenario) {
  run_bank(one_node(), [&](changing_bank& bank) { scenario(bank, replicated()); });
  for (const bool names_journal : {true, false}) {
    CAPTURE(names_journal);
    run_bank(one_node(), [&](changing_bank& bank) {
      bank.names_journal = names_journal;
      scenario(bank, pinned());
    });
  }
}

TEST_CASE("sharding/storage/rename_guard: a renamed type stores nothing, also without started()") {
  for_each_storage([](changing_bank& bank, const casty::sharding_options& options) {
    bank.run_once(options, "savings");

    for (int start = 0; start < 2; ++start) {
      REQUIRE(bank.spawn(0, options) == "");
      CHECK(support::error_text(bank.deposit()).c_str() ==
            doctest::Contains("'accounts' would begin empty beside the data of 'savings'"));
      CHECK_THROWS_WITH(bank.c[0].system().started(), doctest::Contains("would begin empty"));
      bank.restart();
    }

    REQUIRE(bank.spawn(0, options, "savings") == "");
    CHECK(bank.deposit().value() == 2);
  });
}

TEST_CASE("sharding/storage/rename_guard: an added type waits for the spawn of the former one") {
  for_each_storage([](changing_bank& bank, const casty::sharding_options& options) {
    bank.run_once(options, "savings");
    REQUIRE(bank.spawn(0, options) == "");
    auto deposit = bank.c[0].system().ask<support::Deposit>(bank.accounts.at(0)["bob"], 1);

    bank.c.run_for(duration::seconds(2));
    REQUIRE(bank.spawn(0, options, "savings") == "");

    CHECK(std::move(deposit).get() == 1);
    CHECK_NOTHROW(bank.c[0].system().started());
  });
}

TEST_CASE("sharding/storage/start_guard: shards that wait for a former file name the new one") {
  simulation::options options = one_node();
  options.node.data_dir = "data";
  run_bank(options, [](changing_bank& bank) {
    bank.run_once(replicated());

    bank.files.emplace(0, bank.c[0].journal("other"));
    REQUIRE(bank.spawn(0, replicated()) == "");

    CHECK(support::error_text(bank.deposit()).c_str() ==
          doctest::Contains("node0:1 runs with another file"));
  });
}

TEST_CASE("sharding/storage/start_guard: a renamed cluster keeps its form, and its events") {
  const simulation::disk_image image = disk_after(pinned());
  simulation::options options = one_node();
  options.node.name = "renamed";
  run_bank(options, [&](changing_bank& bank) {
    start_with(bank, image);

    CHECK(advises_import(bank.spawn(0, replicated())));
    REQUIRE(bank.spawn(0, pinned()) == "");

    CHECK(bank.deposit().value() == 2);
  });
}

TEST_CASE("sharding/storage/start_guard: a projection of replicated events warns in either order") {
  for (const bool is_first : {true, false}) {
    run_bank(one_node(), [&](changing_bank& bank) {
      REQUIRE(bank.spawn(0, is_first ? pinned() : replicated(), "carts") == "");
      bank.c[0].system().spawn(casty::behaviors::project(casty::projection{
          .journal = bank.file(0),
          .offset = [] { return std::uint64_t{0}; },
          .on_event = casty::on_positioned_event<support::Deposited>([](support::Deposited) {})}));
      bank.c.run_for(duration::seconds(3));
      CHECK(bank.logged("events_of") == (is_first ? 0 : 1));

      REQUIRE(bank.spawn(0, replicated()) == "");
      bank.c.run_for(duration::seconds(3));

      CHECK(bank.logged("sharded_ref::project") == 1);
    });
  }
}

}  // namespace
