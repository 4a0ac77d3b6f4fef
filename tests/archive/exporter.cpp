#include <sys/fsuid.h>
#include <sys/resource.h>

#include <csignal>
#include <filesystem>
#include <stdexcept>

#include <doctest/doctest.h>

#include "archive/archive_reader.hpp"
#include "persistence/messages/message_format.hpp"
#include "sharding/storage/shard_access.hpp"
#include "support/alarm_clock.hpp"
#include "support/archived_bank.hpp"

namespace {

using namespace support::archived;
using support::failure_of;
using support::has;

bool is_frozen(const bank& running, unsigned node) {
  const auto type =
      casty::sharding::find_storage(casty::detail::shards_of(running.node(node)), "accounts");
  return std::ranges::any_of(type->tokens(), [](const auto& each) {
    return casty::sharding::access_of(*each).has(casty::sharding::storage_limit::frozen);
  });
}

// Returns an export that has passed its cut.
casty::future<casty::archive_summary> begin_export(const bank& running, const std::string& path) {
  const auto is_copying = std::make_shared<bool>();
  auto exporting = running.node().export_archive(
      path,
      {.on_progress = [is_copying](const auto& progress) { *is_copying = progress.done != 0; }});
  running.c.eventually("the export copies", [&] { return *is_copying; }, 10s);
  return exporting;
}

TEST_CASE("archive/exporter: a final export closes the shards until resume, also after a restart") {
  for (const storage kind : {storage::pinned, storage::replicated, storage::shared}) {
    with_bank({.kind = kind}, [](const bank& source) {
      const support::folder files;
      source.work_for(500ms);
      const books before = source.read();

      (void)source.node().export_archive(files.file("a"), {.is_final = true}).get();
      CHECK(has(failure_of(source.entries_of("1")), "casty cluster resume"));
      source.restart();
      CHECK(has(failure_of(source.entries_of("1")), "casty cluster resume"));
      CHECK_FALSE(source.state.data.at(0).counter("c").increment().wait());
      (void)source.node().export_archive(files.file("b")).get();
      CHECK_FALSE(source.entries_of("1").wait());

      (void)source.node(2).resume_after_export().get();
      CHECK(source.read() == before);
    });
  }
}

TEST_CASE("archive/exporter: a final export has each acknowledged write of a descendant") {
  std::uint64_t acknowledged = 0;
  const auto add_parent = [&](casty::simulation::node& node, const casty::journal& journal) {
    const auto counter =
        node.system().spawn(behaviors::receive<std::uint32_t>([&](std::uint32_t /*entry*/) {
          ++acknowledged;
          return behaviors::same;
        }));
    const auto parent = [=] {
      return behaviors::setup<Transfer>([=](casty::actor_context<Transfer>& ctx) {
        ctx.system().tick("book", ctx.spawn(account("child1", journal)), Book{1, counter}, 10ms);
        return behaviors::receive<Transfer>([](Transfer /*any*/) { return behaviors::same; });
      });
    };
    (void)node.system().spawn(behaviors::singleton(parent, journal, {}), "parent");
  };
  with_bank({.kind = storage::shared, .add_actors = add_parent}, [&](const bank& source) {
    const support::folder files;
    (void)source.node().export_archive(files.file("a"), {.is_final = true}).get();
    source.c.run_for(2s);

    std::string from = "accounts:0/child1";
    CHECK(acknowledged > 10);
    CHECK(casty::archive::archive_reader(files.file("a")).entities(from, 1).at(0).range.last >=
          acknowledged);

    acknowledged = 0;
    (void)source.node().resume_after_export().get();
    source.c.run_for(2s);
    CHECK(acknowledged > 10);
  });
}

TEST_CASE("archive/exporter: a failed final export opens the shards, and leaves no file") {
  with_bank({}, [](const bank& source) {
    const support::folder files;
    source.work_for(500ms);
    const books before = source.read();
    rlimit usual = {};
    REQUIRE(::getrlimit(RLIMIT_FSIZE, &usual) == 0);
    const auto fill_disk = [&](const casty::archive_progress& /*progress*/) {
      const rlimit none{0, usual.rlim_max};
      (void)::setrlimit(RLIMIT_FSIZE, &none);
    };

    const auto handler = std::signal(SIGXFSZ, SIG_IGN);
    const std::string failure = failure_of(source.node().export_archive(
        files.file("a"), {.is_final = true, .on_progress = fill_disk}));
    (void)::setrlimit(RLIMIT_FSIZE, &usual);
    (void)std::signal(SIGXFSZ, handler);

    CHECK(has(failure, files.file("a")));
    CHECK(files.file_count() == 0);
    CHECK(source.read() == before);
  });
}

TEST_CASE("archive/exporter: an export keeps an existing file, and repeated ones pause briefly") {
  with_bank({}, [](const bank& source) {
    const support::folder files;
    files.put(files.file("a"), "mine");
    CHECK(has(failure_of(source.node().export_archive(files.file("a"))), "exists"));
    CHECK(support::folder::text_of(files.file("a")) == "mine");

    source.work_for(500ms);
    for (int each = 0; each < 25; ++each) {  // enough for the deletion of old statuses
      CHECK(source.node().export_archive(files.file(std::to_string(each))).get().pause < 200ms);
    }
  });
}

TEST_CASE("archive/exporter: an export succeeds in a folder that the node may not list") {
  with_bank({}, [](const bank& source) {
    const support::folder files;
    const std::string folder = files.file("");
    std::filesystem::permissions(folder, std::filesystem::perms{0333});
    const auto user = static_cast<uid_t>(::setfsuid(65534));  // root may list any folder

    const std::string failure = failure_of(source.node().export_archive(files.file("a")));
    (void)::setfsuid(user);
    std::filesystem::permissions(folder, std::filesystem::perms::owner_all);

    CHECK(failure == "");
    CHECK(std::filesystem::exists(files.file("a")));
  });
}

TEST_CASE("archive/exporter: a type whose events an export cannot reach must be skipped") {
  const auto add_types = [](casty::simulation::node& node, const casty::journal& journal) {
    const auto factory = [other = node.shared_journal("other")](const std::string& id) {
      return account(id, other);
    };
    (void)node.system().spawn(behaviors::sharded(factory, {.num_shards = 1}), "bare");
    node.system()
        .spawn(behaviors::sharded(factory, {.num_shards = 1, .journal = journal}), "stray")["a"]
        .tell(Book{1, casty::ignored});
  };
  with_bank({.kind = storage::shared, .add_actors = add_types}, [](const bank& source) {
    const support::folder files;
    const std::string failure = failure_of(source.node().export_archive(files.file("a")));
    CHECK(has(failure, "'bare' has neither"));
    CHECK(has(failure, "'stray' has entities"));
    CHECK(failure_of(source.node().export_archive(files.file("a"), {.skip = {"bare", "stray"}})) ==
          "");
  });
}

TEST_CASE("archive/exporter: a type whose only host has failed is named after 10 s") {
  const auto add_type = [](casty::simulation::node& node, const casty::journal& journal) {
    if (node.number() == 0) {
      (void)node.system().spawn(behaviors::singleton([journal] { return account("old", journal); }),
                                "old");
    }
  };
  with_bank({.seed = 2, .add_actors = add_type}, [](const bank& source) {
    const support::folder files;
    source.c[0].kill();
    source.c.run_for(30s);
    const casty::duration began = source.c.now();

    CHECK(has(failure_of(source.node().export_archive(files.file("a"))), "no member runs 'old'"));

    CHECK(source.c.now() - began < 15s);
    CHECK(failure_of(source.node().export_archive(files.file("a"), {.skip = {"old"}})) == "");
  });
}

TEST_CASE("archive/exporter: the summary counts the notes about data that the archive lacks") {
  const auto add_actor = [](casty::simulation::node& node, const casty::journal& journal) {
    node.system().spawn(account("local1", journal)).tell(Book{1, casty::ignored});
  };
  with_bank({.add_actors = add_actor}, [](const bank& source) {
    const support::folder files;

    const casty::archive_summary summary =
        source.node().export_archive(files.file("a"), {.allows_omissions = true}).get();

    REQUIRE(summary.omissions == 1);
    CHECK(has(summary.notes.at(0), "events of local actors"));
  });
}

TEST_CASE("archive/exporter: an omission fails the export unless it is allowed") {
  const auto add_actor = [](casty::simulation::node& node, const casty::journal& journal) {
    node.system().spawn(account("local1", journal)).tell(Book{1, casty::ignored});
  };
  with_bank({.add_actors = add_actor}, [](const bank& source) {
    const support::folder files;

    CHECK(has(failure_of(source.node().export_archive(files.file("a"))), "events of local actors"));

    CHECK(std::filesystem::exists(files.file("a")));
    auto allowed = source.node().export_archive(files.file("b"), {.allows_omissions = true});
    CHECK(std::move(allowed).get().omissions == 1);
  });
}

TEST_CASE("archive/exporter: deletions wait for the end of the export, or of its node") {
  for (const bool is_killed : {false, true}) {
    with_bank({}, [&](const bank& source) {
      const support::folder files;
      source.work_for(500ms);
      auto exporting = begin_export(source, files.file("a"));
      CHECK(is_frozen(source, 0));
      CHECK(has(failure_of(source.node().export_archive(files.file("b"))), "running on this node"));
      CHECK(has(failure_of(source.node(0).export_archive(files.file("b"))), "running on node1"));
      if (is_killed) {
        source.c[1].kill();
        source.c.run_for(20s);
      } else {
        (void)exporting.get();
      }
      CHECK_FALSE(is_frozen(source, 0));
      CHECK(std::filesystem::exists(files.file("a")) != is_killed);
    });
  }
}

TEST_CASE("archive/exporter: a cluster that awaits its import gives no empty backup or list") {
  with_bank({.awaits_import = true}, [](const bank& source) {
    const support::folder files;
    CHECK(has(failure_of(source.node().export_archive(files.file("a"))), "waits for an import"));
    CHECK(has(failure_of(source.state.accounts.at(0).ids()), "waits for an import"));
  });
}

TEST_CASE("archive/exporter: an export names the shards that stay without an owner") {
  with_bank({.kind = storage::pinned}, [](const bank& source) {
    const support::folder files;
    source.c[2].kill();
    CHECK(has(failure_of(source.node().export_archive(files.file("a"))), "shards of 'accounts'"));
  });
}

TEST_CASE("archive/exporter: an actor that erases itself during the export keeps that event") {
  alarm_clock::alarm_hooks hooks;
  hooks.on_ring = [](alarm_clock::context& ctx, const std::string& text) {
    ctx.erase();
    return alarm_clock::rang(text);
  };
  const auto add_actor = [&](casty::simulation::node& node, const casty::journal& journal) {
    if (node.number() == 0) {
      const auto actor = node.system().spawn(alarm_clock::alarm_in(journal, hooks));
      node.system().tick("erase", actor, alarm_clock::Ring{"a"}, 10ms);
    }
  };
  with_bank({.kind = storage::shared, .add_actors = add_actor}, [](const bank& source) {
    const support::folder files;
    std::size_t notes = 0;
    for (int each = 0; each < 8; ++each) {
      const std::string path = files.file(std::to_string(each));
      notes += source.node().export_archive(path).get().notes.size();
      casty::archive::archive_reader archive(path);
      while (archive.continue_check()) {
      }
      std::string from = "accounts:0/alarm";
      const casty::event_page page = archive.load(archive.entities(from, 1).at(0), 0);
      CHECK(casty::detail::is_erased_event(page.events.at(0)));
    }
    CHECK(notes != 0);
  });
}

TEST_CASE("archive/exporter: busy actors outside of shards keep a whole state in the archive") {
  const auto add_busy_actors = [](casty::simulation::node& node, const casty::journal& journal) {
    const auto actor =
        node.system().spawn(account("local" + std::to_string(node.number()), journal));
    node.system().tick("book", actor, Book{1, casty::ignored}, 3ms);
  };
  with_bank({.kind = storage::shared, .add_actors = add_busy_actors}, [](const bank& source) {
    const support::folder files;
    std::size_t notes = 0;
    for (int each = 0; each < 8; ++each) {
      const std::string path = files.file(std::to_string(each));
      notes += source.node().export_archive(path).get().notes.size();
      casty::archive::archive_reader archive(path);
      while (archive.continue_check()) {
      }
      std::string from = "accounts:0/local";
      const auto rows = archive.entities(from, 10);
      CHECK(rows.size() == 3);
      for (const auto& row : rows) {
        const auto snapshot = archive.snapshot_of(row.name);
        CHECK((snapshot ? snapshot->sequence : 0) >= row.range.deleted);
        CHECK((snapshot ? snapshot->sequence : 0) <= row.range.last);
      }
    }
    CHECK(notes != 0);
  });
}

}  // namespace
