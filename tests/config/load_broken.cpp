// Broken files: each gives one error, with its place and the remedy.
#include "casty/config/load.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace {

struct Broken {
  std::string_view text;
  std::uint32_t line;
  std::uint32_t column;
  std::string_view problem;
};

constexpr Broken broken[] = {
    {"sytem.name = \"x\"\n", 1, 1, "unknown key 'sytem'; the nearest is 'system'"},
    {"[gossip]\n", 1, 2,
     "unknown key 'gossip'; remove it, or use a known key: system, log, defaults, cluster, "
     "observe, actors"},
    {"[system]\nnam = \"x\"\n", 2, 1, "unknown key 'nam' in [system]; the nearest is 'name'"},
    {"[log]\nlevels = \"info\"\n", 2, 1, "unknown key 'levels' in [log]; the nearest is 'level'"},
    {"[defaults]\nmailboxes = {}\n", 2, 1,
     "unknown key 'mailboxes' in [defaults]; the nearest is 'mailbox'"},
    {"[defaults.mailbox]\ncapacty = 1\n", 2, 1,
     "unknown key 'capacty' in [defaults.mailbox]; the nearest is 'capacity'"},
    {"[defaults.supervision]\nmax_restart = 1\n", 2, 1,
     "unknown key 'max_restart' in [defaults.supervision]; the nearest is 'max_restarts'"},
    {"[cluster]\nsecret = 'a'\nsecret_file = 'b'\n", 3, 15,
     "'secret' and 'secret_file' are both set; remove one of them"},
    {"[cluster]\nprevious_secret = 'a'\nprevious_secret_file = 'b'\n", 3, 24,
     "'previous_secret' and 'previous_secret_file' are both set; remove one of them"},
    {"[cluster]\nclient_secret = 'a'\nclient_secret_file = 'b'\n", 3, 22,
     "'client_secret' and 'client_secret_file' are both set; remove one of them"},
    {"[cluster]\nprevious_client_secret = 'a'\nprevious_client_secret_file = 'b'\n", 3, 31,
     "'previous_client_secret' and 'previous_client_secret_file' are both set; remove one of them"},
    {"[cluster]\nseeds = []\n", 2, 1,
     "unknown key 'seeds' in [cluster]; remove it, or use a known key: host, port, advertise, "
     "secret, previous_secret, client_secret, previous_client_secret, secret_file, "
     "previous_secret_file, client_secret_file, previous_client_secret_file, clients_max, "
     "clients_may_erase, "
     "insecure, unreachable_timeout_seconds, address_map, seed_nodes, "
     "roles, version, "
     "required_quorum, start_timeout_seconds, "
     "awaits_import, "
     "data_dir, storage, zone, profile, log, tls, gossip, "
     "heartbeat, failure_detector"},
    {"[cluster]\nunreachable_seconds = 3\n", 2, 1,
     "unknown key 'unreachable_seconds' in [cluster]; the nearest is "
     "'unreachable_timeout_seconds'"},
    {"[cluster.gossip]\ninterva1 = 1\n", 2, 1,
     "unknown key 'interva1' in [cluster.gossip]; the nearest is 'interval_seconds'"},
    {"[cluster.heartbeat]\n\n  pause = 1\n", 3, 3,
     "unknown key 'pause' in [cluster.heartbeat]; remove it, or use a known key: interval_seconds"},
    {"[cluster.failure_detector]\ntreshold = 8\n", 2, 1,
     "unknown key 'treshold' in [cluster.failure_detector]; the nearest is 'threshold'"},
    {"[actors.orders]\nmailbx = {}\n", 2, 1,
     "unknown key 'mailbx' in [actors.orders]; the nearest is 'mailbox'"},
    {"[system]\nname = 7\n", 2, 8, "'name' in [system] is an integer; it must be a string"},
    {"system = \"my-app\"\n", 1, 10, "'system' is a string; it must be a table"},
    {"[system]\nworkers = \"2\"\n", 2, 11,
     "'workers' in [system] is a string; it must be an integer"},
    {"[system]\nworkers = 2.0\n", 2, 11,
     "'workers' in [system] is a number; it must be an integer"},
    {"[system]\nshutdown_deadline_seconds = true\n", 2, 29,
     "'shutdown_deadline_seconds' in [system] is a boolean; it must be a number"},
    {"[system]\nshutdown_deadline_seconds = 1979-05-27\n", 2, 29,
     "'shutdown_deadline_seconds' in [system] is a date or time; it must be a number"},
    {"[defaults]\nmailbox = 100\n", 2, 11,
     "'mailbox' in [defaults] is an integer; it must be a table"},
    {"[[defaults.mailbox]]\ncapacity = 1\n", 1, 1,
     "'mailbox' in [defaults] is an array; it must be a table"},
    {"[cluster]\nseed_nodes = \"node1:25520\"\n", 2, 14,
     "'seed_nodes' in [cluster] is a string; it must be an array of strings"},
    {"[cluster]\nroles = [\"a\", 7]\n", 2, 15,
     "a value in 'roles' in [cluster] is an integer; it must be a string"},
    {"[actors]\norders = 5\n", 2, 10, "'orders' in [actors] is an integer; it must be a table"},
    {"actors = 5\n", 1, 10, "'actors' is an integer; it must be a table"},
    {"[defaults.mailbox]\ncapacity = -1\n", 2, 12,
     "'capacity' in [defaults.mailbox] must be from 0 to 4294967294 (is -1)"},
    {"[defaults.mailbox]\ncapacity = 4294967295\n", 2, 12,
     "'capacity' in [defaults.mailbox] must be from 0 to 4294967294 (is 4294967295)"},
    {"[system]\nworkers = 1025\n", 2, 11, "'workers' in [system] must be from 0 to 1024 (is 1025)"},
    {"[system]\nname = \"\"\n", 2, 8, "'name' in [system] is empty"},
    {"[system]\nname = \"my app\"\n", 2, 8,
     "'name' in [system] must be at most 127 letters, digits, '-', '_', '.'"},
    {"[defaults.supervision]\nwithin_seconds = 0\n", 2, 18,
     "'within_seconds' in [defaults.supervision] must be from 1e-06 to 1000000000 (is 0)"},
    {"[defaults.supervision]\nwithin_seconds = nan\n", 2, 18,
     "'within_seconds' in [defaults.supervision] must be from 1e-06 to 1000000000 (is nan)"},
    {"[system]\ndrain_timeout_seconds = 10_000_000_000_000_000\n", 2, 25,
     "'drain_timeout_seconds' in [system] must be from 0 to 1000000000 (is 1e+16)"},
    {"[system]\ndrain_timeout_seconds = -10_000_000_000_000_000\n", 2, 25,
     "'drain_timeout_seconds' in [system] must be from 0 to 1000000000 (is -1e+16)"},
    {"[defaults.supervision]\nbackoff_jitter = 1.5\n", 2, 18,
     "'backoff_jitter' in [defaults.supervision] must be from 0 to 1 (is 1.5)"},
    {"[cluster]\nadvertise = \"here\"\n", 2, 13,
     "'here' is not a valid address; 'advertise' needs \"host:port\""},
    {"[cluster]\naddress_map = \"a:1\"\n", 2, 15,
     "'address_map' in [cluster] is a string; it must be a table of strings"},
    {"[cluster.address_map]\n\"a:1\" = 1\n", 2, 9,
     "a value in 'address_map' in [cluster] is an integer; it must be a string"},
    {"[cluster.address_map]\n\"a\" = \"b:1\"\n", 2, 1,
     "'a' is not a valid address; 'address_map' needs \"host:port\""},
    {"[cluster.address_map]\n\"a:1\" = \"b\"\n", 2, 9,
     "'b' is not a valid address; 'address_map' needs \"host:port\""},
    {"[cluster]\ninsecure = 1\n", 2, 12,
     "'insecure' in [cluster] is an integer; it must be true or false"},
    {"[cluster]\n[cluster.tls]\nca = \"a\"\nkey = \"b\"\n", 2, 1,
     "[cluster.tls] needs 'ca', 'certificate' and 'key' together"},
    {"[cluster]\nprofile = \"slow\"\n", 2, 11,
     "'slow' is not a valid profile in [cluster]; it must be one of default, fast"},
    {"[cluster]\nstart_timeout_seconds = 0\n", 2, 25,
     "'start_timeout_seconds' in [cluster] must be from 1e-06 to 1000000000 (is 0)"},
    {"[cluster]\ndata_dir = \"\"\n", 2, 12, "'data_dir' in [cluster] is empty"},
    {"[cluster.failure_detector]\nfirst_heartbeat_estimate_seconds = 1\n", 2, 1,
     "unknown key 'first_heartbeat_estimate_seconds' in [cluster.failure_detector]; the nearest is "
     "'first_heartbeat_estimate_ms'"},
    {"[cluster]\nport = 65536\n", 2, 8, "'port' in [cluster] must be from 0 to 65535 (is 65536)"},
    {"[cluster]\nseed_nodes = [\"node1\"]\n", 2, 15,
     "'node1' is not a valid address; 'seed_nodes' needs \"host:port\""},
    {"[cluster]\nseed_nodes = [\"node1:0\"]\n", 2, 15,
     "'node1:0' is not a valid address; 'seed_nodes' needs \"host:port\""},
    {"[defaults.mailbox]\noverflow = \"drop\"\n", 2, 12,
     "'drop' is not a valid overflow in [defaults.mailbox]; it must be one of drop_new, "
     "drop_oldest, "
     "backpressure, throw_error"},
    {"[defaults.supervision]\nstrategy = \"explode\"\n", 2, 12,
     "'explode' is not a valid strategy in [defaults.supervision]; it must be one of restart, "
     "stop, "
     "escalate, resume"},
    {"[log]\nlevel = \"loud\"\n", 2, 9,
     "'loud' is not a valid level in [log]; it must be one of trace, debug, info, warning, error, "
     "off"},
    {"[defaults]\ndispatcher = \"own\"\n", 2, 14,
     "'own' is not a valid dispatcher in [defaults]; it must be one of shared, blocking"},
    {"[actors.\"sensor-(\"]\n", 1, 9, "'sensor-(' is not a valid regular expression"},
    {"[actors.\"a{2,1}\"]\n", 1, 9, "'a{2,1}' is not a valid regular expression"},
    {"[actors.\"\"]\n", 1, 9, "a name in [actors] is empty"},
    {"[actors.\"a\\tb\"]\n", 1, 9, "a name in [actors] contains a control character"},
    {"[actors._guard]\n", 1, 9,
     "'_guard' never applies: names that begin with '_' belong to casty"},
    {"[actors.orders]\nmailbox = { overflow = \"drop_oldest\" }\n", 1, 1,
     "'overflow' of a mailbox needs a 'capacity': set one in [actors.orders.mailbox], or in "
     "[defaults.mailbox]"},
    {"[defaults.supervision]\nbackoff_min_seconds = 31\n", 1, 1,
     "'backoff_min_seconds' is more than 'backoff_max_seconds'"},
};

