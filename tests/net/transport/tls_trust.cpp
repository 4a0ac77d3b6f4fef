// A company's root has signed two authorities, and each of these signs nodes.
#include <chrono>
#include <functional>
#include <future>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "net/transport/file_checks.hpp"
#include "net/transport/tcp.hpp"
#include "net/transport/tls.hpp"
#include "simulation/transport.hpp"
#include "support/certificates.hpp"
#include "support/net_node.hpp"

namespace tls_trust_test {
namespace {

using namespace std::chrono_literals;
using casty::net::tls_options;
using doctest::Contains;

struct company : support::certificates {
  company() {
    certify("root", "", "basicConstraints=critical,CA:true");
    for (const char* const each : {"east", "west"}) {
      certify(each, "root", "basicConstraints=critical,CA:true");
    }
    for (const auto& [node, issuer] : {std::pair("a", "east"), {"b", "east"}, {"c", "west"}}) {
      certify(node, issuer,
              std::string("basicConstraints=CA:false -addext subjectAltName=DNS:") + node);
      (void)joined(node + std::string(".chain"),
                   {node + std::string(".pem"), issuer + std::string(".pem")});
    }
  }

  void certify(const std::string& name, const std::string& issuer,
               const std::string& extension) const {
    openssl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 400 -subj /CN=" +
            name + " -keyout " + name + ".key -out " + name + ".pem -addext " + extension +
            (issuer.empty() ? "" : " -CA " + issuer + ".pem -CAkey " + issuer + ".key"));
  }
  // Returns the name of a new list.
  [[nodiscard]] std::string list(const std::string& issuer, const std::string& revoked = "",
                                 const std::string& extensions = "") {
    const std::string name = std::to_string(++lists) + ".crl";
    put(name + ".index", "");
    put(name + ".cnf", "[ca]\ndefault_ca = this\n[this]\ndatabase = " + name +
                           ".index\ncrl_extensions = more\n[more]\n" + extensions + "\n");
    const std::string as_issuer = "ca -config " + name + ".cnf -md sha256 -cert " + issuer +
                                  ".pem -keyfile " + issuer + ".key";
    if (!revoked.empty()) {
      openssl(as_issuer + " -revoke " + revoked + ".pem");
    }
    openssl(as_issuer + " -gencrl -crldays 9 -out " + name);
    return name;
  }
  [[nodiscard]] std::string joined(const std::string& name,
                                   const std::vector<std::string>& parts) const {
    std::string text;
    for (const std::string& each : parts) {
      text += support::folder::text_of(file(each));
    }
    put(name, text);
    return file(name);
  }
  [[nodiscard]] tls_options files_of(const std::string& node, const std::vector<std::string>& ca,
                                     const std::vector<std::string>& crl = {}) const {
    return {joined(node + ".ca", ca), file(node + ".chain"), file(node + ".key"),
            crl.empty() ? "" : joined(node + ".lists", crl)};
  }

  unsigned lists = 0;
};

struct secure_node {
  secure_node(casty::simulation::fabric& network, const std::string& name, const tls_options& files,
              casty::net::tls_hooks hooks = {})
      : plain(network, name + ":1"),
        secure(plain, files, std::move(hooks)),
        peer(secure, name + ":1") {
    peer.at.listen(name + ":1");
  }

