#include "cluster/services/storage_place.hpp"

#include <cerrno>
#include <climits>
#include <filesystem>
#include <mutex>
#include <string>
#include <system_error>

#include <doctest/doctest.h>

#include "casty/cluster/system.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "runtime/services/log_sink.hpp"
#include "support/folder.hpp"

namespace storage_place_test {

namespace fs = std::filesystem;
using doctest::Contains;

// The working directory of a test.
struct project {
  project() { fs::current_path(files.file("")); }
  ~project() {
    std::error_code ignored;
    fs::current_path(former, ignored);
  }

  // Returns the log of the node, and then its error.
  [[nodiscard]] std::string start(const std::string& storage) const {
    files.put(files.file("casty.toml"),
              "[cluster]\nport = 0\ndata_dir = 'state'\nstorage = '" + storage + "'");
    std::mutex mutex;
    std::string text;
    casty::cluster_options options = casty::cluster_options_of(casty::load_config());
    options.workers = 1;
    options.log = casty::log_level::info;
    options.log_to = [&](const casty::log_line& line) {
      const std::lock_guard lock(mutex);
      text.append(line.text).append(casty::detail::text_of(line.fields));
    };
    try {
      (void)casty::clustered_actor_system(options).storage();
    } catch (const casty::error& refused) {
      text += refused.what();
    }
    fs::remove("state/cluster.db");  // it has the port of this start
    return text;
  }