// An error uses the name that the file has.
constexpr Broken python_keys[] = {
    {"[defaults.mailbox]\nstrategy = \"drop\"\n", 2, 12,
     "'drop' is not a valid strategy in [defaults.mailbox]; it must be one of drop_new, "
     "drop_oldest, backpressure, throw_error"},
    {"[cluster.gossip]\ninterval = 1\ninterval_seconds = 2\n", 2, 12,
     "'interval' in [cluster.gossip] is another name of 'interval_seconds', which is set, too; "
     "remove one of them"},
    {"[cluster.gossip]\navailability_check_interval = 2.0\n", 2, 1,
     "unknown key 'availability_check_interval' in [cluster.gossip]; remove it, or use a known "
     "key: interval_seconds, fanout"},
};

constexpr Broken stray_letters[] = {
    {"[cluster]\nseed_nodes = ['a:1, b:2']\n", 2, 15,
     "'a:1, b:2' is not a valid address: it has several addresses, or a stray separator; "
     "'seed_nodes' needs \"host:port\", in a string of its own for each node"},
    {"[cluster]\nseed_nodes = [' a:1']\n", 2, 15,
     "' a:1' is not a valid address: it contains a space or a control character; 'seed_nodes' "
     "needs "
     "\"host:port\", in a string of its own for each node"},
    {"[cluster]\nadvertise = 'a:1;b:2'\n", 2, 13,
     "'a:1;b:2' is not a valid address: it has several addresses, or a stray separator; "
     "'advertise' needs \"host:port\""},
    {"[cluster]\nhost = 'a '\n", 2, 8,
     "'a ' is not a valid host: it contains a space or a control character"},
    {"[cluster]\nhost = 'a\u00A0'\n", 2, 8,
     "'a\u00A0' is not a valid host: it contains a space or a control character"},
};

