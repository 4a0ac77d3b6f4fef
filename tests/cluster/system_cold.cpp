#include "casty/cluster/system.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <unistd.h>

#include "casty/cluster.hpp"
#include "net/transport/network_thread.hpp"
#include "net/transport/tcp.hpp"
#include "remote/node.hpp"

namespace {

using casty::actor_ref;
using casty::behavior;
using casty::duration;
namespace behaviors = casty::behaviors;
namespace net = casty::net;

constexpr std::uint32_t senders = 64;
#ifdef CASTY_SANITIZED
constexpr std::uint32_t lines_each = 100;
#else
constexpr std::uint32_t lines_each = 1'563;  // 100,032 lines in total
#endif

// Lines of one sender must arrive in order, without gaps.
struct Line {
  std::uint32_t sender;
  std::uint32_t number;
  std::string text;
};
struct GetHeard {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Listener : casty::protocol<Line, GetHeard> {};

behavior<Listener> listener() {
  struct Heard {
    std::vector<std::uint32_t> next = std::vector<std::uint32_t>(senders);
    std::uint64_t in_order = 0;
  };
  return behaviors::with_state<Listener>(
      Heard{},
      [](Heard& heard, const Line& m) {
        heard.in_order += heard.next[m.sender]++ == m.number ? 1 : 0;
        return behaviors::same;
      },
      [](Heard& heard, const GetHeard& m) {
        m.reply_to.tell(heard.in_order);
        return behaviors::same;
      });
}

struct Begin {
  actor_ref<Listener> to;
  casty::reply_to<std::uint32_t> reply_to;
};
behavior<Begin> sender(std::uint32_t self) {
  return behaviors::receive<Begin>([self](const Begin& m) {
    for (std::uint32_t number = 0; number < lines_each; ++number) {
      m.to.tell<Line>(self, number, "hello");
    }
    m.reply_to.tell(lines_each);
    return behaviors::same;
  });
}

// A ref that a third node passes on. The receiver is not connected to the node of the ref.
struct Hand {
  actor_ref<Listener> whom;
};

casty::cluster_options options() {
  return {.name = "test", .secret = "sesame", .workers = 2, .log = casty::log_level::error};
}

/// A TCP transport that counts accepted connections, and can delay them.
class counted_tcp final : public net::transport {
 public:
  std::unique_ptr<net::operation> listen(
      const std::string& address,
      std::function<void(std::unique_ptr<net::stream>)> called) override {
    called_ = std::move(called);
    return tcp.listen(address, [this](std::unique_ptr<net::stream> call) {
      ++accepted;
      held_.push_back(std::move(call));
      hand_on();
    });
  }
  void open(bool is_open) {
    post([this, is_open] {
      is_open_ = is_open;
      hand_on();
    });
  }
  std::unique_ptr<net::operation> connect(
      const std::string& address,
      std::function<void(std::unique_ptr<net::stream>, std::string_view)> done) override {
    return tcp.connect(address, std::move(done));
  }
  std::unique_ptr<net::operation> resolve(const std::string& host,
                                          net::resolved_addresses done) override {
    return tcp.resolve(host, std::move(done));
  }
  std::unique_ptr<net::operation> after(duration span, std::function<void()> then) override {
    return tcp.after(span, std::move(then));
  }
  void post(std::function<void()> task) override { tcp.post(std::move(task)); }
  [[nodiscard]] duration now() const override { return tcp.now(); }
  [[nodiscard]] std::uint64_t random() override { return tcp.random(); }

  std::atomic<std::size_t> accepted = 0;  // ever
  net::tcp_transport tcp;

 private:
  void hand_on() {
    for (auto& each : is_open_ ? std::exchange(held_, {}) : decltype(held_){}) {
      called_(std::move(each));
    }
  }

  std::function<void(std::unique_ptr<net::stream>)> called_;
  std::vector<std::unique_ptr<net::stream>> held_;
  bool is_open_ = true;
};

/// A node over this transport, with a listener.
struct counted_node {
  counted_node()
      : system(casty::system_options{.name = "test", .workers = 1}),
        node(std::make_unique<casty::remote::node>(
            system, transport,
            casty::remote::node_settings{
                .credentials = {{address(), net::new_incarnation()}, "test", "sesame"}})) {
    node->listen(transport.tcp.listens_at());
    system.spawn(listener(), "listener");
    running = std::make_unique<net::network_thread>(transport.tcp);
  }
  ~counted_node() {
    (void)system.terminate();
    running.reset();
  }
  /// Closes the connections without a goodbye.
  void crash() {
    running.reset();
    (void)system.terminate();
    node.reset();
  }
  std::string address() {
    const auto probe = transport.tcp.listen("127.0.0.1:0", [](auto) {});
    return transport.tcp.listens_at();
  }

