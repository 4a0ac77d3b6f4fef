#include "casty/config/load.hpp"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <unistd.h>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "config/schema.hpp"
#include "support/folder.hpp"
#include "support/source_path.hpp"

namespace {

using casty::config_error;
using casty::configuration;
using casty::load_config;
using casty::parse_config;
using support::folder;

// Returns the path of a file in the repository.
std::string source_file(std::string_view path) { return support::source_path(std::string(path)); }

std::string named(const std::string& file, std::string_view problem) {
  return (file + ": ").append(problem);
}

TEST_CASE("config/load: all values of an example file are read") {
  const configuration made = load_config(source_file("tests/config/data/seed.toml"));
  CHECK(made.system.name == "my-app");
  CHECK(made.defaults.mailbox == casty::mailbox_settings{1000, casty::overflow::drop_new});
  CHECK(made.defaults.supervision ==
        casty::supervision_settings{casty::directive::restart, 3, 60.0});
  CHECK(made.cluster.host == "0.0.0.0");
  CHECK(made.cluster.port == 25520);
  CHECK(made.cluster.seed_nodes == std::vector<std::string>{"node1:25520", "node2:25520"});
  CHECK(made.cluster.roles == std::vector<std::string>{"worker"});
  CHECK(made.cluster.gossip.interval_seconds == 2);
  CHECK(made.cluster.heartbeat.interval_seconds == 0.25);
  CHECK(made.cluster.failure_detector == casty::failure_detector_settings{9, 100, 50, 0, 1000});
  REQUIRE(made.actors.size() == 3);
  CHECK(made.actors[0].name == "orders");
  CHECK(made.actors[0].settings.dispatcher == casty::dispatcher::blocking);
  CHECK(made.actors[1].name == "my-worker");
  CHECK(made.actors[1].settings.mailbox ==
        casty::mailbox_settings{5000, casty::overflow::backpressure});
  CHECK(made.actors[1].settings.supervision.strategy == casty::directive::stop);
  CHECK(made.actors[2].name == "child-\\d+");
  CHECK(made.actors[2].settings.mailbox ==
        casty::mailbox_settings{100, casty::overflow::drop_oldest});
}

TEST_CASE("config/load: the keys of the Python library set their counterparts") {
  const configuration python = parse_config(R"(
    actors.a.mailbox = { capacity = 1, strategy = "drop_oldest" }
    defaults.replication.ack_timeout = 7.0
    cluster = { gossip.interval = 4.0, heartbeat.interval = 0.25 }
  )");

  CHECK(python == parse_config(R"(
    actors.a.mailbox = { capacity = 1, overflow = "drop_oldest" }
    defaults.replication.ack_timeout_seconds = 7.0
    cluster.gossip.interval_seconds = 4.0
    cluster.heartbeat.interval_seconds = 0.25
  )"));
  CHECK(python.warnings.empty());
}

TEST_CASE("config/load: backpressure under the Python key selects the policy that throws") {
  const configuration python =
      parse_config("defaults.mailbox = { capacity = 1, strategy = 'backpressure' }");

  CHECK(python.defaults.mailbox.overflow == casty::overflow::throw_error);
  CHECK(python == parse_config("defaults.mailbox = { capacity = 1, overflow = 'throw_error' }"));
}

TEST_CASE("config/load: a system logs the Python key that has no effect") {
  const configuration python = parse_config(
      "[cluster.heartbeat]\n"
      "availability_check_interval = 2.0\n");
  std::string logged;

  {
    const casty::actor_system system(
        {.workers = 1,
         .log = casty::log_level::warning,
         .log_to =
             [&](const casty::log_line& line) { logged += line.fields.begin()->value.text(); },
         .config = python});
  }

  REQUIRE(python.warnings.size() == 1);
  CHECK(python.warnings[0].find("1: 'availability_check_interval' in [cluster.heartbeat] has no "
                             "effect") != std::string::npos);
  CHECK(logged.find(python.warnings[0]) != std::string::npos);
  CHECK(parse_config(casty::to_toml(python)) == python);
}

TEST_CASE("config/load: an empty file gives the defaults") {
  CHECK(parse_config("") == configuration{});
  CHECK(parse_config("# nothing\n\n") == configuration{});
}

// Collects the dotted names of all keys from the code that reads files. In a file, keys without a
// default follow a '#'.
struct key_names {
  std::string path;
  std::set<std::string>& names;

  void value(std::string_view key, const auto&, const casty::detail::limits&) {
    names.insert(path + std::string(key));
  }
  void section(std::string_view key, const auto& settings) {
    key_names inner{path + std::string(key) + ".", names};
    casty::detail::visit_keys(inner, settings);
  }
};

std::set<std::string> keys_in(const std::string& file) {
  std::set<std::string> names;
  std::string section;
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    if (line.size() > 1 && line[0] == '#' && line[1] != ' ') {
      line.erase(0, 1);
    }
    if (line.starts_with('[')) {
      section = line.substr(1, line.find(']') - 1);
    } else if (const auto equals = line.find(" = "); line.front() != '#' && equals < line.size()) {
      names.insert(section + "." + line.substr(0, equals));
    }
  }
  return names;
}

TEST_CASE("config/load: the reference has every key, each with its default") {
  const std::string file = source_file("docs/reference.toml");
  const configuration plain;
  std::set<std::string> known;
  key_names names{"", known};
  casty::detail::visit_keys(names, plain);
  CHECK(keys_in(file) == known);

  const configuration made = load_config(file);
  CHECK(made.system == plain.system);
  CHECK(made.log == plain.log);
  CHECK(made.cluster == plain.cluster);
  CHECK(made.actors.empty());
  // These defaults differ between hosted types, `behaviors::sharded` and distributed data.
  CHECK_FALSE(made.defaults.replication.replicas.has_value());
  CHECK_FALSE(made.defaults.sharding.num_shards.has_value());
  CHECK(made.defaults.dispatcher == casty::dispatcher::shared);
  CHECK(casty::mailbox_of(made.defaults) == casty::mailbox{.overflow = casty::overflow::drop_new});
  const auto strategy = casty::strategy_of(made.defaults);
  REQUIRE(strategy);
  const casty::one_for_one_strategy usual;
  CHECK(strategy->max_restarts == usual.max_restarts);
  CHECK(strategy->within == usual.within);
  CHECK(strategy->backoff.min == usual.backoff.min);
  CHECK(strategy->backoff.max == usual.backoff.max);
  CHECK(strategy->backoff.jitter == usual.backoff.jitter);
  CHECK(strategy->backoff.reset_after == usual.backoff.reset_after);
}

TEST_CASE("config/load: the fast profile changes the defaults of times, not the file's values") {
  const configuration fast = parse_config("[cluster]\nprofile = 'fast'\n");
  CHECK(fast.cluster == casty::cluster_defaults(casty::cluster_profile::fast));
  CHECK(fast.cluster.heartbeat.interval_seconds == 0.1);
  CHECK(fast.cluster.failure_detector == casty::failure_detector_settings{8, 200, 20, 400, 100});

  const configuration changed =
      parse_config("[cluster.heartbeat]\ninterval_seconds = 0.2\n[cluster]\nprofile = 'fast'\n");
  CHECK(changed.cluster.heartbeat.interval_seconds == 0.2);
  CHECK(changed.cluster.failure_detector == fast.cluster.failure_detector);
}

// Replaces the value of each key by the one that the comment above it names for the profile.
std::string with_fast_values(const std::string& reference) {
  std::string text;
  std::string fast;
  std::istringstream lines(reference);
  for (std::string line; std::getline(lines, line);) {
    if (const auto at = line.find("fast: "); line.starts_with('#') && at < line.size()) {
      fast = line.substr(at + 6);
    } else if (!fast.empty()) {
      line = line.substr(0, line.find('=') + 2) + std::exchange(fast, "");
    }
    text += line + "\n";
  }
  return text;
}

TEST_CASE("config/load: the reference has the defaults of the fast profile") {
  const folder directory;
  const configuration made =
      parse_config(with_fast_values(directory.text_of(source_file("docs/reference.toml"))));
  casty::cluster_settings fast = casty::cluster_defaults(casty::cluster_profile::fast);
  fast.profile = casty::cluster_profile::standard;
  CHECK(made.cluster == fast);
}

TEST_CASE("config/load: an unreadable path is an error with its name") {
  const folder directory;
  const std::string none = directory.file("none.toml");
  CHECK_THROWS_WITH_AS((void)load_config(none),
                       named(none, "cannot be read: No such file or directory").c_str(),
                       config_error);
  const std::string folder = directory.file("");
  CHECK_THROWS_WITH_AS((void)load_config(folder),
                       named(folder, "cannot be read: Is a directory").c_str(), config_error);
}

TEST_CASE("config/load: a file over 1 MiB is refused, with its size and the limit") {
  const folder directory;
  const std::string file = directory.file("casty.toml");
  directory.put(directory.file("casty.toml"),
                "# " + std::string(casty::config_bytes_max - 3, 'x') + "\n");
  CHECK(load_config(file) == configuration{});
  directory.put(directory.file("casty.toml"),
                "# " + std::string(casty::config_bytes_max - 2, 'x') + "\n");
  CHECK_THROWS_WITH_AS((void)load_config(file),
                       named(file, "is 1048577 bytes large; the limit is 1048576").c_str(),
                       config_error);
}

// Restores the working directory at its end.
struct working_directory {
  explicit working_directory(const std::string& path)
      : original_path(std::filesystem::current_path()) {
    std::filesystem::current_path(path);
  }
  ~working_directory() { std::filesystem::current_path(original_path); }
  std::filesystem::path original_path;
};

TEST_CASE("config/load: without a path, the nearest file above the working directory is used") {
  const folder directory;
  std::filesystem::create_directories(directory.file("a/b/c"));
  directory.put(directory.file("casty.toml"), "system.name = 'outer'\n");
  directory.put(directory.file("a/casty.toml"), "system.name = 'inner'\n");
  {
    const working_directory at(directory.file("a/b/c"));
    CHECK(load_config().system.name == "inner");
  }
  {
    const working_directory at(directory.file("a"));
    CHECK(load_config().system.name == "inner");
  }
  std::filesystem::remove(directory.file("a/casty.toml"));
  const working_directory at(directory.file("a/b/c"));
  CHECK(load_config().system.name == "outer");
  std::filesystem::remove(directory.file("casty.toml"));
  CHECK(load_config() == configuration{});
}

TEST_CASE("config/load: the search refuses a file or a link of another user") {
  const folder directory;
  const std::string found = directory.file("casty.toml");
  directory.put(directory.file("own.toml"), "system.name = 'found'\n");
  SUBCASE("a file") { std::filesystem::copy_file(directory.file("own.toml"), found); }
  SUBCASE("a link") { std::filesystem::create_symlink(directory.file("own.toml"), found); }
  const working_directory at(directory.file(""));
  CHECK(load_config().system.name == "found");

  if (::lchown(found.c_str(), 65534, 65534) == 0 && ::geteuid() == 0) {  // only root may do that
    CHECK_THROWS_WITH_AS((void)load_config(), doctest::Contains("pass its path"), config_error);
    CHECK(load_config(found).system.name == "found");
  }
}

TEST_CASE("config/load: the search refuses a link to a missing file") {
  const folder directory;
  std::filesystem::create_symlink(directory.file("volume/casty.toml"),
                                  directory.file("casty.toml"));
  const working_directory at(directory.file(""));

  CHECK_THROWS_WITH_AS((void)load_config(), doctest::Contains("link to a missing file"),
                       config_error);
}

TEST_CASE("config/load: an error in a discovered file names the file") {
  const folder directory;
  directory.put(directory.file("casty.toml"), "[system]\nnam = 'x'\n");
  const working_directory at(directory.file(""));
  try {
    (void)load_config();
    FAIL("it loads");
  } catch (const config_error& wrong) {
    CHECK(std::filesystem::equivalent(wrong.file(), directory.file("casty.toml")));
    CHECK(wrong.line() == 2);
    CHECK(wrong.column() == 1);
  }
}

std::string changed(std::string text, casty::testkit::seeded_random& random) {
  const std::string original = text;
  for (int change = 0; change < 3 && !text.empty(); ++change) {
    const std::size_t at = random.next() % text.size();
    const std::size_t length = 1 + random.next() % 16;
    switch (random.next() % 4) {
      case 0:
        text[at] = static_cast<char>(random.next());
        break;
      case 1:
        text.erase(at, length);
        break;
      case 2:
        text.insert(at, original.substr(random.next() % original.size(), length));
        break;
      default:
        text.resize(at);
        break;
    }
  }
  return text;
}

TEST_CASE("config/load: a randomly changed file loads, or gives an error with its place") {
  const folder directory;
  const std::string seed = directory.text_of(source_file("tests/config/data/seed.toml"));
  int loaded = 0;
  for (std::uint64_t number = 1; number <= 3000; ++number) {
    casty::testkit::seeded_random random(number);
    const std::string text = changed(seed, random);
    CAPTURE(number);
    try {
      const configuration made = parse_config(text);
      ++loaded;
      REQUIRE(parse_config(casty::to_toml(made)) == made);
    } catch (const config_error& wrong) {
      REQUIRE(wrong.line() >= 1);
      REQUIRE(wrong.column() >= 1);
    }
  }
  CHECK(loaded > 30);
  CHECK(loaded < 2970);
}

}  // namespace
