// The credentials and options of clients, with real sockets on the loopback interface.
#include "casty/cluster/client.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <sys/socket.h>

#include <doctest/doctest.h>

#include "casty/observe/observer.hpp"
#include "casty/runtime/metrics.hpp"
#include "support/certificates.hpp"
#include "support/loopback_members.hpp"
#include "support/tls_node.hpp"

namespace {

using casty::client_options;
using casty::cluster_client;
using casty::cluster_options;
using casty::duration;

constexpr duration long_timeout = duration::seconds(30);  // only ends a test that hangs

// Created only once, because each certificate starts a program.
const support::certificates& authorities() {
  struct Ready final : support::certificates {
    Ready() {
      make_ca("ours");
      for (const char* const name : {"expired", "revoked", "web"}) {
        make_client("ours", name);
      }
      openssl(
          "req -new -key ours/expired.key -subj /CN=expired -out request -addext "
          "subjectAltName=email:client@casty.invalid");
      openssl(
          "x509 -req -in request -copy_extensions copy -CA ours/ca.pem -CAkey ours/ca.key -days 0 "
          "-out ours/expired.pem");
      make_node("ours", "node", "--host 127.0.0.1");
      revoke("ours", "revoked");
      make_ca("theirs");
      make_client("theirs", "web");
    }
  };
  static const Ready files;
  return files;
}

casty::tls_files tls_of(const std::string& name, const std::string& trusted = "ours") {
  const support::certificates& files = authorities();
  return {files.file(trusted + "/ca.pem"), files.file(name + ".pem"), files.file(name + ".key"),
          trusted == "ours" ? files.file("ours/ca.crl") : ""};
}

bool run_until(casty::net::tcp_transport& network, const std::function<bool()>& holds) {
  const duration deadline = network.now() + long_timeout;
  while (!holds() && network.now() < deadline) {
    network.run_for(duration::milliseconds(2));
  }
  return holds();
}

bool eventually(const std::function<bool()>& holds) {
  casty::net::tcp_transport idle;
  return run_until(idle, holds);
}

// A cluster of one member, which records its warnings.
class Member {
 public:
  explicit Member(cluster_options options) : node_(completed(std::move(options))) {}

  [[nodiscard]] casty::clustered_actor_system& node() { return node_; }
  [[nodiscard]] client_options client(client_options options) const {
    options.seed_nodes.push_back(node_.address());
    options.start_timeout = long_timeout;
    options.workers = 1;
    options.log = casty::log_level::off;
    return options;
  }
  [[nodiscard]] std::string warnings() const {
    const std::lock_guard lock(mutex_);
    return warnings_;
  }
  [[nodiscard]] bool warns(std::string_view part) const {
    return eventually([&] { return warnings().find(part) != std::string::npos; });
  }

 private:
  cluster_options completed(cluster_options options) {
    options.port = 0;
    options.required_quorum = 1;
    options.profile = casty::cluster_profile::fast;
    options.workers = 1;
    options.log = casty::log_level::warning;
    options.log_to = [this](const casty::log_line& line) {
      const std::lock_guard lock(mutex_);
      warnings_ += line.text;
      for (const casty::log_field& each : line.fields) {
        if (each.value.type() == casty::log_value::kind::text) {
          warnings_.append("; ").append(each.value.text());
        }
      }
    };
    return options;
  }

