#include "net/transport/tls_context.hpp"

#include <cstdint>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "net/transport/tls.hpp"
#include "simulation/transport.hpp"
#include "support/certificates.hpp"
#include "support/descriptor_limit.hpp"
#include "support/net_node.hpp"
#include "support/without_x25519.hpp"

namespace {

using casty::duration;
using casty::net::tls_options;
using casty::simulation::fabric;
using casty::simulation::world;
using support::certificates;
using support::net_node;

void replace(const std::string& file, const std::string& replacement) {
  std::filesystem::copy_file(replacement, file, std::filesystem::copy_options::overwrite_existing);
}

/// Certificates of a and b. The CA and the list of revoked certificates can be replaced.
struct replaceable_files : certificates {
  replaceable_files() {
    make_ca("ours");
    make_ca("theirs");
    make_node("ours", "a", "--host a --days 140");
    make_node("ours", "b", "--host b");
    make_node("ours", "c", "--host c");
    revoke("ours");
    replace(file("ca"), file("ours/ca.pem"));
    replace(file("crl"), file("ours/ca.crl"));
  }
  [[nodiscard]] tls_options files_of(const std::string& name) const {
    tls_options files = of("ours", name);
    files.ca_file = file("ca");
    files.crl_file = file("crl");
    return files;
  }
};

/// A node that records its warnings.
struct warned_node {
  warned_node(fabric& network, const std::string& name, const tls_options& files, double days = 0)
      : days_ahead(days),
        plain(network, name + ":1"),
        secure(plain, files,
               {.warn = [this](std::string_view event) { warnings.emplace_back(event); },
                .wall_clock_seconds =
                    [this] {
                      return std::time(nullptr) + static_cast<std::int64_t>(days_ahead * 86'400);
                    },
                .checked = [this](const auto& checked) { status = checked; },
                .reloaded = [this] { ++reloads; }}),
        peer(secure, name + ":1") {
    peer.at.listen(name + ":1");
  }

  double days_ahead;
  unsigned reloads = 0;
  casty::net::certificate_status status;
  std::vector<std::string> warnings;
  casty::simulation::simulated_transport plain;
  casty::net::tls_transport secure;
  net_node peer;
};

struct connected_nodes {
  connected_nodes() {
    REQUIRE(a.peer.send("b:1", "hello"));
    simulation.run_for(duration::seconds(30));
    REQUIRE(b.peer.got["a:1"].size() == 1);
  }
  /// Returns whether a message from a still reaches b, also over a new connection.
  bool are_connected() {
    const std::size_t count_before = b.peer.got["a:1"].size();
    REQUIRE(a.peer.send("b:1", "are you there?"));
    simulation.run_for(duration::seconds(30));
    return b.peer.got["a:1"].size() == count_before + 1;
  }

