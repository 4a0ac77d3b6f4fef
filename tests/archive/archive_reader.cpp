#include "archive/archive_reader.hpp"

#include <string>

#include <doctest/doctest.h>

#include "support/archived_bank.hpp"

namespace archive_reader_test {

using namespace support::archived;

// A local actor writes to the file, and then a node with replicas opens it.
void write_mixed_file(const std::string& path, bool has_plain, bool has_replicated) {
  const casty::journal journal = casty::sqlite_journal(path);
  casty::clustered_actor_system node({.workers = 1, .log = casty::log_level::off});
  if (has_plain) {
    (void)node.ask<Book>(node.spawn(account("bank/7", journal)), 5U).within(60s).get();
  }
  const auto entity = [journal](const std::string& id) { return account("bank/" + id, journal); };
  const casty::sharding_options options{
      .num_shards = 1, .journal = journal, .replication = {.replicas = 2}};
  const auto accounts = node.spawn(casty::behaviors::sharded(entity, options), "accounts");
  node.started();
  (void)node.ask<GetEntries>(accounts["8"]).within(60s).get();
  if (has_replicated) {
    (void)node.ask<Book>(accounts["8"], 6U).within(60s).get();
  }
}

TEST_CASE("archive/archive_reader: plain events beside empty or skipped copies are imported") {
  for (const bool has_replicated : {false, true}) {
    const support::folder files;
    const std::string path = files.file("mixed");
    write_mixed_file(path, true, has_replicated);

    with_bank({.awaits_import = true, .has_data = false}, [&](const bank& target) {
      casty::import_options options;
      if (has_replicated) {
        CHECK(support::has(support::failure_of(target.node().import_archive({path})),
                           "--skip-names casty.copies/accounts"));
        options.skip_names = {"casty.copies/accounts"};
      }
      (void)target.node().import_archive({path}, options).get();

      CHECK(target.read() == books{{"7", {5}}});
    });
  }
}

TEST_CASE("archive/archive_reader: a file that has only copies is refused") {
  const support::folder files;
  write_mixed_file(files.file("copies"), false, false);

  CHECK_THROWS_WITH(casty::archive::archive_reader(files.file("copies")),
                    doctest::Contains("one node's copies"));
}

}  // namespace archive_reader_test
