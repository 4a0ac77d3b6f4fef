#include "cluster/node/node_options.hpp"

#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "support/folder.hpp"

namespace {

using casty::cluster::check_options;
using casty::cluster::node_options_of;

void check_node_fails(const casty::cluster_options& options, const char* reason) {
  CHECK_THROWS_WITH_AS(check_options(options), doctest::Contains(reason), casty::error);
}

void check_client_fails(const casty::client_options& options, const char* reason) {
  CHECK_THROWS_WITH_AS((void)node_options_of(options), doctest::Contains(reason), casty::error);
}

TEST_CASE("cluster/node/node_options: options that would admit a client as a member are refused") {
  check_node_fails({.client_secret = "c"}, "client_secret needs secret or tls");
  check_node_fails({.secret = "a", .client_secret = "a"}, "must differ");
  check_node_fails({.secret = "a", .previous_secret = "b", .client_secret = "b"}, "must differ");
  check_node_fails({.secret = "a", .client_secret = "c", .previous_client_secret = "a"},
                   "must differ");
  CHECK_NOTHROW(check_options({.tls = casty::tls_files(), .client_secret = "c"}));
}

TEST_CASE("cluster/node/node_options: invalid options of a member for clients are refused") {
  casty::cluster_options exposed{.host = "node.invalid",
                                 .secret = std::string(16, 'a'),
                                 .client_secret = std::string(15, 'c')};

  check_node_fails(exposed, "client_secret has 15 bytes");
  exposed.client_secret += 'c';
  CHECK_NOTHROW(check_options(exposed));
  check_node_fails({.secret = "a", .previous_client_secret = "c"}, "has no effect");
  check_node_fails({.clients_max = 1001}, "clients_max is 1001");
  check_node_fails({.advertise = "a.client:0"}, "is the address of a client");
  check_node_fails({.seed_nodes = {"a.client:0"}}, "is the address of a client");
}

TEST_CASE("cluster/node/node_options: invalid options of a client are refused") {
  check_client_fails({}, "seed_nodes");
  check_client_fails({.name = "", .seed_nodes = {"a:1"}}, "the name of its cluster");
  check_client_fails({.seed_nodes = {"a"}}, "use HOST:PORT");
  check_client_fails({.seed_nodes = {"a:1,b:1"}}, "contains a comma");
  check_client_fails({.seed_nodes = {"a:1"}, .label = std::string(257, 'x')}, "label has 257");
  check_client_fails({.seed_nodes = {"a:1"}, .requests_max = 0}, "requests_max");
  CHECK_NOTHROW((void)node_options_of({.seed_nodes = {"a:1"}, .label = std::string(256, 'x')}));
}

TEST_CASE("cluster/node/node_options: members and clients take their keys of the configuration") {
  const casty::configuration config = casty::parse_config(R"(
    system.name = "bank"
    [cluster]
    secret = "of members"
    client_secret = "new"
    previous_client_secret = "old"
    clients_max = 7
    seed_nodes = ["a:1"]
    address_map = { "a:1" = "b:2" }
    start_timeout_seconds = 3
    tls = { ca = "/ca", certificate = "/pem", key = "/key", crl = "/crl" })");

  const casty::cluster_options member = casty::cluster_options_of(config);
  const casty::client_options client = casty::client_options_of(config);

  CHECK(member.client_secret == "new");
  CHECK(member.previous_client_secret == "old");
  CHECK(member.clients_max == 7);
  CHECK(client.name == "bank");
  CHECK(client.secret == "new");
  CHECK(client.seed_nodes == std::vector<std::string>{"a:1"});
  CHECK(client.address_map == std::map<std::string, std::string>{{"a:1", "b:2"}});
  CHECK(client.start_timeout == casty::duration::seconds(3));
  const casty::tls_files files = client.tls.value_or(casty::tls_files());
  CHECK(files.ca + files.certificate + files.key + files.crl == "/ca/pem/key/crl");
  CHECK(client.config.get() != nullptr);
  check_client_fails({.seed_nodes = {"a:1"}, .secret = "new", .config = config}, "ignore the cred");
  check_client_fails({.seed_nodes = {"a:1"}, .tls = files, .config = config}, "ignore the cred");
}

TEST_CASE("cluster/node/node_options: a member reads each secret from its file") {
  const support::folder files;
  std::string text = "[cluster]\n";
  for (const std::string key :
       {"secret", "previous_secret", "client_secret", "previous_client_secret"}) {
    files.put(files.file(key), "sesame " + key + "\r\n");
    text += key + "_file = '" + files.file(key) + "'\n";
  }
  const casty::configuration config = casty::parse_config(text);

  const casty::cluster_options member = casty::cluster_options_of(config);

  CHECK(member.secret == "sesame secret");
  CHECK(member.previous_secret == "sesame previous_secret");
  CHECK(member.client_secret == "sesame client_secret");
  CHECK(member.previous_client_secret == "sesame previous_client_secret");
  CHECK(config != casty::configuration());
  CHECK(casty::to_toml(*member.config.get()).find("sesame") == std::string::npos);
}

TEST_CASE("cluster/node/node_options: a client reads only client_secret_file") {
  const support::folder files;
  files.put(files.file("client"), "sesame\n");
  casty::configuration config;
  config.cluster.seed_nodes = {"a:1"};
  config.cluster.client_secret_file = files.file("client");
  config.cluster.secret_file = files.file("missing");
  config.cluster.previous_secret_file = files.file("missing");
  config.cluster.previous_client_secret_file = files.file("missing");

  CHECK(node_options_of(casty::client_options_of(config)).secret == "sesame");
  check_client_fails({.seed_nodes = {"a:1"}, .config = config}, "ignore the cred");
  CHECK_THROWS_WITH_AS((void)casty::cluster_options_of(config), doctest::Contains("cannot be read"),
                       casty::error);
}

TEST_CASE("cluster/node/node_options: the key insecure also applies to a client") {
  CHECK(casty::client_options_of(casty::parse_config("cluster.insecure = true")).insecure);
  CHECK_FALSE(casty::client_options_of(casty::parse_config("")).insecure);
}

TEST_CASE("cluster/node/node_options: a secret together with its file is refused") {
  casty::configuration config;
  config.cluster.secret = "sesame";
  config.cluster.secret_file = "file";

  CHECK_THROWS_WITH_AS((void)casty::cluster_options_of(config),
                       doctest::Contains("secret and secret_file are both set"), casty::error);
}

}  // namespace
