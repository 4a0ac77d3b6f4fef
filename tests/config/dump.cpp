#include "casty/config/load.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include <doctest/doctest.h>

#include "config/schema.hpp"

namespace {

using casty::configuration;
using casty::parse_config;
using casty::to_toml;

TEST_CASE("config/dump: the defaults read back to the defaults") {
  const std::string text = to_toml(configuration{});
  CHECK(parse_config(text) == configuration{});
  CHECK(text.find("name = 'casty'") != std::string::npos);
  CHECK(text.find("threshold = 8.0") != std::string::npos);
}

TEST_CASE("config/dump: all kinds of names keep their order and characters") {
  configuration made;
  made.system.name = "dumped";
  made.log.level = casty::log_level::off;
  made.cluster.insecure = true;
  made.cluster.tls = {"a", "b", "c"};
  made.cluster.seed_nodes = {"[::1]:1", "b:65535"};
  made.cluster.profile = casty::cluster_profile::fast;
  made.cluster.data_dir = "/var/lib/casty";
  made.cluster.zone = "rack-7";
  made.cluster.address_map = {{"10.0.0.2:25520", "b:1"}, {"[::1]:1", "c:2"}};
  for (const char* name : {"z", "a", "sensor-\\d+", "it's \"quoted\"", "dot.ted", "ü+"}) {
    casty::named_actor_settings entry{name};
    entry.settings.mailbox = {7, casty::overflow::drop_oldest};
    entry.settings.supervision.backoff_jitter = 0.1;
    entry.settings.dispatcher = casty::dispatcher::blocking;
    made.actors.push_back(entry);
  }
  const std::string text = to_toml(made);
  CAPTURE(text);
  CHECK(parse_config(text) == made);
}

// Gives each key a valid value that is not its default.
struct changer {
  void value(std::string_view key, std::string& field, const casty::detail::limits&) {
    field = key == "advertise" ? "a:1" : "changed";
  }
  void value(std::string_view, bool& field, const casty::detail::limits&) { field = !field; }
  void value(std::string_view key, std::uint32_t& field, const casty::detail::limits&) {
    field = key == "clients_max" ? field - 1 : field + 1;  // its default is the limit
  }
  void value(std::string_view key, double& field, const casty::detail::limits&) {
    field += key == "keep_keys_for_seconds" ? 1.125 : 0.125;
  }
  void value(std::string_view, std::vector<std::string>& field, const casty::detail::limits&) {
    field = {"a:1", "b:2"};
  }
  void value(std::string_view, std::map<std::string, std::string>& field,
             const casty::detail::limits&) {
    field = {{"a:1", "b:2"}};
  }
  template <class Enum>
    requires std::is_enum_v<Enum>
  void value(std::string_view, Enum& field, const casty::detail::limits&) {
    field = static_cast<Enum>(casty::detail::words<Enum>::first + 1);
  }
  template <class Value>
  void value(std::string_view key, std::optional<Value>& field,
             const casty::detail::limits& limits) {
    value(key, field.emplace(), limits);
  }
  void section(std::string_view, auto& settings) { casty::detail::visit_keys(*this, settings); }
};

TEST_CASE("config/dump: every key reads back with its value") {
  configuration changed;
  changer change;
  casty::detail::visit_keys(change, changed);
  REQUIRE(changed.cluster.profile == casty::cluster_profile::fast);

  const std::string text = to_toml(changed);

  CAPTURE(text);
  changed.cluster.secret.reset();  // left out
  changed.cluster.previous_secret.reset();
  changed.cluster.client_secret.reset();
  changed.cluster.previous_client_secret.reset();
  changed.cluster.log.conninfo.clear();
  changed.cluster.log.password.clear();
  changed.cluster.storage.reset();
  CHECK(parse_config(text) == changed);
}

TEST_CASE("config/dump: an endpoint with a password is left out") {
  configuration made;
  made.cluster.log.endpoints = {"https://bank:sesame@etcd-0:2379", "https://etcd-1:2379"};

  const std::string text = to_toml(made);

  CHECK(text.find("sesame") == std::string::npos);
  CHECK(text.find("left out") != std::string::npos);
  CHECK(text.find("etcd-1") != std::string::npos);
}

TEST_CASE("config/dump: an entry without keys is kept") {
  configuration made;
  made.actors.push_back({"plain", {}, {}});
  CHECK(parse_config(to_toml(made)) == made);
}

TEST_CASE("config/dump: the secret is left out, and a comment states that it is set") {
  configuration made;
  made.cluster.secret = "sesame";
  made.cluster.previous_secret = "older sesame";
  made.cluster.host = "10.0.0.1";

  const std::string text = to_toml(made);

  CHECK(text.find("sesame") == std::string::npos);
  CHECK(text.starts_with("# cluster.secret is set"));
  made.cluster.secret.reset();
  made.cluster.previous_secret.reset();
  CHECK(parse_config(text) == made);
}

TEST_CASE("config/dump: the secrets of clients are left out, and a comment states that") {
  configuration made;
  made.cluster.client_secret = "sesame";
  made.cluster.previous_client_secret = "older sesame";

  CHECK(to_toml(made) ==
        "# cluster.client_secret is set, and left out here.\n" + to_toml(configuration{}));
}

}  // namespace