  fs::path former = fs::current_path();
  support::folder files;
};

TEST_CASE_FIXTURE(project, "cluster/services/storage_place: a subfolder gets no second file") {
  CHECK(start("sqlite:e.db").c_str() == Contains(fs::absolute("e.db").c_str()));
  fs::create_directory("build");
  fs::current_path("build");

  CHECK(start("sqlite:e.db").c_str() == Contains("exists beside the configuration"));
  CHECK_FALSE(fs::exists("e.db"));

  CHECK(start("sqlite:other.db").c_str() == Contains("has opened its storage"));
  fs::rename("other.db", "e.db");
  CHECK(start("sqlite:e.db").c_str() == Contains("has opened its storage"));
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_place: paths outlast a change of directory") {
  casty::cluster_options options{.port = 0, .workers = 1, .log = casty::log_level::off};
  options.data_dir = "state";
  options.storage = "sqlite:e.db";
  casty::clustered_actor_system node(options);
  fs::create_directory("work");
  fs::current_path("work");

  (void)node.storage();

  CHECK(fs::is_empty("."));
  CHECK(fs::exists("../e.db"));
  CHECK(fs::exists("../state/storage.txt"));
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_place: a misread path is not created") {
  for (const std::string path : {" e.db", "e.db ", "e.db?mode=rwc", "file:e.db"}) {
    CHECK(start("sqlite:" + path).c_str() == Contains("would create the empty file"));
    CHECK_FALSE((fs::exists(path) || fs::exists("e.db")));

    files.put(path, "");
    fs::remove("state/storage.txt");
    CHECK(start("sqlite:" + path).c_str() == Contains("has opened its storage"));
  }
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_place: a missing folder is named") {
  const std::string folder = fs::absolute("data");

  CHECK(start("sqlite:data/e.db").c_str() ==
        Contains(("unavailable: the folder '" + folder + "' of storage does not exist").c_str()));

  fs::create_directory("data");
  CHECK(start("sqlite:data/e.db").c_str() == Contains("has opened its storage"));
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_place: data_dir reveals another storage") {
  const Contains opened("has opened its storage");
  for (const char* const same : {"sqlite:a.db", "sqlite:a.db", "sqlite:./a.db"}) {
    CHECK(start(same).c_str() == opened);
  }
  fs::rename("a.db", "moved.db");
  CHECK(start("sqlite:moved.db").c_str() == opened);

  CHECK(start("sqlite:b.db").c_str() == Contains("storage has changed"));
  CHECK(start("memory").c_str() == Contains("storage has changed"));
  fs::remove("moved.db");
  CHECK(start("sqlite:moved.db").c_str() == Contains("is gone; restore it"));
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_opening: a file is known by its identity") {
  const Contains opened("has opened its storage");
  REQUIRE(start("sqlite:other.db").c_str() == opened);
  fs::remove("state/storage.txt");
  REQUIRE(start("sqlite:a.db").c_str() == opened);
  fs::copy_file("a.db", "backup.db");

  CHECK(start("sqlite:backup.db").c_str() == opened);
  fs::remove("backup.db");
  CHECK(start("sqlite:other.db").c_str() == Contains("storage has changed"));
  CHECK(start("sqlite:a.db").c_str() == opened);

  fs::rename("other.db", "a.db");
  CHECK(start("sqlite:a.db").c_str() == Contains("has another journal"));
  files.put("a.db", "");
  CHECK(start("sqlite:a.db").c_str() == Contains("is empty; restore it"));

  fs::remove("a.db");
  (void)casty::sqlite_journal("plain.db");  // it has no identity, like a file of 0.7
  CHECK(start("sqlite:plain.db").c_str() == Contains("storage has changed"));
}

TEST_CASE_FIXTURE(project,
                  "cluster/services/storage_opening: a file does not move without its log") {
  REQUIRE(start("sqlite:a.db").c_str() == Contains("has opened its storage"));
  files.put("a.db-wal", "");  // as after a crash

  fs::rename("a.db", "b.db");
  CHECK(start("sqlite:b.db").c_str() == Contains("moved without its write-ahead log"));

  fs::rename("a.db-wal", "b.db-wal");
  CHECK(start("sqlite:b.db").c_str() == Contains("has opened its storage"));
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_opening: a log lies at the end of a link") {
  REQUIRE(start("sqlite:a.db").c_str() == Contains("has opened its storage"));
  fs::create_symlink("a.db", "old.db");
  REQUIRE(start("sqlite:old.db").c_str() == Contains("has opened its storage"));
  files.put("a.db-wal", "");  // as after a crash

  fs::rename("a.db", "b.db");
  fs::create_symlink("b.db", "new.db");
  const std::string refusal = start("sqlite:new.db");
  CHECK(refusal.c_str() == Contains("/a.db-wal' to '"));
  CHECK(refusal.c_str() == Contains("/b.db-wal'"));

  fs::rename("a.db-wal", "b.db-wal");
  CHECK(start("sqlite:new.db").c_str() == Contains("has opened its storage"));
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_opening: an empty log does not hide a log") {
  REQUIRE(start("sqlite:a.db").c_str() == Contains("has opened its storage"));
  files.put("a.db-wal", "the newest events");

  fs::rename("a.db", "b.db");
  files.put("b.db-wal", "");  // as after `sqlite3 -readonly`

  CHECK(start("sqlite:b.db").c_str() == Contains("moved without its write-ahead log"));
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_opening: a link does not hide a log") {
  REQUIRE(start("sqlite:a.db").c_str() == Contains("has opened its storage"));
  files.put("a.db-wal", "");  // as after a crash

  fs::rename("a.db", "b.db");
  fs::create_symlink("b.db", "a.db");

  CHECK(start("sqlite:a.db").c_str() == Contains("moved without its write-ahead log"));
}

TEST_CASE_FIXTURE(project, "cluster/services/storage_opening: the record of 0.7 still counts") {
  const Contains opened("has opened its storage");
  REQUIRE(start("sqlite:a.db").c_str() == opened);
  CHECK(files.text_of("state/storage.txt").starts_with('\n'));  // so 0.7 compares nothing
  fs::copy_file("a.db", "b.db");
  files.put("state/storage.txt", "sqlite:" + fs::absolute("a.db").string() + '\n');

  CHECK(start("sqlite:b.db").c_str() == Contains("storage has changed"));
  CHECK(start("sqlite:a.db").c_str() == opened);
}

// Root has the right to each folder, so a link to itself makes a lookup fail.
TEST_CASE_FIXTURE(project,
                  "cluster/services/storage_place: a failed lookup is not a missing file") {
  const Contains failed(std::generic_category().message(ELOOP).c_str());
  fs::create_directory("volume");
  REQUIRE(start("sqlite:volume/a.db").c_str() == Contains("has opened its storage"));

  SUBCASE("of the record") {
    fs::remove("state/storage.txt");
    fs::create_symlink("storage.txt", "state/storage.txt");
  }
  SUBCASE("of the former file") {
    fs::rename("volume/a.db", "b.db");
    fs::remove("volume");
    fs::create_symlink("volume", "volume");
  }

  CHECK(start("sqlite:b.db").c_str() == failed);
}

TEST_CASE_FIXTURE(project, "config/load: a failed lookup is not a missing casty.toml") {
  const std::string name(200, 'x');
  while (fs::current_path().string().size() + 2 * name.size() < PATH_MAX) {
    fs::create_directory(name);
    fs::current_path(name);
  }
  // The path of the folder just fits, so only that of the file is too long.
  while (fs::current_path().string().size() < PATH_MAX - 8) {
    fs::create_directory("y");
    fs::current_path("y");
  }

  CHECK_THROWS_WITH((void)casty::load_config(), Contains("cannot be looked up"));
}

}  // namespace storage_place_test