  casty::simulation::simulated_transport plain;
  casty::net::tls_transport secure;
  support::net_node peer;
};

// Whether the node a, with these files, exchanges messages with another one. Both directions agree.
bool admits(const company& files, const tls_options& of_a, const std::string& name) {
  std::vector<bool> has_arrived;
  for (const bool is_caller : {false, true}) {
    casty::simulation::world simulation(1);
    casty::simulation::fabric network(simulation);
    secure_node a(network, "a", of_a);
    secure_node other(network, name, files.files_of(name, {"root.pem"}));
    REQUIRE((is_caller ? a.peer.send(name + ":1", "hello") : other.peer.send("a:1", "hello")));
    simulation.run_for(5s);
    has_arrived.push_back(!(is_caller ? other.peer.got["a:1"] : a.peer.got[name + ":1"]).empty());
  }
  CHECK(has_arrived.front() == has_arrived.back());
  return has_arrived.front();
}

TEST_CASE_FIXTURE(company, "net/transport/tls_trust: an authority in ca needs no root") {
  const tls_options east_alone = files_of("a", {"east.pem"});
  CHECK(admits(*this, east_alone, "b"));
  CHECK_FALSE(admits(*this, east_alone, "c"));

  CHECK(admits(*this, files_of("a", {"east.pem"}, {list("east")}), "b"));
  CHECK_FALSE(admits(*this, files_of("a", {"east.pem"}, {list("east", "b")}), "b"));
}

TEST_CASE_FIXTURE(company, "net/transport/tls_trust: the peers of a revoked authority stay out") {
  const std::vector<std::string> of_issuers{list("east"), list("west")};
  CHECK(admits(*this, files_of("a", {"root.pem"}, of_issuers), "c"));  // as release 0.7 allows

  for (const std::vector<std::string>& ca : std::vector<std::vector<std::string>>{
           {"root.pem"}, {"east.pem", "west.pem"}, {"root.pem", "east.pem", "west.pem"}}) {
    const tls_options of_a =
        files_of("a", ca, {list("root", "west"), of_issuers[0], of_issuers[1]});
    CHECK(admits(*this, of_a, "b"));
    CHECK_FALSE(admits(*this, of_a, "c"));
  }
}

TEST_CASE_FIXTURE(company, "net/transport/tls_trust: a revocation above a trusted issuer counts") {
  certify("branch", "west", "basicConstraints=critical,CA:true");
  certify("d", "branch", "basicConstraints=CA:false -addext subjectAltName=DNS:d");
  (void)joined("d.chain", {"d.pem", "branch.pem", "west.pem"});
  std::vector<std::string> ca{"root.pem", "west.pem", "branch.pem"};
  CHECK(admits(*this, files_of("a", ca), "d"));

  ca.push_back(list("root", "west"));

  CHECK_FALSE(admits(*this, files_of("a", ca), "d"));
}

TEST_CASE_FIXTURE(company, "net/transport/tls_trust: a second root of one name hides no list") {
  certify("west", "root", "basicConstraints=critical,CA:true -addext authorityKeyIdentifier=none");
  certify("c", "west", "basicConstraints=CA:false -addext subjectAltName=DNS:c");
  (void)joined("c.chain", {"c.pem", "west.pem"});
  openssl(
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 500 -subj /CN=root "
      "-keyout twin.key -out twin.pem");

  for (std::vector<std::string> ca : std::vector<std::vector<std::string>>{
           {"twin.pem", "root.pem", "west.pem"}, {"root.pem", "twin.pem", "west.pem"}}) {
    ca.push_back(list("twin", "west"));
    CHECK(admits(*this, files_of("a", ca), "c"));
    ca.push_back(list("root", "west"));
    CHECK_FALSE(admits(*this, files_of("a", ca), "c"));
  }
}

TEST_CASE_FIXTURE(company, "net/transport/tls_trust: an authority may revoke with its new key") {
  openssl(
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 500 -subj /CN=west "
      "-keyout renewed.key -out renewed.pem -addext basicConstraints=critical,CA:true "
      "-CA root.pem -CAkey root.key");
  std::vector<std::string> ca{"root.pem", "renewed.pem", list("renewed")};
  CHECK(admits(*this, files_of("a", ca), "c"));

  ca.push_back(list("renewed", "c"));

  CHECK_FALSE(admits(*this, files_of("a", ca), "c"));
}

TEST_CASE_FIXTURE(company, "net/transport/tls_trust: each list counts, in any file") {
  const std::string empty = list("east");
  const std::string with_b = list("east", "b");
  const std::string delta = list("east", "b", "2.5.29.27 = critical,ASN1:INTEGER:2");

  CHECK_FALSE(admits(*this, files_of("a", {"root.pem"}, {empty, delta}), "b"));
  CHECK_FALSE(admits(*this, files_of("a", {"root.pem"}, {empty, with_b}), "b"));
  CHECK_FALSE(admits(*this, files_of("a", {"root.pem"}, {with_b, list("east")}), "b"));
  CHECK_FALSE(admits(*this, files_of("a", {"root.pem", with_b}), "b"));
  CHECK(admits(*this, files_of("a", {"root.pem", with_b}), "c"));
  (void)joined("a.chain", {"a.pem", "east.pem", with_b});
  CHECK_FALSE(admits(*this, files_of("a", {"root.pem"}), "b"));
}

TEST_CASE_FIXTURE(company, "net/transport/tls_trust: an indirect list is refused") {
  const std::string indirect =
      list("root", "b", "issuingDistributionPoint = critical,@scope\n[scope]\nindirectCRL = TRUE");

  CHECK_THROWS_WITH(admits(*this, files_of("a", {"root.pem"}, {list("east"), indirect}), "b"),
                    Contains("a.lists: cannot use an indirect list"));
}

TEST_CASE_FIXTURE(company, "net/transport/tls_trust: a revoked authority loses its connections") {
  casty::simulation::world simulation(1);
  casty::simulation::fabric network(simulation);
  secure_node a(network, "a", files_of("a", {"root.pem"}));
  secure_node c(network, "c", files_of("c", {"root.pem"}));
  REQUIRE(c.peer.send("a:1", "before"));
  simulation.run_for(5s);

  (void)files_of("a", {"root.pem", list("root", "west")});
  simulation.run_for(11s);
  REQUIRE(c.peer.send("a:1", "after"));
  simulation.run_for(5s);

  CHECK(a.peer.got["c:1"].size() == 1);
}

TEST_CASE_FIXTURE(company,
                  "net/transport/tls_context: a client keeps the certificate with its mark") {
  certify("web", "root",
          "basicConstraints=CA:false -addext subjectAltName=email:client@casty.invalid");
  casty::simulation::world simulation(1);
  casty::simulation::fabric network(simulation);
  secure_node client(network, "web",
                     {file("root.pem"), file("web.pem"), file("web.key"), "", "", true});

  certify("web", "root", "basicConstraints=CA:false");

  CHECK_THROWS_WITH(client.secure.reload(), Contains("email:client@casty.invalid"));
}

TEST_CASE_FIXTURE(company, "net/transport/tls_context: connections do not wait for the files") {
  casty::simulation::world simulation(1);
  casty::simulation::fabric network(simulation);
  unsigned checks = 0;
  const auto hanging = [&checks](const std::function<void()>& /*look*/,
                                 const std::function<void()>& /*done*/) { ++checks; };
  secure_node a(network, "a", files_of("a", {"root.pem"}), {.run_aside = hanging});
  secure_node b(network, "b", files_of("b", {"root.pem"}));

  (void)files_of("a", {"west.pem"});  // it would refuse b
  REQUIRE(b.peer.send("a:1", "hello"));
  simulation.run_for(25s);

  CHECK(checks >= 3);
  CHECK(a.peer.got["b:1"].size() == 1);
}

TEST_CASE("net/transport/file_checks: no check queues behind one that hangs") {
  casty::net::tcp_transport network;
  casty::net::file_checks checks(network);
  std::promise<void> volume_returns;
  std::vector<int> ended;

  checks.begin([hung = volume_returns.get_future().share()] { hung.wait(); },
               [&] {
                 ended.push_back(1);
                 checks.begin([] {},
                              [&] {
                                ended.push_back(3);
                                network.stop();
                              });
               });
  checks.begin([] {}, [&] { ended.push_back(2); });
  volume_returns.set_value();
  network.run();

  CHECK(ended == std::vector{1, 3});
}

}  // namespace
}  // namespace tls_trust_test
