#include "casty/cluster/system.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "net/transport/tcp.hpp"
#include "support/certificates.hpp"

namespace {

using casty::actor_ref;
using casty::behavior;
using casty::duration;
using casty::errc;
namespace behaviors = casty::behaviors;

struct Line {
  std::uint32_t sender;
  std::uint32_t number;
  std::string text;
};
struct GetFlaws {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Stop {};
struct Listener : casty::protocol<Line, GetFlaws, Stop> {};

struct Heard {
  std::vector<std::uint32_t> next = std::vector<std::uint32_t>(64);
  std::uint64_t lines = 0;
  std::uint64_t flaws = 0;
};

behavior<Listener> listener(std::shared_ptr<std::atomic<std::uint64_t>> lines) {
  return behaviors::with_state<Listener>(
      Heard{},
      [lines](Heard& heard, const Line& m) {
        heard.flaws += heard.next[m.sender]++ == m.number ? 0 : 1;
        lines->fetch_add(1);
        return behaviors::same;
      },
      [](Heard& heard, const GetFlaws& m) {
        m.reply_to.tell(heard.flaws);
        return behaviors::same;
      },
      [](Heard&, Stop) { return behaviors::stopped; });
}

// Never replies.
behavior<GetFlaws> silent() {
  return behaviors::with_state<GetFlaws>(
      std::vector<casty::reply_to<std::uint64_t>>{},
      [](std::vector<casty::reply_to<std::uint64_t>>& waiting, const GetFlaws& m) {
        waiting.push_back(m.reply_to);
        return behaviors::same;
      });
}

casty::cluster_options options() {
  return {.name = "test", .secret = "sesame", .workers = 1, .log = casty::log_level::error};
}

TEST_CASE("cluster/system: messages sent before a node terminates arrive") {
  casty::clustered_actor_system remote_node(options());
  const auto lines = std::make_shared<std::atomic<std::uint64_t>>(0);
  remote_node.spawn(listener(lines), "listener");
  for (std::uint32_t each = 0; each < 5; ++each) {
    casty::clustered_actor_system local_node(options());
    const auto remote_listener =
        local_node.lookup<Listener>("/user/listener", remote_node.address()).get();
    for (std::uint32_t number = 0; number < 1000; ++number) {
      remote_listener.tell(Line{each, number, "last words"});
    }
  }
  REQUIRE(remote_node.drain());
  CHECK(*lines == 5000);
}

struct Watcher : casty::protocol<casty::terminated> {};

TEST_CASE("cluster/system: a node that terminates notifies watchers and askers") {
  std::promise<void> is_watching;
  std::promise<void> notified;
  auto patient = options();
  patient.unreachable_timeout = duration::seconds(3600);  // so only the goodbye can notify
  casty::clustered_actor_system home(patient);
  auto remote = std::make_unique<casty::clustered_actor_system>(options());
  remote->spawn(silent(), "silent");
  const auto target = home.lookup<GetFlaws>("/user/silent", remote->address()).get();
  home.spawn(behaviors::setup<Watcher>([&](casty::actor_context<Watcher>& ctx) {
    ctx.watch(target);
    is_watching.set_value();
    return behaviors::receive<Watcher>([&](const casty::terminated&) {
      notified.set_value();
      return behaviors::same;
    });
  }));
  is_watching.get_future().wait();
  auto asked = home.ask<GetFlaws>(target).within(duration::seconds(3600));

  SUBCASE("by its destructor") { remote.reset(); }
  SUBCASE("by terminate") { REQUIRE(remote->terminate()); }

  CHECK(notified.get_future().wait_for(std::chrono::seconds(60)) == std::future_status::ready);
  CHECK(asked.is_ready_within(duration::seconds(60)));
  CHECK(home.ask<GetFlaws>(target).wait().error() == errc::dead_target);
}

TEST_CASE("cluster/system: nodes with another cluster name or secret cannot connect") {
  casty::clustered_actor_system local_node(options());
  const auto lines = std::make_shared<std::atomic<std::uint64_t>>(0);
  auto other_name = options();
  other_name.name = "other";
  auto other_secret = options();
  other_secret.secret = "mustard";
  for (const casty::cluster_options& other : {other_name, other_secret}) {
    casty::clustered_actor_system remote_node(other);
    remote_node.spawn(listener(lines), "listener");
    CHECK(local_node.lookup<Listener>("/user/listener", remote_node.address())
              .within(duration::milliseconds(300))
              .wait()
              .error() == errc::timeout);
  }
}

TEST_CASE("cluster/system: the error of a lookup gives the reason if the nodes refuse each other") {
  std::promise<void> refused;
  auto with_log = options();
  with_log.log = casty::log_level::warning;
  with_log.log_to =
      [&, is_first = std::make_shared<std::atomic<bool>>(true)](const casty::log_line& line) {
        if (line.text == "a node was refused" && is_first->exchange(false)) {
          refused.set_value();
        }
      };
  auto other_secret = options();
  other_secret.secret = "mustard";
  casty::clustered_actor_system local_node(with_log);
  const casty::clustered_actor_system remote_node(other_secret);
  const auto lookup = [&] {
    return local_node.lookup<Listener>("/user/listener", remote_node.address());
  };
  const auto first = lookup();
  refused.get_future().wait();

  CHECK_THROWS_WITH_AS((void)lookup().within(duration::milliseconds(10)).get(),
                       doctest::Contains("have different secrets"), casty::error);
}

TEST_CASE("cluster/system: nodes with certificates connect, and refuse nodes without") {
  const support::certificates files;
  files.make_ca("ca");
  files.make_node("ca", "node", "--host 127.0.0.1");
  const casty::net::tls_options made = files.of("ca", "node");
  auto with_tls = options();
  with_tls.tls = casty::tls_files{made.ca_file, made.certificate_file, made.key_file};
  casty::clustered_actor_system local_node(with_tls);
  casty::clustered_actor_system remote_node(with_tls);
  casty::clustered_actor_system plain(options());
  const auto lines = std::make_shared<std::atomic<std::uint64_t>>(0);
  remote_node.spawn(listener(lines), "listener");
  const auto remote_listener =
      local_node.lookup<Listener>("/user/listener", remote_node.address()).get();
  remote_listener.tell(Line{0, 0, "hello"});
  CHECK(local_node.ask<GetFlaws>(remote_listener).get() == 0);
  CHECK(plain.lookup<Listener>("/user/listener", remote_node.address())
            .within(duration::milliseconds(300))
            .wait()
            .error() == errc::timeout);
  with_tls.tls->key = files.file("none");
  CHECK_THROWS_AS((casty::clustered_actor_system{with_tls}), casty::error);
}

// Returns a free port.
std::uint16_t free_port() {
  casty::net::tcp_transport probe;
  const auto listening = probe.listen("127.0.0.1:0", [](auto) {});
  const std::string& at = probe.listens_at();
  return static_cast<std::uint16_t>(std::stoul(at.substr(at.rfind(':') + 1)));
}

TEST_CASE("cluster/system: address_map replaces an advertised address when a node connects") {
  const std::string inside = "bank.example:25520";
  auto hidden = options();
  hidden.port = free_port();
  hidden.advertise = inside;
  auto outside = options();
  outside.address_map = {{inside, "127.0.0.1:" + std::to_string(hidden.port)}};
  casty::clustered_actor_system local_node(outside);
  casty::clustered_actor_system remote_node(hidden);
  const auto lines = std::make_shared<std::atomic<std::uint64_t>>(0);
  remote_node.spawn(listener(lines), "listener");
  const auto remote_listener = local_node.lookup<Listener>("/user/listener", inside).get();
  CHECK(local_node.ask<GetFlaws>(remote_listener).get() == 0);
}

TEST_CASE("cluster/system: a lookup at an invalid address fails, and other lookups still work") {
  casty::clustered_actor_system local_node(options());
  casty::clustered_actor_system remote_node(options());
  const auto lines = std::make_shared<std::atomic<std::uint64_t>>(0);
  remote_node.spawn(listener(lines), "listener");
  for (const char* bad : {"", "nowhere", "nowhere:", ":1", "[]:1"}) {
    CAPTURE(bad);
    CHECK(local_node.lookup<Listener>("/user/listener", bad).wait().error() == errc::bad_argument);
  }
  const auto remote_listener =
      local_node.lookup<Listener>("/user/listener", remote_node.address()).get();
  CHECK(local_node.ask<GetFlaws>(remote_listener).get() == 0);
}

TEST_CASE("cluster/system: a node can be configured by a file") {
  const casty::configuration from = casty::parse_config(R"toml(
[system]
name = "bank"
workers = 1
[cluster]
port = 0
advertise = "localhost:1"
secret = "sesame"
zone = "rack-7"
unreachable_timeout_seconds = 2.5
address_map = { "10.0.0.2:25520" = "localhost:2" }
[cluster.tls]
ca = "a.pem"
certificate = "b.pem"
key = "b.key"
)toml");
  casty::cluster_options made = casty::cluster_options_of(from);
  CHECK(made.name == "bank");
  CHECK(made.secret == "sesame");
  CHECK(made.zone == "rack-7");
  CHECK(made.tls->certificate == "b.pem");
  CHECK(made.unreachable_timeout == duration::milliseconds(2500));
  CHECK(made.address_map.at("10.0.0.2:25520") == "localhost:2");
  made.tls.reset();
  casty::clustered_actor_system node(made);
  CHECK(node.name() == "bank");
  CHECK(node.address() == "localhost:1");
}

TEST_CASE("cluster/system: a node is found only under its advertised address") {
  casty::clustered_actor_system local_node(options());
  casty::clustered_actor_system remote_node(options());
  const auto lines = std::make_shared<std::atomic<std::uint64_t>>(0);
  remote_node.spawn(listener(lines), "listener");
  const std::string& address = remote_node.address();
  const auto remote_listener = local_node.lookup<Listener>("/user/listener", address).get();
  const std::string alias = "localhost" + address.substr(address.rfind(':'));
  CHECK(local_node.lookup<Listener>("/user/listener", alias)
            .within(duration::milliseconds(300))
            .wait()
            .error() == errc::timeout);
  remote_listener.tell(Line{0, 0, "hello"});
  CHECK(local_node.ask<GetFlaws>(remote_listener).get() == 0);
  CHECK(*lines == 1);
}

struct LetGo {};

TEST_CASE("cluster/system: an actor of another system can destroy a node") {
  std::promise<void> has_ended;
  casty::actor_system outer({.name = "outer", .workers = 1, .log = casty::log_level::off});
  auto held = std::make_unique<casty::clustered_actor_system>(options());
  const auto holder = outer.spawn(behaviors::receive<LetGo>([&](LetGo) {
    held.reset();
    has_ended.set_value();
    return behaviors::same;
  }));
  holder.tell(LetGo{});
  has_ended.get_future().wait();
}

TEST_CASE("cluster/system: options that would have no effect are refused") {
  const casty::cluster_options ignores{.name = "bank",
                                       .config = casty::parse_config("[cluster]\nport = 26700\n")};
  CHECK_THROWS_WITH_AS(casty::clustered_actor_system{ignores},
                       "casty: bad_argument: these options ignore [cluster] of their "
                       "configuration; begin with cluster_options_of(config), and then set the "
                       "options that differ",
                       casty::error);
  const casty::cluster_options long_zone{.name = "bank", .zone = std::string(257, 'z')};
  CHECK_THROWS_WITH_AS(casty::clustered_actor_system{long_zone},
                       "casty: bad_argument: zone has 257 bytes; choose a name of at most 256",
                       casty::error);
  const casty::cluster_options no_address{.name = "bank", .seed_nodes = {"127.0.0.1"}};
  CHECK_THROWS_WITH_AS(casty::clustered_actor_system{no_address},
                       "casty: bad_argument: '127.0.0.1' is not a valid address; use HOST:PORT",
                       casty::error);
}

TEST_CASE("cluster/system: a node that others can reach needs a secret") {
  CHECK_THROWS_AS(casty::clustered_actor_system({.host = "0.0.0.0", .advertise = "here:1"}),
                  casty::error);
  casty::clustered_actor_system({.host = "0.0.0.0", .advertise = "here:1", .insecure = true});
  CHECK_THROWS_WITH_AS(
      casty::clustered_actor_system({.host = "192.0.2.1", .secret = "fifteen bytes.."}),
      "casty: bad_argument: the secret has 15 bytes; 192.0.2.1 can be reached by others, so it "
      "needs at least 16 random ones",
      casty::error);
  CHECK_THROWS_WITH_AS(
      casty::clustered_actor_system({.host = "192.0.2.1", .secret = "sixteen bytes..."}),
      doctest::Contains("unavailable"), casty::error);  // no interface of this machine
  CHECK_THROWS_WITH_AS(casty::clustered_actor_system({.previous_secret = "sesame"}),
                       doctest::Contains("previous_secret has no effect without secret"),
                       casty::error);
  CHECK_THROWS_WITH_AS(casty::clustered_actor_system({.host = "127.corp.example"}),
                       doctest::Contains("can be reached by others"), casty::error);
}

TEST_CASE("cluster/system: the host is also the advertised host, unless it means every address") {
  auto named = options();
  named.host = "localhost";
  const casty::clustered_actor_system by_name(named);
  CHECK(by_name.address().starts_with("localhost:"));
  named.host = "127.1";
  CHECK(casty::clustered_actor_system(named).address().starts_with("127.1:"));
  const casty::clustered_actor_system by_number(options());
  CHECK(by_number.address().starts_with("127.0.0.1:"));
  for (const char* host : {"0.0.0.0", "::"}) {
    CHECK_THROWS_WITH_AS(casty::clustered_actor_system({.host = host, .insecure = true}),
                         doctest::Contains("is every address of the machine"), casty::error);
  }
}

TEST_CASE("cluster/system: local actors receive messages that cannot be serialized") {
  struct Call {
    std::shared_ptr<int> count;
  };
  casty::clustered_actor_system local_node(options());
  const auto count = std::make_shared<int>(0);
  local_node
      .spawn(behaviors::receive<Call>([](const Call& m) {
               ++*m.count;
               return behaviors::same;
             }),
             "caller")
      .tell(Call{count});
  REQUIRE(local_node.drain());
  CHECK(*count == 1);
}

}  // namespace