std::string error_in(const std::string& text) {
  try {
    (void)casty::parse_config(text);
  } catch (const casty::config_error& error) {
    return error.what();
  }
  return {};
}

std::string repeated(std::string_view text, int count) {
  std::string whole;
  for (int each = 0; each < count; ++each) {
    whole += text;
  }
  return whole;
}

void check_errors(std::span<const Broken> files) {
  for (const Broken& each : files) {
    CAPTURE(each.text);
    const std::string expected = "app.toml:" + std::to_string(each.line) + ":" +
                                 std::to_string(each.column) + ": " + std::string(each.problem);
    std::string actual = "no error";
    try {
      (void)casty::parse_config(each.text, "app.toml");
    } catch (const casty::config_error& error) {
      actual = error.what();
      CHECK(error.file() == "app.toml");
      CHECK(error.line() == each.line);
      CHECK(error.column() == each.column);
    }
    CHECK(actual == expected);
  }
}

TEST_CASE("config/load_broken: an error has the place of the mistake and its remedy") {
  check_errors(broken);
}

TEST_CASE("config/load_broken: a key of the Python library is checked like its counterpart") {
  check_errors(python_keys);
}

TEST_CASE("config/load_broken: the error for a key without a near one says to remove it") {
  CHECK(error_in("[cluster]\nlevel_max = 9\n")
            .starts_with("casty.toml:2:1: unknown key 'level_max' in [cluster]; remove it, or"));
}