  mutable std::mutex mutex_;
  std::string warnings_;
  casty::clustered_actor_system node_;
};

// Empty if the client gets a session.
std::string error_of(const client_options& options, casty::errc code = casty::errc::unavailable) {
  try {
    const cluster_client client(options);
  } catch (const casty::error& failed) {
    CHECK(failed.code() == code);
    return failed.what();
  }
  return {};
}

void check_contains(const std::string& text, const char* part) {
  CHECK_MESSAGE(text.find(part) != std::string::npos, text);
}

void check_refused(const Member& member, const client_options& options, const char* reason) {
  const std::string text = error_of(member.client(options));
  check_contains(text, reason);
  CHECK_MESSAGE(text.find("start_timeout") == std::string::npos, text);
}

TEST_CASE("cluster/client: only client_secret and its predecessor admit a client") {
  const Member member(
      {.secret = "member", .client_secret = "new", .previous_client_secret = "old"});

  CHECK(error_of(member.client({.secret = "new"})) == "");
  CHECK(error_of(member.client({.secret = "old"})) == "");
  check_refused(member, {.secret = "wrong"}, "is not the client_secret");
  check_refused(member, {.secret = "member"}, "is not the client_secret");
  check_refused(member, {}, "without the option secret");
  check_refused(member, {.insecure = true}, "the client has no secret");
  check_refused(member, {.name = "shop", .secret = "new"}, "the option name differs");
}

TEST_CASE("cluster/client: a member with secret alone refuses all clients at once") {
  const Member member({.secret = "member"});

  check_refused(member, {}, "has no client_secret");
  check_refused(member, {.secret = "member"}, "has no client_secret");
}

TEST_CASE("cluster/client: needless credentials are refused at once") {
  const Member member({.insecure = true});

  CHECK(error_of(member.client({.insecure = true})) == "");
  check_refused(member, {}, "set insecure");
  check_refused(member, {.tls = tls_of("ours/web")}, "does not use TLS");
  check_refused(member, {.secret = "needless"}, "remove the secret of the client");
  CHECK(member.warns("the peer uses TLS"));
}

TEST_CASE("cluster/client: each wrong certificate is refused at once") {
  const Member member({.tls = tls_of("ours/node")});

  CHECK(error_of(member.client({.tls = tls_of("ours/web")})) == "");
  check_refused(member, {}, "the option tls is not set");
  check_refused(member, {.tls = tls_of("ours/node")}, "a certificate of 'casty-cert client'");
  check_refused(member, {.tls = tls_of("theirs/web")}, "unknown ca");
  check_refused(member, {.tls = tls_of("theirs/web", "theirs")}, "not signed by the CA");
  check_refused(member, {.tls = tls_of("ours/revoked")}, "certificate revoked");
  check_refused(member, {.tls = tls_of("ours/expired")}, "certificate expired");
  check_refused(member, {.tls = tls_of("ours/missing")}, "missing.pem: cannot read");
}

TEST_CASE("cluster/client: a certificate does not replace client_secret") {
  const Member member({.tls = tls_of("ours/node"), .client_secret = "new"});

  CHECK(error_of(member.client({.secret = "new", .tls = tls_of("ours/web")})) == "");
  check_refused(member, {.tls = tls_of("ours/web")}, "the client has no secret");
}

TEST_CASE("cluster/client: a revocation disconnects a client, until it has a new certificate") {
  authorities().make_client("ours", "renewed");
  const Member member({.tls = tls_of("ours/node")});
  const cluster_client client(member.client({.tls = tls_of("ours/renewed")}));

  authorities().revoke("ours", "renewed");
  // A new connection makes the member read its files.
  check_refused(member, {.tls = tls_of("ours/renewed")}, "certificate revoked");
  CHECK(member.warns("a connection was closed: the certificate of 'CN=renewed'"));
  CHECK(eventually([&] { return !client.is_connected(); }));
  authorities().make_client("ours", "renewed --force");

  CHECK(eventually([&] { return client.is_connected(); }));
}

TEST_CASE("cluster/client: a seed that is down, or dies in the handshake, is not a refusal") {
  for (const bool has_tls : {false, true}) {
    CAPTURE(has_tls);
    casty::net::tcp_transport network;
    support::stranger dying;
    dying.listen(network, "127.0.0.1:0");
    const client_options options{
        .seed_nodes = {network.listens_at(), support::free_addresses(1).front()},
        .tls = has_tls ? std::optional(tls_of("ours/web")) : std::nullopt,
        .start_timeout = duration::milliseconds(500),
        .workers = 1};
    const duration start = network.now();

    auto failure = std::async(std::launch::async, [&] { return error_of(options); });
    CHECK(run_until(network, [&] {
      if (!std::exchange(dying.heard, {}).empty()) {
        dying.line.reset();
      }
      return failure.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    }));

    check_contains(failure.get(), "after start_timeout");
    CHECK(network.now() - start >= options.start_timeout);
    CHECK(network.now() - start < client_options().start_timeout);
  }
}

TEST_CASE("cluster/client: a seed that is down hides neither a member nor its refusal") {
  const Member member({});
  const auto down = support::free_addresses(1);

  CHECK(error_of(member.client({.seed_nodes = down})) == "");
  check_refused(member, {.seed_nodes = down, .secret = "wrong"}, "is not the client_secret");
}

TEST_CASE("cluster/client: with a start_timeout of 0, the constructor does not need the cluster") {
  const cluster_client client(client_options{
      .seed_nodes = support::free_addresses(1), .start_timeout = duration(), .workers = 1});

  CHECK_FALSE(client.is_connected());
}

TEST_CASE("cluster/client: a seed under another name leads to its member, without warnings") {
  const Member member({});
  const std::string earlier = member.warnings();
  client_options options = member.client({});
  const std::string alias = support::free_addresses(1).front();
  options.address_map = {{alias, options.seed_nodes.front()}};
  options.seed_nodes = {alias};

  CHECK(error_of(options) == "");
  CHECK(member.warnings() == earlier);
}

TEST_CASE("cluster/client: a client beyond clients_max fails with full, until another has ended") {
  const Member member({.clients_max = 1});
  auto first = std::make_unique<cluster_client>(member.client({}));

  check_contains(error_of(member.client({}), casty::errc::full), "clients_max of 1");
  first.reset();
  CHECK(error_of(member.client({})) == "");
}

TEST_CASE("cluster/client: the credentials of a client do not admit a member") {
  for (const bool has_tls : {false, true}) {
    CAPTURE(has_tls);
    cluster_options of_member{.secret = "member", .client_secret = "new"};
    cluster_options of_applicant{.secret = "new"};
    if (has_tls) {
      of_member = {.tls = tls_of("ours/node")};
      of_applicant = {.tls = tls_of("ours/web")};
    }
    Member member(of_member);
    of_applicant.port = 0;
    of_applicant.seed_nodes = {member.node().address()};
    of_applicant.workers = 1;
    of_applicant.log = casty::log_level::off;

    const casty::clustered_actor_system applicant(of_applicant);

    CHECK(member.warns(has_tls ? "does not name '127.0.0.1'" : "have different secrets"));
    CHECK(member.node().members().size() == 1);
  }
}

TEST_CASE("cluster/client: client_secret is not a token of the observer") {
  const std::string secret(16, 'c');
  const std::string token(16, 't');
  const support::folder files;
  files.put(files.file("token"), token);
  Member member({.secret = "member", .client_secret = secret});
  const casty::observer observer(member.node(), {.port = 0, .token_file = files.file("token")});
  const auto reply_to = [&](const std::string& bearer) {
    casty::net::tcp_transport network;
    support::stranger browser("GET /metrics HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " +
                              bearer + "\r\n\r\n");
    browser.call(network, "127.0.0.1:" + std::to_string(observer.port()));
    CHECK(run_until(network, [&] { return browser.heard.find('\n') != std::string::npos; }));
    return browser.heard;
  };

  check_contains(reply_to(secret), "HTTP/1.1 401");
  check_contains(reply_to(token), "HTTP/1.1 200");
}

int listening_sockets() {
  int count = 0;
  for (const auto& each : std::filesystem::directory_iterator("/proc/self/fd")) {
    int listens = 0;
    socklen_t size = sizeof listens;
    (void)::getsockopt(std::stoi(each.path().filename()), SOL_SOCKET, SO_ACCEPTCONN, &listens,
                       &size);
    count += listens;
  }
  return count;
}

TEST_CASE("cluster/client: a client opens no listening socket") {
  const Member member({});
  const int of_member = listening_sockets();

  const cluster_client client(member.client({}));

  CHECK(of_member > 0);
  CHECK(listening_sockets() == of_member);
}

TEST_CASE("cluster/client: members and clients have the metrics of their certificates") {
  Member member({.tls = tls_of("ours/node")});
  cluster_client client(member.client({.tls = tls_of("ours/web")}));

  for (const auto& each : {casty::metrics_of(member.node()), casty::metrics_of(client)}) {
    const auto days_of = [&](const char* role) {
      return each.value_of("casty_certificate_expiry_seconds", {{"certificate", role}}) / 86'400;
    };
    CHECK(days_of("node") == doctest::Approx(365).epsilon(0.01));
    CHECK(days_of("authority") == doctest::Approx(3650).epsilon(0.01));
    CHECK(each.find("casty_certificate_renewal_due") != nullptr);
  }
}

}  // namespace
