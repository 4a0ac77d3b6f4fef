#include <filesystem>

#include <doctest/doctest.h>

#include "archive/archive_reader.hpp"
#include "casty/config/load.hpp"
#include "persistence/admission.hpp"
#include "persistence/sqlite/database.hpp"
#include "persistence/streams/stream_store.hpp"
#include "sharding/entity_list.hpp"
#include "sharding/storage/journal_claims.hpp"
#include "sharding/storage/pinned_files.hpp"
#include "support/archived_bank.hpp"
#include "support/source_path.hpp"

namespace {

using namespace support::archived;
using support::has;

struct saved_bank {
  explicit saved_bank(const bank_plan& plan = {}) {
    with_bank(plan, [this](const bank& source) {
      source.work_for(500ms);
      content = source.read();
      std::filesystem::remove(path);
      (void)source.node().export_archive(path).get();
    });
  }
  [[nodiscard]] std::string import_into(const bank& target,
                                        const casty::import_options& options = {}) const {
    return support::failure_of(target.node().import_archive({path}, options));
  }
  void check_refused(bank_plan plan, const std::string& reason) const {
    plan.awaits_import = true;
    with_bank(plan, [&](const bank& target) {
      const std::string failure = import_into(target);
      CHECK_MESSAGE(has(failure, reason), failure);
      CHECK(has(support::failure_of(target.entries_of("0")), "because awaits_import is set"));
    });
  }
  void check_imported(bank_plan plan, const casty::import_options& options = {}) const {
    plan.awaits_import = true;
    with_bank(plan, [&](const bank& target) {
      REQUIRE(import_into(target, options) == "");
      CHECK(target.read() == content);
    });
  }