  replaceable_files files;
  world simulation{1};
  fabric network{simulation};
  warned_node a{network, "a", files.files_of("a")};
  warned_node b{network, "b", files.files_of("b")};
};

TEST_CASE("net/transport/tls_context: a new CA ends connections to peers that it has not signed") {
  connected_nodes nodes;
  replace(nodes.files.file("ca"), nodes.files.file("theirs/ca.pem"));
  nodes.simulation.run_for(duration::seconds(11));

  CHECK(net_node::has(nodes.a.warnings,
                      "a connection was closed: the certificate of 'CN=b' is refused: unable to "
                      "get local issuer certificate; it was not signed by the CA of this node"));
  CHECK_FALSE(nodes.are_connected());
}

TEST_CASE("net/transport/tls_context: a revoked certificate ends the connections of its node") {
  connected_nodes nodes;
  nodes.files.revoke("ours", "c");
  replace(nodes.files.file("crl"), nodes.files.file("ours/ca.crl"));
  CHECK(nodes.are_connected());
  CHECK(nodes.a.peer.events == std::vector<std::string>{"with b:1"});  // over the same connection

  nodes.files.revoke("ours", "b");
  replace(nodes.files.file("crl"), nodes.files.file("ours/ca.crl"));
  nodes.simulation.run_for(duration::seconds(11));

  CHECK(nodes.a.warnings ==
        std::vector<std::string>{"a connection was closed: the certificate of 'CN=b' is refused: "
                                 "certificate revoked"});
  CHECK_FALSE(nodes.are_connected());
}

/// Writes the files "renewed.pem" and "renewed.key" for the node a.
void issue_for_a(const certificates& files, const std::string& usages, const std::string& host,
                 const std::string& signer = "ours/ca") {
  files.openssl(
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -days 500 -keyout "
      "renewed.key -out renewed.pem -addext basicConstraints=CA:false -CA " +
      signer + ".pem -CAkey " + signer + ".key -addext extendedKeyUsage=" + usages +
      " -addext subjectAltName=DNS:" + host);
}

void renew_a(const certificates& files) {
  replace(files.file("ours/a.pem"), files.file("renewed.pem"));
  replace(files.file("ours/a.key"), files.file("renewed.key"));
}

TEST_CASE("net/transport/tls_context: a certificate that peers would refuse replaces no good one") {
  const replaceable_files files;
  world simulation{1};
  fabric network{simulation};
  tls_options of_a = files.files_of("a");
  of_a.own_host = "a";
  warned_node a{network, "a", of_a};
  const std::int64_t lifetime = a.status.chain.at(0).lifetime_seconds;
  std::string reason;
  SUBCASE("it is only for servers") {
    issue_for_a(files, "serverAuth", "a");
    reason = "it needs the usage clientAuth";
  }
  SUBCASE("it is only for clients") {
    issue_for_a(files, "clientAuth", "a");
    reason = "a node needs the usages serverAuth and clientAuth";
  }
  SUBCASE("it is not for signatures") {
    issue_for_a(files, "serverAuth,clientAuth -addext keyUsage=keyEncipherment", "a");
    reason = "it needs the key usage digitalSignature";
  }
  SUBCASE("it has another host") {
    issue_for_a(files, "serverAuth,clientAuth", "c");
    reason = "it must contain the host a";
  }
  SUBCASE("it lacks its intermediate") {
    files.openssl(
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=issuer -days 900 "
        "-CA ours/ca.pem -CAkey ours/ca.key -keyout issuer.key -out issuer.pem");
    issue_for_a(files, "serverAuth,clientAuth", "a", "issuer");
    reason = "unable to get local issuer certificate";
  }

  renew_a(files);
  simulation.run_for(duration::seconds(25));

  CHECK(a.status.reload_failure.c_str() == doctest::Contains(reason.c_str()));
  CHECK(a.status.refusal == "");
  CHECK(a.status.chain.at(0).lifetime_seconds == lifetime);
  warned_node b{network, "b", files.files_of("b")};
  REQUIRE(b.peer.send("a:1", "hello"));
  simulation.run_for(duration::seconds(5));
  CHECK(a.peer.got["b:1"].size() == 1);

  issue_for_a(files, "serverAuth,clientAuth", "a");
  renew_a(files);
  simulation.run_for(duration::seconds(11));

  CHECK(a.status.reload_failure == "");
  CHECK(a.status.chain.at(0).lifetime_seconds > lifetime);
}

TEST_CASE("net/transport/tls_context: a revocation takes effect beside an unusable certificate") {
  connected_nodes nodes;
  SUBCASE("peers would refuse it") {
    issue_for_a(nodes.files, "serverAuth", "a");
    renew_a(nodes.files);
  }
  SUBCASE("it cannot be read") { nodes.files.put("ours/a.pem", "garbage"); }
  SUBCASE("the authority cannot be read") { nodes.files.put("ca", "garbage"); }

  nodes.files.revoke("ours", "b");
  replace(nodes.files.file("crl"), nodes.files.file("ours/ca.crl"));
  nodes.simulation.run_for(duration::seconds(11));

  CHECK(nodes.a.status.reload_failure != "");
  CHECK(nodes.a.warnings ==
        std::vector<std::string>{"a connection was closed: the certificate of 'CN=b' is refused: "
                                 "certificate revoked"});
  CHECK_FALSE(nodes.are_connected());
}

TEST_CASE("net/transport/tls_context: a node starts with a refused certificate, and reports it") {
  const replaceable_files files;
  issue_for_a(files, "clientAuth", "a");
  renew_a(files);
  world simulation{1};
  fabric network{simulation};
  tls_options of_client = files.files_of("a");
  of_client.is_client = true;

  const warned_node a{network, "a", files.files_of("a")};
  const warned_node client{network, "c", of_client};
  simulation.run_for(duration::seconds(35));

  CHECK(a.status.refusal.c_str() == doctest::Contains("serverAuth"));
  CHECK(a.warnings.size() == 1);
  CHECK(client.status.refusal.c_str() == doctest::Contains("email:client@casty.invalid"));
  CHECK(client.warnings.size() == 1);
}

TEST_CASE("net/transport/tls_context: a certificate that is not valid yet is reported until then") {
  const replaceable_files files;
  world simulation{1};
  fabric network{simulation};
  warned_node a{network, "a", files.files_of("a"), -2};
  CHECK(a.status.refusal.c_str() == doctest::Contains("not yet valid"));

  a.days_ahead = 0;
  simulation.run_for(duration::seconds(11));

  CHECK(a.status.refusal == "");
}

TEST_CASE("net/transport/tls_context: a list of revoked certificates is in force at any time") {
  const replaceable_files files;
  files.revoke("ours", "b --days 1");
  SUBCASE("after its end") {}
  SUBCASE("before its creation") {
    files.put("crl.cnf", "[ca]\ndefault_ca = this\n[this]\ndatabase = ours/ca.revoked\n");
    files.openssl(
        "ca -gencrl -config crl.cnf -md sha256 -cert ours/ca.pem -keyfile ours/ca.key "
        "-crl_lastupdate 20980101000000Z -crl_nextupdate 20990101000000Z -out ours/ca.crl");
  }
  replace(files.file("crl"), files.file("ours/ca.crl"));
  world simulation(1);
  fabric network(simulation);
  const auto in_two_days = [] { return std::time(nullptr) + std::int64_t{2 * 86'400}; };
  const auto message_from = [&](const std::string& name) {
    casty::simulation::simulated_transport caller(network, name + ":1");
    casty::simulation::simulated_transport called(network, "a:1");
    casty::net::tls_transport caller_tls(caller, files.files_of(name),
                                         {.wall_clock_seconds = in_two_days});
    casty::net::tls_transport called_tls(called, files.files_of("a"),
                                         {.wall_clock_seconds = in_two_days});
    net_node from(caller_tls, name + ":1");
    net_node to(called_tls, "a:1");
    to.at.listen("a:1");
    REQUIRE(from.send("a:1", "hello"));
    simulation.run_for(duration::seconds(5));
    return to.got[name + ":1"].size() == 1;
  };
  CHECK(message_from("c"));
  CHECK_FALSE(message_from("b"));
}

TEST_CASE(
    "net/transport/tls_context: 30 days before its end, a certificate causes daily warnings") {
  constexpr std::int64_t day = 86'400;
  const replaceable_files files;
  world simulation(1);
  fabric network(simulation);
  casty::simulation::simulated_transport plain(network, "a:1");
  std::vector<std::string> warnings;
  std::int64_t now = std::time(nullptr) + 3600;
  const casty::net::tls_transport secure(
      plain, files.files_of("a"),
      {.warn = [&](std::string_view event) { warnings.emplace_back(event); },
       .wall_clock_seconds = [&] { return now; }});
  const auto warnings_after = [&](std::int64_t days) {
    now += days * day;
    simulation.run_for(duration::seconds(60));
    return warnings.size();
  };

  CHECK(warnings_after(109) == 0);
  CHECK(warnings_after(2) == 1);
  CHECK(warnings.back().ends_with("a.pem expires in 28 days"));
  CHECK(warnings_after(0) == 1);
  CHECK(warnings_after(1) == 2);
  CHECK(warnings_after(29) == 3);
  CHECK(warnings.back().ends_with("a.pem: the certificate has expired, and other nodes refuse it"));
}

TEST_CASE("net/transport/tls_context: the end of its authority causes warnings, but no other one") {
  const replaceable_files files;
  files.make_ca("short", "--days 10");
  files.make_node("short", "a", "--host a");
  files.put("ca", support::folder::text_of(files.file("short/ca.pem")) +
                      support::folder::text_of(files.file("ours/ca.pem")));
  world simulation(1);
  fabric network(simulation);
  tls_options healthy = files.of("ours", "b");
  healthy.ca_file = files.file("ca");

  const warned_node a(network, "a", files.of("short", "a"), 8);
  const warned_node b(network, "b", healthy, 8);
  simulation.run_for(duration::seconds(60));

  REQUIRE(a.warnings.size() == 1);
  CHECK(a.warnings[0].starts_with("the authority of "));
  CHECK(a.warnings[0].find("a.pem expires in") != std::string::npos);
  CHECK(b.warnings.empty());
}

TEST_CASE("net/transport/tls_context: files that could not be opened are read later") {
  connected_nodes nodes;
  nodes.files.revoke("ours", "b");
  replace(nodes.files.file("crl"), nodes.files.file("ours/ca.crl"));
  {
    const support::descriptor_limit none(0);
    nodes.simulation.run_for(duration::seconds(11));
  }
  REQUIRE(nodes.a.warnings.empty());

  nodes.simulation.run_for(duration::seconds(11));

  CHECK_FALSE(nodes.are_connected());
}

TEST_CASE("net/transport/tls_context: certificates that are slow to decode are refused") {
  connected_nodes nodes;
  std::string encoding = "explicit";
  std::string reason = "its key does not use a named curve";
  int copies = 1;
  SUBCASE("a key with its own curve") {}
  SUBCASE("many keys") {
    encoding = "named_curve";
    reason = "too many certificates";
    copies = 8;
  }
  SUBCASE("a long chain") {
    encoding = "named_curve";
    reason = "excessive message size";
    copies = 100;
  }
  nodes.files.openssl(
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:" + encoding +
      " -nodes -subj /CN=extra -keyout extra.key -out extra.pem");
  const tls_options files = nodes.files.files_of("c");
  for (int count = 0; count < copies; ++count) {
    std::ofstream(files.certificate_file, std::ios::app)
        << std::ifstream(nodes.files.file("extra.pem")).rdbuf();
  }
  warned_node c(nodes.network, "c", files);

  REQUIRE(c.peer.send("a:1", "hello"));
  REQUIRE(nodes.b.peer.send("c:1", "hello"));
  nodes.simulation.run_for(duration::seconds(1));

  CHECK(net_node::has(nodes.a.peer.refusals, reason));
  CHECK(net_node::has(nodes.b.peer.events, reason));
  CHECK(nodes.a.peer.got["c:1"].empty());
  CHECK(c.peer.got.empty());
}

TEST_CASE("net/transport/tls_context: a caller cannot choose a slow key exchange") {
  const replaceable_files files;
  casty::net::tls_context context(files.files_of("a"), {});
  const auto is_accepted = [&](const char* group) {
    std::string refusal;
    const casty::net::tls_session caller = context.new_session(refusal);
    const casty::net::tls_session called = context.new_session(refusal);
    BIO* ends[2] = {};
    REQUIRE(BIO_new_bio_pair(&ends[0], 0, &ends[1], 0) == 1);
    SSL_set_bio(caller.get(), ends[0], ends[0]);
    SSL_set_bio(called.get(), ends[1], ends[1]);
    REQUIRE(SSL_set1_groups_list(caller.get(), group) == 1);
    (void)SSL_connect(caller.get());
    return SSL_get_error(called.get(), SSL_accept(called.get())) == SSL_ERROR_WANT_READ;
  };
  CHECK(is_accepted("X25519"));
  CHECK_FALSE(is_accepted("ffdhe8192"));
}

// The contents of a file of both authorities.
std::string of_both(const certificates& files, const std::string& name) {
  return support::folder::text_of(files.file("ours/" + name)) +
         support::folder::text_of(files.file("theirs/" + name));
}


// Returns the reason why a node of one authority refuses a node of the other; empty if none does.
std::string refusal_between_authorities(const certificates& files) {
  const auto files_of = [&](const std::string& ca, const std::string& name) {
    tls_options options = files.of(ca, name);
    options.ca_file = files.file("ca");
    options.crl_file = files.file("crl");
    return options;
  };
  world simulation(1);
  fabric network(simulation);
  warned_node a(network, "a", files_of("ours", "a"));
  warned_node d(network, "d", files_of("theirs", "d"));
  REQUIRE(a.peer.send("d:1", "hello"));
  simulation.run_for(duration::seconds(1));
  if (d.peer.got["a:1"].size() == 1) {
    return "";
  }
  return a.peer.events.empty() ? "no event" : a.peer.events.front();
}

TEST_CASE("net/transport/tls_context: two authorities of the same name each have their own list") {
  const replaceable_files files;
  files.make_node("theirs", "d", "--host d");
  files.put("ca", of_both(files, "ca.pem"));
  std::vector<std::string> without_key_identifier;
  SUBCASE("lists of casty-cert") {}
  SUBCASE("one list without a key identifier") { without_key_identifier = {"ours"}; }
  SUBCASE("both lists without a key identifier") { without_key_identifier = {"ours", "theirs"}; }
  const auto publish_lists = [&](const std::string& revoked) {
    files.revoke("theirs", revoked);
    for (const std::string& ca : without_key_identifier) {
      files.put("crl.cnf", "[ca]\ndefault_ca = this\n[this]\ndatabase = " + ca + "/ca.revoked\n");
      files.openssl("ca -gencrl -config crl.cnf -md sha256 -crldays 9 -cert " + ca +
                    "/ca.pem -keyfile " + ca + "/ca.key -out " + ca + "/ca.crl");
    }
    files.put("crl", of_both(files, "ca.crl"));
  };

  publish_lists("");
  CHECK(refusal_between_authorities(files) == "");
  replace(files.file("crl"), files.file("ours/ca.crl"));
  CHECK(refusal_between_authorities(files).ends_with("needs a list from each CA"));
  publish_lists("d");
  CHECK(refusal_between_authorities(files).ends_with("certificate revoked"));
}

TEST_CASE("net/transport/tls_context: a second authority of the same name closes no connection") {
  connected_nodes nodes;
  nodes.files.revoke("theirs");

  nodes.files.put("crl", of_both(nodes.files, "ca.crl"));
  nodes.files.put("ca", of_both(nodes.files, "ca.pem"));
  nodes.simulation.run_for(duration::seconds(11));

  CHECK(nodes.are_connected());
  CHECK(nodes.a.peer.events == std::vector<std::string>{"with b:1"});
}

TEST_CASE("net/transport/tls_context: nodes connect where OpenSSL lacks X25519") {
  const support::without_x25519 openssl;
  SSL_CTX* const probe = SSL_CTX_new(TLS_method());
  REQUIRE(probe != nullptr);
  CHECK(SSL_CTX_set1_groups_list(probe, "X25519") != 1);
  SSL_CTX_free(probe);

  connected_nodes nodes;

  CHECK(nodes.are_connected());
}

TEST_CASE("net/transport/tls_context: after an expiry, a renewal closes no connection") {
  connected_nodes nodes;
  nodes.files.revoke("ours", "c");  // an earlier revocation has no further effect
  replace(nodes.files.file("crl"), nodes.files.file("ours/ca.crl"));
  REQUIRE(nodes.are_connected());
  nodes.a.days_ahead = nodes.b.days_ahead = 400;
  REQUIRE(nodes.are_connected());
  REQUIRE(nodes.a.status.chain.at(0).has_expired());
  const unsigned reloads = nodes.a.reloads;

  nodes.files.make_node("ours", "a", "--host a --days 1000 --force");
  nodes.files.revoke("ours");
  replace(nodes.files.file("crl"), nodes.files.file("ours/ca.crl"));
  nodes.simulation.run_for(duration::seconds(11));

  CHECK(nodes.a.reloads == reloads + 1);
  CHECK_FALSE(nodes.a.status.chain.at(0).is_due());
  CHECK(nodes.are_connected());
  CHECK(nodes.a.peer.events == std::vector<std::string>{"with b:1"});

  nodes.a.peer.at.forget("b:1");
  nodes.a.peer.at.add_chosen("b:1");
  CHECK_FALSE(nodes.are_connected());
  const casty::net::link_problem problem = nodes.a.peer.at.problems().at("b:1");
  CHECK(problem.is_refusal);
  CHECK(problem.reason.ends_with("certificate has expired"));

  nodes.files.make_node("ours", "b", "--host b --days 1000 --force");
  nodes.simulation.run_for(duration::seconds(11));
  CHECK(nodes.are_connected());
  CHECK(nodes.a.peer.at.problems().empty());
}

TEST_CASE("net/transport/tls_context: the end of trust closes a connection after its expiry, too") {
  connected_nodes nodes;
  nodes.a.days_ahead = nodes.b.days_ahead = 400;
  nodes.files.make_node("ours", "a", "--host a --days 1000 --force");

  SUBCASE("another authority") {
    replace(nodes.files.file("ca"), nodes.files.file("theirs/ca.pem"));
  }
  SUBCASE("a revocation") { nodes.files.revoke("ours", "b"); }
  SUBCASE("the revocation of a later certificate of the peer") {
    nodes.files.make_node("ours", "b", "--host b --days 1000 --force");
    nodes.files.revoke("ours", "b");
  }
  replace(nodes.files.file("crl"), nodes.files.file("ours/ca.crl"));
  nodes.simulation.run_for(duration::seconds(11));

  CHECK_FALSE(nodes.are_connected());
}

TEST_CASE("net/transport/tls_context: a short-lived intermediate is due in its last quarter") {
  using casty::net::certificate_role;
  const certificates files;
  const auto make = [&](const std::string& name, const std::string& more) {
    files.openssl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=" + name +
                  " -keyout " + name + ".key -out " + name + ".pem " + more);
    return support::folder::text_of(files.file(name + ".pem"));
  };
  make("root", "-days 900");
  const std::string middle = make("middle", "-days 1 -CA root.pem -CAkey root.key");
  files.put("chain", make("a", "-days 10 -CA middle.pem -CAkey middle.key") + middle);
  world simulation(1);
  fabric network(simulation);
  warned_node a(network, "a", {files.file("root.pem"), files.file("chain"), files.file("a.key")});
  const auto warnings_at = [&](double days) {
    a.days_ahead = days;
    simulation.run_for(duration::seconds(21));
    return a.warnings.size();
  };

  CHECK(warnings_at(0.7) == 0);
  REQUIRE(warnings_at(0.8) == 1);
  CHECK(a.warnings.back().ends_with("expires in 4 hours"));
  CHECK(warnings_at(1.1) == 2);
  REQUIRE(a.status.chain.size() == 3);
  CHECK(a.status.chain[1].role == certificate_role::intermediate);
  CHECK(a.status.chain[1].has_expired());
  CHECK(a.status.chain[2].role == certificate_role::authority);

  files.put("chain", "not a certificate");
  CHECK(warnings_at(1.1) == 2);
  CHECK(a.status.chain.size() == 3);
  CHECK(a.status.reload_failure.starts_with(files.file("chain")));
}

}  // namespace