TEST_CASE("config/load_broken: the error for an unknown key escapes its control characters") {
  CHECK(error_in(R"("a\nb\t" = 1)").starts_with(R"(casty.toml:1:1: unknown key 'a\u000Ab\u0009')"));
}

TEST_CASE("config/load_broken: the error for an inline table of several lines names the rule") {
  CHECK(error_in("[defaults]\nmailbox = {\n  capacity = 1\n}\n")
            .ends_with("in TOML 1.0, an inline table has one line, and no comma at its end"));
}

TEST_CASE("config/load_broken: an address with a space or a comma is refused, with the cause") {
  check_errors(stray_letters);
}

TEST_CASE("config/load_broken: deep nesting is refused before the parser sees it") {
  const std::string too_deep =
      ": a key has more than 16 parts, or a value more than 16 open brackets";
  const std::string key = "a" + repeated(".a", 50'000);

  CHECK(error_in("# \"\n" + key + " = 1") == "casty.toml:2:32" + too_deep);
  CHECK(error_in("[" + key + "]") == "casty.toml:1:33" + too_deep);
  CHECK(error_in("x = " + repeated("{a.a=", 50'000)).ends_with(too_deep));
  CHECK(error_in("x = " + repeated("[\n", 50'000)).ends_with(too_deep));
  CHECK(error_in(repeated("'a' . ", 50'000) + "a = 1").ends_with(too_deep));
  for (const char* const text : {R"("\\")", R"('\')", R"("")", R"("""a"""")", "'''\n\"''''''"}) {
    CAPTURE(text);
    CHECK(error_in("x = " + std::string(text) + "\n" + key + " = 1").ends_with(too_deep));
  }
  const std::string noise = repeated(".[{", 100);
  CHECK(error_in("# " + noise + "\n[cluster]\nsecret = \"\\\"" + noise + "\"\nzone = '''\n'" +
                 noise + "'''") == "");
}

TEST_CASE("config/load_broken: a regular expression beyond a limit is refused, with the limit") {
  const auto error_with = [](const std::string& name) {
    return error_in("[actors.'" + name + "']");
  };
  std::string many;
  for (int each = 0; each <= 1000; ++each) {
    many += "[actors.'" + std::to_string(each) + ".']\n";
  }

  CHECK(error_with(repeated("(", 20'000) + repeated(")", 20'000))
            .ends_with("...' has 40000 bytes; the limit is 4096"));
  CHECK(error_with(repeated("(", 65) + repeated(")", 65)).ends_with("groups; the limit is 64"));
  CHECK(error_with("((a?){100}){100}").ends_with("are written out; use * or +"));
  CHECK(error_with("a{99999999999999999999}").ends_with("are written out; use * or +"));
  CHECK(error_with(repeated("(", 64) + repeated("[(]\\(", 100) + repeated(")", 64)) == "");
  CHECK(error_in(many) == "casty.toml:1001:9: [actors] has more than 1000 regular expressions");
}

// Errors of toml++, in its words.
TEST_CASE("config/load_broken: invalid TOML is refused, with its place") {
  struct Malformed {
    std::string_view text;
    std::uint32_t line;
    std::string_view says;
  };
  constexpr Malformed malformed[] = {
      {"[system]\nname = \"a\"\n[system]\n", 3, "redefine"},
      {"[system]\nname = \"a\"\nname = \"b\"\n", 3, "redefine"},
      {"[system]\nname = \"a\xFF\"\n", 2, "utf-8"},
      {"\xC3", 1, "utf-8"},
      {"[system\nname = 'a'\n", 1, "]"},
      {"[system]\nname = \"a\n", 2, "string"},
      {"[system]\nworkers = 0x\n", 2, "integer"},
      {"[system]\nname\n", 2, "'='"},
      {std::string_view("[system]\n\0", 10), 2, "\\u0000"},
  };
  for (const Malformed& each : malformed) {
    CAPTURE(each.text);
    try {
      (void)casty::parse_config(each.text);
      FAIL("it is read");
    } catch (const casty::config_error& wrong) {
      CHECK(wrong.line() == each.line);
      CHECK(wrong.column() >= 1);
      const std::string message = wrong.what();
      CAPTURE(message);
      CHECK(message.starts_with("casty.toml:" + std::to_string(each.line) + ":"));
      CHECK(message.find(each.says) != std::string::npos);
    }
  }
}

TEST_CASE("config/load_broken: all mistakes are reported at once, in the order of the file") {
  std::string many;
  for (int each = 0; each < 60; ++each) {
    many += "x" + std::to_string(each) + " = 1\n";
  }

  CHECK(error_in("[cluster]\nport = -1\n[actors.a]\nthread = 1\n[system]\nnam = 2\n") ==
        "casty.toml:2:8: 'port' in [cluster] must be from 0 to 65535 (is -1)\n"
        "casty.toml:4:1: unknown key 'thread' in [actors.a]; the nearest is 'threads'\n"
        "casty.toml:6:1: unknown key 'nam' in [system]; the nearest is 'name'");
  CHECK(error_in(many).ends_with("\nand 10 more"));
}

}  // namespace
