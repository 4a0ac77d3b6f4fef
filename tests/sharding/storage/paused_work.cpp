#include "sharding/storage/paused_work.hpp"

#include <chrono>
#include <cstdint>
#include <set>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "casty/sharding/projection.hpp"
#include "support/admin_request.hpp"
#include "support/folder.hpp"
#include "support/till_kit.hpp"
#include "support/work_findings.hpp"

namespace paused_work_tests {
namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;

void book_all_work(cluster& c, std::int64_t id) {
  (void)c[0]
      .system()
      .ask<Book>(tills["a"], Order{.id = id, .calls = true, .reminds = true, .tells = "b"})
      .get();
}

std::int64_t ticks_of(cluster& c, const std::string& till, std::int64_t id) {
  return c[0].system().ask<Read>(tills[till]).get().count(entry_kind::ticked, id);
}

// The archive has an open call, and a reminder.
void export_open_work(const std::string& path) {
  till_cluster source;
  source.world.work = [](const auto&... /*all*/) { throw std::runtime_error("refused"); };
  source.run([&](cluster& c) {
    book_all_work(c, 1);
    (void)c[0].system().export_archive(path).get();
  });
}

struct RestoredTills : till_cluster {
  explicit RestoredTills(const char* storage) {
    options.node.storage = storage;
    options.node.awaits_import = true;
    world.work = [this](const Work& call, const std::string& /*key*/, const auto& to) {
      calls.insert(call.id);
      to.tell(call.id);
    };
    program = [this](casty::simulation::node& node) {
      host_tills(node.system(), world, hosted).project("rows", [this](std::uint32_t /*part*/) {
        ++projections;
        return casty::shard_projection{
            .on_event = casty::on_positioned_event<Entry>([](const Entry& /*event*/) {})};
      });
    };
  }

  void check_work(cluster& c, bool has_run) const {
    const std::int64_t ticks = has_run ? 1 : 0;
    CHECK(ticks_of(c, "a", 1) == ticks);
    CHECK(ticks_of(c, "a", 2) == ticks);
    CHECK(ticks_of(c, "b", 2) == ticks);
    CHECK(calls.size() == (has_run ? 2 : 0));
    CHECK((projections != 0) == has_run);
    CHECK(support::work_findings(c, "paused_work").empty() == has_run);
  }

  std::set<std::int64_t> calls;
  unsigned projections = 0;  // calls of the factory, which precede each reset
};

TEST_CASE("sharding/storage/paused_work: old and new work waits for resume, also after a restart") {
  const support::folder files;
  const std::string path = files.file("tills.archive");
  export_open_work(path);
  for (const char* const storage : {"sqlite:events", "postgresql:///tills"}) {
    RestoredTills t(storage);
    t.run([&](cluster& c) {
      const auto restore = [&](bool is_paused) {
        return c[0].system().import_archive({path}, {.is_paused = is_paused}).wait();
      };
      CHECK(restore(true).value().notes.at(0) == casty::sharding::paused_import_note);
      book_all_work(c, 2);
      c.run_for(20s);
      t.check_work(c, false);
      CHECK(t.log.count("an import has paused") != 0);
      CHECK(fails_with(restore(false), errc::conflict));
      for (unsigned node = 0; node < 3; ++node) {
        c[node].kill();
      }
      c.heal();
      c.run_for(30s);
      t.check_work(c, false);

      (void)support::admin_request(c, 1, "transfer resume");
      c.run_for(5s);

      t.check_work(c, true);
      (void)restore(true).value();
      t.check_work(c, true);
    });
  }
}

TEST_CASE("archive/importer: an import that renames the cluster begins paused") {
  const support::folder files;
  const std::string path = files.file("tills.archive");
  export_open_work(path);
  RestoredTills t("sqlite:events");
  t.options.node.name = "trial";
  t.run([&](cluster& c) {
    (void)c[0].system().import_archive({path}, {.renamed = {{"casty", "trial"}}}).get();
    c.run_for(20s);
    CHECK(t.calls.empty());

    (void)c[0].system().resume_after_export().get();
    c.run_for(20s);

    CHECK(t.calls.size() == 1);
  });
}

}  // namespace
}  // namespace paused_work_tests
