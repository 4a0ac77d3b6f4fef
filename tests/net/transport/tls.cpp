#include "net/transport/tls.hpp"

#include <cstddef>
#include <cstdint>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "casty/core/error.hpp"
#include "net/transport/tcp.hpp"
#include "support/bytes.hpp"
#include "support/certificates.hpp"
#include "support/net_node.hpp"

namespace {

using namespace std::string_literals;
using casty::duration;
using casty::net::endpoint_options;
using casty::net::stream;
using casty::net::tcp_transport;
using casty::net::tls_hooks;
using casty::net::tls_options;
using casty::net::tls_transport;
using support::bytes_of;
using support::certificates;
using support::net_node;

// For tests of expiry: a certificate for two days has expired at this time.
const std::int64_t in_300_days = std::time(nullptr) + std::int64_t{300} * 86'400;

// Created only once, because each certificate starts a program.
const certificates& made() {
  struct ready final : certificates {
    ready() {
      const std::string host_option = "--host 127.0.0.1 ";
      make_ca("ours");
      make_node("ours", "a", host_option + "--days 3000");
      make_node("ours", "b", host_option + "--days 3000");
      make_node("ours", "short", host_option + "--days 2");
      make_node("ours", "other", "--host 10.9.8.7 --host other.example --days 3000");
      make_node("ours", "elsewhere", "--host 10.1.2.3 --host elsewhere.example --days 3000");
      make_ca("theirs");
      make_node("theirs", "x", host_option + "--days 3000");
      // Self-signed, like a CA.
      openssl(
          "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ours/self.key "
          "-out ours/self.pem -days 3000 -subj /CN=self -addext subjectAltName=IP:127.0.0.1");
    }
  };
  static const ready files;
  return files;
}

tls_options ours(const std::string& name) { return made().of("ours", name); }
// Trusts our CA, but its own certificate was signed by another one.
tls_options foreign() {
  return {made().file("ours/ca.pem"), made().file("theirs/x.pem"), made().file("theirs/x.key")};
}

std::string free_address(tcp_transport& network) {
  // Only a listener can find a free port.
  const auto probe = network.listen("127.0.0.1:0", [](auto) {});
  return network.listens_at();
}

struct tls_node {
  tls_node(tcp_transport& network, const tls_options& files, tls_hooks hooks = {},
           const endpoint_options& options = {})
      : address(free_address(network)),
        secure(network, files, std::move(hooks)),
        peer(secure, address, 1, options) {
    peer.at.listen(address);
  }