  support::folder files;
  std::string path = files.file("a bank?#%41.archive");
  books content;
};

// Without the labels of an archive, and without casty's own entities.
std::vector<std::string> history_in(const std::string& path) {
  casty::archive::archive_reader file(path);
  std::vector<std::string> events;
  (void)file.scan(0, [&](const casty::archive::event_row& event) {
    const std::string name(
        event.entity.substr(file.content() == nullptr ? 0 : event.entity.find('/') + 1));
    if (!casty::sharding::parse_own_name(name)) {
      events.push_back(name + ' ' + std::to_string(event.sequence) + ' ' +
                       std::string(event.type.label().description));
      events.back().append(reinterpret_cast<const char*>(event.bytes.data()), event.bytes.size());
    }
  });
  return events;
}

TEST_CASE("archive/importer: a damaged, incomplete or foreign file changes nothing") {
  const saved_bank saved;
  const std::string bytes = support::folder::text_of(saved.path);
  with_bank({.awaits_import = true}, [&](const bank& target) {
    const std::string copy = saved.files.file("copy");
    const auto check_refused = [&](const char* code) {
      const std::string failure = support::failure_of(target.node().import_archive({copy}));
      CHECK_MESSAGE((has(failure, copy) && has(failure, code)), failure);
    };
    check_refused("bad_argument");
    for (const std::string& content :
         {std::string(), std::string(5000, 'x'), bytes.substr(0, bytes.size() - 4096)}) {
      saved.files.put(copy, content);
      check_refused("corrupt");
    }
    for (const char* const damage :
         {"UPDATE events SET bytes = zeroblob(length(bytes) + 1) WHERE position = 9",
          "DELETE FROM events WHERE position = 9", "DELETE FROM snapshots",
          "UPDATE entities SET name = name || 'x' WHERE id = 3",
          "UPDATE entities SET last = 999 WHERE id = 3",
          "UPDATE types SET version = 7 WHERE id = 2",
          "DELETE FROM events WHERE entity = 1 AND sequence > 1",
          "UPDATE events SET bytes = bytes || 'x' WHERE entity = 1 AND sequence = 2"}) {
      CAPTURE(damage);
      saved.files.put(copy, bytes);
      casty::sqlite::database(copy, nullptr).execute(damage);
      check_refused("corrupt");
    }
    REQUIRE(saved.import_into(target) == "");
    CHECK(target.read() == saved.content);
  });
  CHECK(support::folder::text_of(saved.path) == bytes);
  CHECK(saved.files.file_count() == 2);
}

TEST_CASE("archive/importer: a cluster with data, or without awaits_import, keeps its data") {
  const saved_bank first;
  const saved_bank second({.seed = 2});
  with_bank({},
            [&](const bank& target) { CHECK(has(first.import_into(target), "awaits_import")); });
  with_bank({.awaits_import = true}, [&](const bank& target) {
    CHECK(has(first.import_into(target, {.skip = {"acounts"}}), "names 'acounts'"));
    REQUIRE(first.import_into(target) == "");
    target.work_for(500ms);
    const books later = target.read();
    CHECK(has(second.import_into(target), "has other data"));
    CHECK(has(target.node().import_archive({first.path}).get().notes.at(0), "nothing was copied"));
    CHECK(target.read() == later);
  });
}

TEST_CASE("archive/importer: a node without awaits_import waits like the other members") {
  const saved_bank saved;
  for (std::uint64_t seed = 0; seed < 9; ++seed) {
    CAPTURE(seed);
    const auto forget_key = [seed](casty::simulation::node& node) {
      casty::detail::cluster_services_of(node.system()).transfers.awaits_import =
          node.number() != seed / 3;
    };
    const bank_plan plan{.seed = seed,
                         .kind = static_cast<storage>(seed % 3),
                         .awaits_import = true,
                         .prepare = forget_key};
    with_bank(plan, [&](const bank& target) {
      for (unsigned id = 0; id < account_count; ++id) {
        CHECK_FALSE(target.entries_of(std::to_string(id)).within(200ms).wait());
      }
      REQUIRE(saved.import_into(target) == "");
      CHECK(target.read() == saved.content);
    });
  }
}

TEST_CASE("archive/importer: the key awaits_import sets the option") {
  const support::folder files;
  files.put(files.file("casty.toml"), "[cluster]\nawaits_import = true\n");
  CHECK(casty::cluster_options_of(casty::load_config(files.file("casty.toml"))).awaits_import);
}

TEST_CASE("archive/importer: other names of the cluster and its types need renamed or skip") {
  const saved_bank saved({.kind = storage::shared});
  saved.check_refused({.system = "shop"}, "--rename casty=shop");
  saved.check_refused({.type = "wallets"}, "the type 'accounts', which this cluster lacks");
  saved.check_imported({.system = "shop", .type = "wallets"},
                       {.renamed = {{"casty", "shop"}, {"accounts", "wallets"}}});
  saved.check_refused({.has_data = false}, "the data 'journaled-data'");
  saved.check_imported({.has_data = false}, {.skip = {"journaled-data"}});

  const saved_bank without_data({.has_data = false});
  without_data.check_refused({}, "no data of 'journaled-data'");
  without_data.check_imported({}, {.skip = {"journaled-data"}});
}

TEST_CASE("archive/importer: only entities that get other shards need the right name_prefix") {
  const saved_bank saved({.name_prefix = {}});
  saved.check_imported({.name_prefix = {}});
  saved.check_imported({.kind = storage::shared, .num_shards = 13, .name_prefix = {}});
  saved.check_imported({.num_shards = 13});
  saved.check_refused({.num_shards = 13, .name_prefix = {}}, "needs sharding_options::name_prefix");
  saved.check_refused({.num_shards = 13, .name_prefix = "bank"}, "does not fit the name_prefix");
}

TEST_CASE("archive/importer: a prefix that was corrected after the import closes the shards") {
  const saved_bank saved({.kind = storage::shared, .has_data = false, .name_prefix = {}});
  const auto add_type = [](casty::simulation::node& node, const casty::journal& journal) {
    const auto factory = [=](const std::string& id) { return account("bank/" + id, journal); };
    node.system()
        .spawn(behaviors::sharded(factory, {.num_shards = 4,
                                            .journal = journal,
                                            .replication = {.replicas = 2},
                                            .name_prefix = node.starts() == 1 ? "bank" : "bank/"}),
               "accounts")["1"]
        .tell(GetEntries{casty::ignored});
  };
  with_bank(
      {.awaits_import = true, .has_data = false, .type = "other", .add_actors = add_type},
      [&](const bank& target) {
        REQUIRE(saved.import_into(target, {.skip = {"other"}}) == "");
        target.restart();
        CHECK(has(casty::detail::cluster_services_of(target.node()).journals.problem_of("accounts"),
                  "placed the entities by 'bank'"));
      });
}

TEST_CASE("archive/importer: a later separator closes the shards if imported names may have it") {
  const saved_bank saved({.kind = storage::shared, .has_data = false});
  const auto add_type = [](casty::simulation::node& node, const casty::journal& journal) {
    casty::sharding_options options{.num_shards = 4,
                                    .journal = journal,
                                    .replication = {.replicas = 2},
                                    .name_prefix = "bank/"};
    options.descendant_separator = node.starts() == 1 ? "" : node.starts() == 2 ? "#" : "2";
    const auto factory = [=](const std::string& id) { return account("bank/" + id, journal); };
    node.system().spawn(behaviors::sharded(factory, options), "accounts")["1"].tell(
        GetEntries{casty::ignored});
  };
  with_bank({.awaits_import = true, .has_data = false, .type = "other", .add_actors = add_type},
            [&](const bank& target) {
              REQUIRE(saved.import_into(target, {.skip = {"other"}}) == "");
              for (const bool is_closed : {false, true}) {
                target.restart();
                const auto& journals = casty::detail::cluster_services_of(target.node()).journals;
                CHECK(has(journals.problem_of("accounts"), "descendant_separator") == is_closed);
              }
            });
}

TEST_CASE("archive/importer: an id may end like the name of a list") {
  const auto add_entity = [](casty::simulation::node& node, const casty::journal& journal) {
    if (node.number() == 0) {
      node.system().spawn(account("bank/page:3 of 7", journal)).tell(Book{5, casty::ignored});
    }
  };
  const saved_bank saved({.kind = storage::shared, .add_actors = add_entity});
  with_bank({.awaits_import = true}, [&](const bank& target) {
    REQUIRE(saved.import_into(target) == "");
    CHECK(target.entries_of("page:3 of 7").get() == entries{5});
    CHECK(std::ranges::count(target.state.accounts.at(0).ids().get().entries, "page:3 of 7") == 1);
  });
}

TEST_CASE("archive/importer: entities of no type need a journal without replicas, or skip_names") {
  const auto add_actor = [](casty::simulation::node& node, const casty::journal& journal) {
    node.system()
        .spawn(account("local" + std::to_string(node.number()), journal))
        .tell(Book{1, casty::ignored});
  };
  const saved_bank saved({.kind = storage::shared, .add_actors = add_actor});
  saved.check_refused({}, "'local0' begins with the name_prefix of no type");
  saved.check_imported({}, {.skip_names = {"local"}});
  saved.check_imported({.kind = storage::shared});
}

TEST_CASE("archive/importer: a prefix does not capture the entities of a type without one") {
  const auto add_lines = [](casty::simulation::node& node, const casty::journal& journal) {
    const auto factory = [=](const std::string& id) { return account("bank/line" + id, journal); };
    casty::sharding_options options{.num_shards = 2, .journal = journal};
    options.replication.replicas =
        casty::detail::journal_access::streams_of(journal) == nullptr ? 0 : 2;
    node.system().spawn(behaviors::sharded(factory, options), "lines")["1"].tell(
        Book{1, casty::ignored});
  };
  const saved_bank saved({.kind = storage::shared, .add_actors = add_lines});
  saved.check_refused({.add_actors = add_lines}, "'lines' needs the option name_prefix");
}

TEST_CASE("archive/importer: a singleton finds its events in a shared journal by its prefix") {
  std::map<unsigned, casty::actor_ref<Account>> tills;
  const auto add_till = [&](casty::simulation::node& node, const casty::journal& journal) {
    const unsigned replicas = casty::detail::journal_access::streams_of(journal) == nullptr ? 0 : 2;
    auto till = behaviors::singleton([=] { return account("till/1", journal); }, journal,
                                     {.replicas = replicas});
    till.name_prefix = "till/";
    tills.insert_or_assign(node.number(), node.system().spawn(till, "till"));
    if (replicas == 0) {  // without the prefix, the singleton would also get the second actor
      tills.at(node.number()).tell(Book{7, casty::ignored});
      node.system()
          .spawn(account("local" + std::to_string(node.number()), journal))
          .tell(Book{1, casty::ignored});
    }
  };
  const saved_bank saved({.kind = storage::shared, .add_actors = add_till});
  with_bank({.awaits_import = true, .add_actors = add_till}, [&](const bank& target) {
    CHECK(has(saved.import_into(target), "'local0' begins with the name_prefix of no type"));
    REQUIRE(saved.import_into(target, {.skip_names = {"local"}}) == "");
    CHECK(target.node().ask<GetEntries>(tills.at(1)).get() == entries{7, 7, 7});
  });
}

TEST_CASE("archive/importer: a type with the longest name moves") {
  const bank_plan plan{.kind = storage::shared, .type = std::string(125, 'a')};
  saved_bank(plan).check_imported(plan);
}

TEST_CASE("archive/importer: two entities with one name do not get the same journal") {
  const auto add_actor = [](casty::simulation::node& node, const casty::journal& journal) {
    node.system().spawn(account("local", journal)).tell(Book{1, casty::ignored});
  };
  const saved_bank saved({.kind = storage::pinned, .add_actors = add_actor});
  saved.check_refused({.kind = storage::shared}, "have an entity 'local'");
  saved.check_imported({.kind = storage::pinned});
}

TEST_CASE("archive/importer: types in memory take an import without waiting for it") {
  const saved_bank saved({.kind = storage::memory});
  saved.check_imported({});
  with_bank({.kind = storage::memory, .num_shards = 13, .awaits_import = true},
            [&](const bank& target) {
              REQUIRE(saved.import_into(target) == "");
              target.c.run_for(3s);
              CHECK(target.state.started.size() == account_count);
              CHECK(target.read() == saved.content);
              target.restart();
              CHECK(target.read().empty());
            });
}

// The file stays as it is in later releases.
TEST_CASE("archive/importer: an archive of format 1 has its entities, ids and data") {
  const std::string path = support::source_path("tests/archive/format_1.archive");
  with_bank({.kind = storage::shared, .awaits_import = true}, [&](const bank& target) {
    (void)target.node().import_archive({path}).get();
    target.c.run_for(3s);
    CHECK(target.state.started == std::set<std::string>{"0", "1"});
    CHECK(target.read() == books{{"0", {0, 2, 4, 6}}, {"1", {1, 3, 5, 7}}});
    CHECK(target.state.data.at(0).map<int, int>("squares").get(3).get() == 9);
  });
}

TEST_CASE("archive/importer: the journals of all releases keep their events, in order") {
  for (const std::string release : {"1bf866f", "94109b0", "49a5c924"}) {
    const std::string path = support::source_path("tests/releases/" + release + "/journal.sqlite");
    with_bank(
        {.kind = storage::shared, .awaits_import = true, .has_data = false, .name_prefix = {}},
        [&](const bank& target) {
          const support::folder files;
          CHECK(target.node().import_archive({path}).get().events > 3);
          (void)target.node().export_archive(files.file("a")).get();
          CHECK(history_in(files.file("a")) == history_in(path));
        });
  }
}

TEST_CASE("archive/importer: a plain journal with the lists of another cluster needs renamed") {
  const support::folder files;
  {
    casty::actor_system system({.workers = 1});
    const auto list = system.spawn(casty::sharding::stored_entity_list(
        "shop/accounts:0 of 1", casty::sqlite_journal(files.file("old"))));
    const std::vector<casty::sharding::list_edit> edits{{"7", true}};
    (void)system.ask<casty::sharding::edit_entities>(list, edits).within(60s).get();
  }
  with_bank({.kind = storage::shared, .awaits_import = true, .has_data = false}, [&](const bank&
                                                                                         target) {
    CHECK(
        has(support::failure_of(target.node().import_archive({files.file("old")})), "shop=casty"));
    (void)target.node().import_archive({files.file("old")}, {.renamed = {{"shop", "casty"}}}).get();
    target.c.eventually("it starts", [&] { return target.state.started.contains("7"); }, 10s);
  });
}

// Each file has two of four shards.
std::vector<std::string> write_pinned_files(const support::folder& files, bool list_each_other) {
  std::vector<std::string> paths{files.file("0"), files.file("1")};
  casty::actor_system system({.workers = 1});
  const std::vector journals{casty::sqlite_journal(paths[0]), casty::sqlite_journal(paths[1])};
  for (const casty::journal& each : journals) {
    each->persist(casty::sharding::claims_entity("casty", "accounts"), 0,
                  {casty::sharding::stored_claim({})}, casty::ignored);
    if (list_each_other) {
      casty::detail::journal_access::streams_of(each)->save_note(
          "casty.pinned/casty/accounts",
          casty::stored_value::of(casty::sharding::pinned_files{{"a:1", "b:1"}}));
    }
  }
  for (unsigned number = 0; number < account_count; ++number) {
    const std::string id = std::to_string(number);
    const casty::journal& journal = journals[casty::detail::shard_number(id, 4) % 2];
    (void)system.ask<Book>(system.spawn(account("bank/" + id, journal)), 5U).within(60s).get();
  }
  return paths;
}

TEST_CASE("archive/importer: pinned files are refused if one is missing, unless that is allowed") {
  const support::folder files;
  const std::vector<std::string> paths = write_pinned_files(files, true);
  const bank_plan plan{.num_shards = 4, .awaits_import = true, .has_data = false};

  with_bank(plan, [&](const bank& target) {
    CHECK(has(support::failure_of(target.node().import_archive({paths[0]})),
              "in the files of 2 nodes, but the import has 1 of them"));
    CHECK(target.node().import_archive(paths).get().notes.empty());
  });
  with_bank(plan, [&](const bank& target) {
    CHECK(target.node().import_archive({paths[0]}, {.allows_omissions = true}).get().events != 0);
  });
}

TEST_CASE("archive/importer: a note names the shards of a missing pinned file of release 0.7") {
  const support::folder files;
  const std::vector<std::string> paths = write_pinned_files(files, false);
  const bank_plan plan{.num_shards = 4, .awaits_import = true, .has_data = false};

  with_bank(plan, [&](const bank& target) {
    CHECK(target.node().import_archive(paths).get().notes.empty());
  });
  with_bank(plan, [&](const bank& target) {
    CHECK(has(target.node().import_archive({paths[0]}).get().notes.at(0), "of 'accounts': 1,3."));
  });
}

TEST_CASE("archive/importer: a journal that a killed program has left is read with its log") {
  const support::folder files;
  {
    casty::actor_system system({.workers = 1});
    const auto actor = system.spawn(account("bank/7", casty::sqlite_journal(files.file("open"))));
    (void)system.ask<Book>(actor, 5U).within(60s).get();
    CHECK(has(support::thrown_by([&] { (void)history_in(files.file("open")); }), "has it open"));
    std::filesystem::copy(files.file("open"), files.file("left"));
    std::filesystem::copy(files.file("open-wal"), files.file("left-wal"));
  }
  const std::string log = support::folder::text_of(files.file("left-wal"));
  with_bank({.awaits_import = true, .has_data = false}, [&](const bank& target) {
    (void)target.node().import_archive({files.file("left")}).get();
    CHECK(target.read() == books{{"7", {5}}});
  });
  CHECK(support::folder::text_of(files.file("left-wal")) == log);
}

}  // namespace