  counted_tcp transport;
  casty::actor_system system;
  std::unique_ptr<casty::remote::node> node;
  std::unique_ptr<net::network_thread> running;
};

std::int64_t resident_bytes() {
  std::int64_t whole = 0;
  std::int64_t resident = 0;
  std::ifstream("/proc/self/statm") >> whole >> resident;
  return resident * ::sysconf(_SC_PAGESIZE);
}
void check_grown(std::int64_t from, std::int64_t to, std::int64_t mib_max) {
  const std::int64_t mib = (to - from) >> 20;
  MESSAGE("resident memory has grown by " << mib << " MiB");
#ifndef CASTY_SANITIZED  // sanitizers keep freed memory
  CHECK(mib <= mib_max);
#else
  (void)mib_max;
#endif
}

TEST_CASE("cluster/system: 64 actors can send to a new node at once, over one connection") {
  counted_node remote;
  const std::string address = remote.transport.tcp.listens_at();
  casty::clustered_actor_system local(options());
  casty::clustered_actor_system third(options());
  std::promise<actor_ref<Listener>> handed;
  local.spawn(behaviors::receive<Hand>([&](const Hand& m) {
                handed.set_value(m.whom);
                return behaviors::same;
              }),
              "taker");
  const auto known = third.lookup<Listener>("/user/listener", address).get();
  const auto taker = third.lookup<Hand>("/user/taker", local.address()).get();
  remote.transport.open(false);
  const std::size_t accepted_before = remote.transport.accepted;
  const std::int64_t resident = resident_bytes();

  // All lines are sent before the connection is accepted.
  taker.tell(Hand{known});
  const actor_ref<Listener> target = handed.get_future().get();
  std::vector<casty::future<std::uint32_t>> sent;
  for (std::uint32_t number = 0; number < senders; ++number) {
    sent.push_back(
        local.ask<Begin>(local.spawn(sender(number)), target).within(duration::seconds(60)));
  }
  for (auto& each : sent) {
    REQUIRE(each.get() == lines_each);
  }
  check_grown(resident, resident_bytes(), 32);
  remote.transport.open(true);
  CHECK(local.ask<GetHeard>(target).within(duration::seconds(60)).get() == senders * lines_each);
  CHECK(remote.transport.accepted - accepted_before == 1);  // all messages to actors use one lane
  check_grown(resident, resident_bytes(), 32);
}

TEST_CASE(
    "cluster/system: messages to a lost node are bounded, and all of them are accounted for") {
  // The two halves have their own nodes, because a slow machine cannot fill the buffers in time.
  bool is_ever_lost = false;
  SUBCASE("while the node is unreachable") { is_ever_lost = false; }
  SUBCASE("until the node is lost") { is_ever_lost = true; }
  auto chosen = options();
  chosen.unreachable_timeout = duration::seconds(is_ever_lost ? 2 : 3600);
  casty::clustered_actor_system local(chosen);
  counted_node remote;
  const auto target =
      local.lookup<Listener>("/user/listener", remote.transport.tcp.listens_at()).get();
  std::promise<casty::node_lost> lost;
  local.event_stream().subscribe([&](const casty::node_lost& event) { lost.set_value(event); });
  std::future<casty::node_lost> is_lost = lost.get_future();
  const auto counts_before = local.counts();
  remote.crash();
  const std::int64_t resident = resident_bytes();
  std::int64_t most = resident;
  std::uint64_t accepted = 0;
  std::uint64_t refused = 0;
  const std::string text(1000, 'x');
  const auto tell_until = [&](auto is_over) {
    while (!is_over()) {
      ++(target.try_tell(Line{0, 0, text}) ? accepted : refused);
      if ((accepted + refused) % 50'000 == 0) {
        most = std::max(most, resident_bytes());
      }
    }
  };
  const auto has_lost = [&] {
    return is_lost.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  };
  // At most 64 MiB wait for an acknowledgement, 1 MiB before them, and 65,536 lines in the proxy.
  tell_until([&] { return refused > 100'000 || has_lost(); });
  if (!is_ever_lost) {
    CHECK(refused > 100'000);
    CHECK(accepted < 140'000);
    check_grown(resident, most, 160);
    return;
  }
  tell_until(
      has_lost);  // lines that are accepted while the node is declared lost become dead letters
  check_grown(resident, most, 160);
  const casty::node_lost event = is_lost.get();
  REQUIRE(local.drain(duration::seconds(30)));
  // `late_reply` counts notices about capacity to the stopped proxy, not messages of actors.
  const auto counts_after = local.counts();
  const std::uint64_t dead = counts_after.dead - counts_before.dead -
                             counts_after.dead_of(casty::dead_letter_reason::late_reply);
  CHECK(event.unsent + event.unknown + dead == accepted);
}

}  // namespace