  std::string address;
  tls_transport secure;
  net_node peer;
};

bool run_until(tcp_transport& network, const std::function<bool()>& done) {
  const duration end = network.now() + duration::seconds(30);
  while (!done() && network.now() < end) {
    network.run_for(duration::milliseconds(2));
  }
  return done();
}

// Returns whether a message from one node arrives at the other.
bool serves(tcp_transport& network, tls_node& from, tls_node& to) {
  const std::size_t count_before = to.peer.got[from.address].size();
  return from.peer.send(to.address, "are you there?") &&
         run_until(network, [&] { return to.peer.got[from.address].size() == count_before + 1; });
}

// Reconnects quickly, so that all reasons appear soon.
constexpr endpoint_options hasty = {.reconnect_delay_max = duration::milliseconds(100)};

TEST_CASE("net/transport/tls: messages of any size arrive in order") {
  tcp_transport network;
  tls_node a(network, ours("a"));
  tls_node b(network, ours("b"));
  std::vector<std::string> sent;
  for (std::size_t count = 0; count < 5000; ++count) {
    sent.push_back(std::to_string(count) + std::string(count % 500, 'x'));
  }
  sent.emplace_back(5'000'000, 'y');
  sent.emplace_back("the last");
  for (const std::string& each : sent) {
    REQUIRE(a.peer.send(b.address, each));
  }
  REQUIRE(run_until(network, [&] { return b.peer.got[a.address].size() == sent.size(); }));
  CHECK(b.peer.got[a.address] == sent);
  CHECK(serves(network, b, a));
  CHECK(a.peer.events == std::vector<std::string>{"with " + b.address});
}

TEST_CASE(
    "net/transport/tls: an invalid certificate of a caller is refused, and both sides get the "
    "reason") {
  OPENSSL_init_ssl(OPENSSL_INIT_LOAD_SSL_STRINGS, nullptr);
  struct {
    std::string flaw;
    tls_options files;
    std::string reason;
    std::string heard;
  } const cases[] = {
      {"of another CA", foreign(), "'CN=x' is refused: unable to get local issuer certificate",
       "the peer refuses the connection: tlsv1 alert unknown ca"},
      {"signed by itself", ours("self"), "'CN=self' is refused: self-signed certificate",
       "the peer refuses the connection: tlsv1 alert unknown ca"},
      {"expired", ours("short"), "'CN=short' is refused: certificate has expired",
       std::string("the peer refuses the connection: ") +  // the text depends on OpenSSL
           ERR_reason_error_string(
               ERR_PACK(ERR_LIB_SSL, 0, SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED))},
  };
  for (const auto& each : cases) {
    CAPTURE(each.flaw);
    tcp_transport network;
    const tls_hooks today = {.wall_clock_seconds = [] { return in_300_days; }};
    tls_node a(network, ours("a"), today);
    tls_node b(network, ours("b"), today);
    tls_node x(network, each.files, today, hasty);
    REQUIRE(x.peer.send(b.address, "x"));
    CHECK(serves(network, a, b));
    CHECK(run_until(network, [&] {
      return net_node::has(b.peer.refusals, each.reason) &&
             net_node::has(x.peer.events, each.heard);
    }));
    CHECK(serves(network, a, b));
    CHECK(b.peer.got[x.address].empty());
  }
}

TEST_CASE("net/transport/tls: an invalid certificate of the called node is refused") {
  struct {
    std::string flaw;
    tls_options files;
    std::int64_t today;
    std::string reason;
  } const cases[] = {
      {"of another CA", foreign(), in_300_days,
       "'CN=x' is refused: unable to get local issuer certificate; it was not signed by the CA of "
       "this node"},
      {"signed by itself", ours("self"), in_300_days,
       "'CN=self' is refused: self-signed certificate; it was not signed by the CA of this node"},
      {"of another host", ours("elsewhere"), in_300_days,
       "'CN=elsewhere' is refused: IP address mismatch"},
      {"expired", ours("short"), in_300_days, "'CN=short' is refused: certificate has expired"},
      {"of the future", ours("b"), 1'000'000'000, "is refused: certificate is not yet valid"},
  };
  for (const auto& each : cases) {
    CAPTURE(each.flaw);
    tcp_transport network;
    tls_node a(network, ours("a"), {.wall_clock_seconds = [&each] { return each.today; }}, hasty);
    // This node accepts the other one, so the refusal must come from the other one.
    tls_node x(network, each.files);
    REQUIRE(a.peer.send(x.address, "secret"));
    CHECK(run_until(network, [&] {
      return net_node::has(a.peer.events, each.reason) &&
             net_node::has(x.peer.refusals, "the peer refuses the connection: ");
    }));
    CHECK(x.peer.got.empty());
  }
}

TEST_CASE("net/transport/tls: a node whose certificate does not name its address is refused") {
  tcp_transport network;
  tls_node a(network, ours("a"));
  tls_node b(network, ours("b"));
  const std::string reason = "does not name '";
  REQUIRE(serves(network, a, b));
  SUBCASE("a caller with the address of an existing node") {
    tls_transport secure(network, ours("other"));
    net_node x(secure, a.address, 99, hasty);
    REQUIRE(x.send(b.address, "I am a, started anew"));
    CHECK(run_until(network, [&] {
      return net_node::has(b.peer.refusals, reason + "127.0.0.1'") &&
             net_node::has(x.refusals, reason + "127.0.0.1'");
    }));
  }
  SUBCASE("a caller with an address of another host") {
    tls_transport secure(network, ours("a"));
    for (const std::string host : {"10.9.8.7", "other.example", "[::1]", "localhost"}) {
      net_node x(secure, host + ":1", 99, hasty);
      REQUIRE(x.send(b.address, "x"));
      CHECK(run_until(network, [&] { return net_node::has(x.refusals, reason); }));
      CHECK(b.peer.got[host + ":1"].empty());
    }
  }
  SUBCASE("a node that is called") {
    tls_transport secure(network, ours("a"));
    const std::string address = free_address(network);
    net_node x(secure, "other.example:1", 99, hasty);
    x.at.listen(address);
    REQUIRE(a.peer.send(address, "secret"));
    CHECK(run_until(network, [&] {
      return net_node::has(a.peer.refusals, reason + "other.example'") &&
             net_node::has(x.refusals, reason + "other.example'");
    }));
    CHECK(x.got.empty());
  }
  SUBCASE("any host name in the certificate is accepted") {
    tls_transport secure(network, ours("other"));
    for (const std::string host : {"10.9.8.7", "other.example", "OTHER.example"}) {
      net_node x(secure, host + ":1", 99, hasty);
      REQUIRE(x.send(b.address, "x"));
      CHECK(run_until(network, [&] { return b.peer.got[host + ":1"].size() == 1; }));
    }
  }
  CHECK(serves(network, a, b));
  CHECK(b.peer.got[a.address] == std::vector<std::string>(2, "are you there?"));
}

TEST_CASE(
    "net/transport/tls: a node without TLS and one with TLS refuse each other, with reasons") {
  tcp_transport network;
  tls_node a(network, ours("a"));
  tls_node b(network, ours("b"), {}, hasty);
  const std::string address = free_address(network);
  net_node plain(network, address, 1, hasty);
  plain.at.listen(address);
  REQUIRE(plain.send(b.address, "in the clear"));
  CHECK(serves(network, a, b));
  CHECK(run_until(network, [&] {
    return net_node::has(b.peer.refusals, "the peer does not use TLS: ") &&
           net_node::has(plain.events, "the peer uses TLS");
  }));
  REQUIRE(b.peer.send(address, "secret"));
  CHECK(run_until(network, [&] {
    return net_node::has(b.peer.events, "the peer does not use TLS: ") &&
           net_node::has(plain.refusals, "the peer uses TLS");
  }));
  CHECK(serves(network, a, b));
  CHECK(b.peer.got[address].empty());
  CHECK(plain.got.empty());
}

// A caller without TLS, which writes arbitrary bytes in pieces.
struct stranger final : casty::net::stream_events {
  stranger(tcp_transport& network, const std::string& to, std::string text, std::size_t piece)
      : transport(network), words(std::move(text)), bytes(piece) {
    calling = transport.connect(to, [this](std::unique_ptr<stream> got, std::string_view) {
      is_closed = got == nullptr;
      if (got != nullptr) {
        line = std::move(got);
        line->start(*this);
        drained();
      }
    });
  }
  void received(casty::byte_view) override {}
  void drained() override {
    calling = transport.after(duration::milliseconds(20), [this] {
      if (const std::string_view rest = std::string_view(words).substr(bytes_written);
          !rest.empty()) {
        const std::string_view next = rest.substr(0, bytes);
        bytes_written += next.size();
        line->write(bytes_of(next));
      }
    });
  }
  void closed(std::string_view) override {
    is_closed = true;
    calling.reset();
  }

  tcp_transport& transport;
  std::string words;
  std::size_t bytes;
  std::size_t bytes_written = 0;
  std::unique_ptr<casty::net::operation> calling;
  std::unique_ptr<stream> line;
  bool is_closed = false;
};

// A ClientHello of this TLS version, which offers one cipher suite.
std::string client_hello(char major, char minor, const std::string& suite) {
  const std::string body =
      ""s + major + minor + std::string(32, 'r') + "\0\0\x02"s + suite + "\x01\0"s;
  return "\x16\x03\x01\0"s + static_cast<char>(body.size() + 4) + "\x01\0\0"s +
         static_cast<char>(body.size()) + body;
}

TEST_CASE(
    "net/transport/tls: callers with garbage, old TLS versions or slow handshakes are "
    "disconnected") {
  tcp_transport network;
  const endpoint_options soon = {.handshake_timeout = duration::milliseconds(500),
                                 .heartbeat_interval = duration::milliseconds(100)};
  // A slow machine must not turn the other reasons into timeouts.
  const endpoint_options late = {.handshake_timeout = duration::seconds(600)};
  tls_node pairs[2][2] = {{{network, ours("a"), {}, late}, {network, ours("b"), {}, late}},
                          {{network, ours("a"), {}, soon}, {network, ours("b"), {}, soon}}};
  const std::string hello = client_hello('\x03', '\x03', "\xC0\x2B");
  struct {
    std::string text;
    std::size_t piece;
    std::string reason;
  } const cases[] = {
      {"GET / HTTP/1.1\r\nHost: x\r\n\r\n", 1000, "the peer does not use TLS: http request"},
      {std::string(100'000, '\xFF'), 100'000, "the peer does not use TLS: "},
      {std::string(100'000, '\0'), 100'000, "the peer does not use TLS: "},
      {"\x16\x03\x01\xFF\xFF"s + std::string(70'000, 'x'), 70'000, "TLS: "},
      {client_hello('\x03', '\x02', "\xC0\x09"), 1000, "TLS: unsupported protocol"},
      {client_hello('\x03', '\x03', std::string("\0\x2F", 2)), 1000, "TLS: no shared cipher"},
      {hello.substr(0, 1), 1000, "the handshake has timed out"},
      {hello.substr(0, hello.size() - 1), 1000, "the handshake has timed out"},
      {hello, 1, "the handshake has timed out"},
      {"", 1, "the handshake has timed out"},
  };
  for (const auto& each : cases) {
    CAPTURE(each.reason);
    tls_node* const nodes = pairs[each.reason == "the handshake has timed out" ? 1 : 0];
    tls_node& a = nodes[0];
    tls_node& b = nodes[1];
    b.peer.refusals.clear();
    stranger x(network, b.address, each.text, each.piece);
    CHECK(serves(network, a, b));
    CHECK(run_until(network,
                    [&] { return x.is_closed && net_node::has(b.peer.refusals, each.reason); }));
    CHECK(serves(network, a, b));
    CHECK(b.peer.at.connections() == 1);
  }
}

TEST_CASE("net/transport/tls: idle callers are limited in number, and peers are still served") {
  tcp_transport network;
  // The timeout is so long that only the limit closes connections, even on a slow machine.
  const endpoint_options no_timeout = {.handshake_timeout = duration::seconds(600)};
  tls_node a(network, ours("a"));
  tls_node b(network, ours("b"), {}, no_timeout);
  REQUIRE(serves(network, a, b));
  std::vector<std::unique_ptr<stranger>> idle;
  for (int count = 0; count < 1000; ++count) {
    idle.push_back(std::make_unique<stranger>(network, b.address, "", 1));
    if (count % 100 == 0) {
      CHECK(serves(network, a, b));
    }
  }
  const auto closed_count = [&] {
    std::size_t count = 0;
    for (const auto& each : idle) {
      count += each->is_closed ? 1 : 0;
    }
    return count;
  };
  CHECK(run_until(network, [&] { return closed_count() == 1000 - 256; }));
  CHECK(b.peer.at.connections() == 257);
  CHECK(serves(network, a, b));
  CHECK(serves(network, b, a));
}

TEST_CASE("net/transport/tls: changed files are used for new connections") {
  const support::folder own;
  const auto files = [&](const std::string& name) {
    return tls_options{own.file(name + ".ca"), own.file(name + ".pem"), own.file(name + ".key")};
  };
  certificates::copy(ours("a"), files("a"));
  certificates::copy(ours("elsewhere"), files("b"));
  tcp_transport network;
  std::vector<std::string> reports;
  tls_node a(network, files("a"), {}, hasty);
  tls_node b(network, files("b"),
             {.report = [&](std::string_view reason) { reports.emplace_back(reason); }}, hasty);
  REQUIRE(a.peer.send(b.address, "now or later"));
  REQUIRE(run_until(network, [&] { return net_node::has(a.peer.events, "IP address mismatch"); }));
  certificates::copy(ours("b"), files("b"));
  REQUIRE(run_until(network, [&] { return b.peer.got[a.address].size() == 1; }));
  CHECK(reports.empty());

  SUBCASE("a broken file is reported once, and the old one stays in use") {
    own.put(files("b").key_file, "nothing");
    CHECK_THROWS_AS(b.secure.reload(), casty::error);
    own.put(files("b").certificate_file, "nothing\n");
    a.peer.at.forget(b.address);
    CHECK(serves(network, b, a));
    REQUIRE(reports.size() == 1);
    CHECK(reports.front().find("b.pem: cannot read a certificate") != std::string::npos);
    b.peer.at.forget(a.address);
    CHECK(serves(network, b, a));
    CHECK(reports.size() == 1);  // reported once for the same files
  }
  SUBCASE("the CA can change") {
    certificates::copy(made().of("theirs", "x"), files("b"));
    CHECK(serves(network, a, b));  // over the existing connection
    a.peer.at.forget(b.address);
    REQUIRE(b.peer.send(a.address, "x"));
    CHECK(run_until(network, [&] {
      return net_node::has(b.peer.events, "'CN=a' is refused: unable to get local issuer");
    }));
    certificates::copy(made().of("theirs", "x"), files("a"));
    CHECK(run_until(network, [&] { return a.peer.got[b.address].size() == 1; }));
  }
  SUBCASE("reload reads them at once") {
    b.secure.reload();
    CHECK(serves(network, b, a));
  }
}

TEST_CASE("net/transport/tls: an unusable file throws an error with its name") {
  const certificates& files = made();
  files.put("empty", "");
  files.put("garbage.pem", "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n");
  files.openssl("ec -in ours/a.key -aes128 -passout pass:x -out locked.key");
  files.openssl("genpkey -algorithm RSA -out rsa.key");
  const tls_options good = ours("a");
  const auto options_with = [&](std::string tls_options::* which, const std::string& name) {
    tls_options bad = good;
    bad.*which = files.file(name);
    return bad;
  };
  struct {
    tls_options files;
    std::string reason;
  } const cases[] = {
      {options_with(&tls_options::ca_file, "none"),
       "none: cannot read a certificate of a CA: No such"},
      {options_with(&tls_options::ca_file, "empty"), "empty: cannot read a certificate of a CA"},
      {options_with(&tls_options::ca_file, "garbage.pem"),
       "garbage.pem: cannot read a certificate of a CA: header"},
      {options_with(&tls_options::certificate_file, "none"),
       "none: cannot read a certificate: No such"},
      {options_with(&tls_options::certificate_file, "empty"), "empty: cannot read a certificate"},
      {options_with(&tls_options::certificate_file, "garbage.pem"),
       "garbage.pem: cannot read a certificate: header"},
      {options_with(&tls_options::key_file, "none"),
       "none: cannot read the key of the certificate: No s"},
      {options_with(&tls_options::key_file, "ours/a.pem"),
       "a.pem: cannot read the key of the certificate"},
      {options_with(&tls_options::key_file, "locked.key"),
       "locked.key: cannot read the key of the certificate"},
      {options_with(&tls_options::key_file, "ours/b.key"),
       "b.key: cannot read the key of the certificate"},
      {options_with(&tls_options::key_file, "rsa.key"),
       "rsa.key: the key belongs to another certificate"},
  };
  tcp_transport network;
  for (const auto& each : cases) {
    CAPTURE(each.reason);
    std::string message;
    try {
      const tls_transport refused(network, each.files);
    } catch (const casty::error& failed) {
      message = failed.what();
    }
    CAPTURE(message);
    CHECK(message.find(each.reason) != std::string::npos);
  }
}

TEST_CASE("net/transport/tls: addresses and connection errors are those of the transport below") {
  tcp_transport network;
  tls_transport secure(network, ours("a"));
  for (const char* bad : {"nowhere", "[]:1", ".:1", ".example.org:1"}) {
    CAPTURE(bad);
    CHECK_THROWS_AS((void)secure.connect(bad, [](auto, auto) {}), casty::error);
  }
  CHECK_THROWS_AS((void)secure.listen("nowhere", [](auto) {}), casty::error);
  std::string reports;
  const auto call = secure.connect(free_address(network),
                                   [&](std::unique_ptr<stream> got, std::string_view reason) {
                                     CHECK(got == nullptr);
                                     reports = reason;
                                   });
  CHECK(run_until(network, [&] { return reports == casty::net::connection_refused; }));
}

}  // namespace
