// Compares the bytes between nodes with a golden file.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/runtime/trace.hpp"
#include "support/golden.hpp"
#include "support/recorded_node.hpp"

namespace golden {

struct Deposit {
  std::int64_t cents;
  std::string note;
};
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};
// Gets no reply.
struct Ignore {
  casty::reply_to<std::int64_t> reply_to;
};
struct Account;
// The other account gets a deposit, and comes back.
struct Introduce {
  casty::actor_ref<Account> other;
  casty::reply_to<casty::actor_ref<Account>> reply_to;
};
struct Close {};
struct Account : casty::protocol<Deposit, GetBalance, Ignore, Introduce, Close> {};

// The same account, as an older program knows it.
struct OlderDeposit {
  std::int64_t cents;
};
struct OlderAccount : casty::protocol<OlderDeposit, GetBalance> {};

}  // namespace golden

template <>
struct casty::schema<golden::Deposit> {
  static constexpr bool is_exact = true;
};
template <>
struct casty::schema<golden::OlderDeposit> {
  static constexpr std::string_view name = "golden::Deposit";
};
template <>
struct casty::schema<golden::OlderAccount> {
  static constexpr std::string_view name = "golden::Account";
};

namespace {

using casty::actor_ref;
using casty::duration;
namespace behaviors = casty::behaviors;

casty::behavior<golden::Account> account() {
  return behaviors::with_state<golden::Account>(
      std::int64_t{0},
      [](std::int64_t& cents, const golden::Deposit& m) {
        cents += m.cents;
        return behaviors::same;
      },
      [](std::int64_t& cents, const golden::GetBalance& m) {
        m.reply_to.tell(cents);
        return behaviors::same;
      },
      [](std::int64_t&, const golden::Ignore&) { return behaviors::same; },
      [](std::int64_t&, const golden::Introduce& m) {
        m.other.tell(golden::Deposit{1, "introduced"});
        m.reply_to.tell(m.other);
        return behaviors::same;
      },
      [](std::int64_t&, golden::Close) { return behaviors::stopped; });
}

struct Watcher : casty::protocol<casty::terminated> {};

casty::behavior<Watcher> watcher(const actor_ref<golden::Account>& target, int& notices) {
  return behaviors::setup<Watcher>([target, &notices](casty::actor_context<Watcher>& ctx) {
    ctx.watch(target);
    return behaviors::receive<Watcher>([&notices](const casty::terminated&) {
      ++notices;
      return behaviors::same;
    });
  });
}

// By the numbers in the bytes, which never change.
std::string frame_title(std::string_view frame) {
  static constexpr std::string_view frames[] = {
      "?",       "hello",           "challenge", "proof",   "welcome", "refusal",
      "message", "acknowledgement", "heartbeat", "session", "resumed"};
  static constexpr std::string_view messages[] = {
      "?",       "tell",    "reply",     "failed ask", "hold ref",       "stopped actor",
      "lookup",  "found",   "not found", "schema",     "refused schema", "lost node",
      "goodbye", "dropped", "trace"};
  constexpr std::size_t kind_at = 4;
  constexpr std::size_t message_at = 13;
  const auto kind = static_cast<unsigned char>(frame.at(kind_at));
  std::string title(frames[kind]);
  if (frames[kind] == "message") {
    const int message = static_cast<unsigned char>(frame.at(message_at)) & 0x7F;
    title += ", " + std::string(messages[message]);
  }
  return title;
}

/// The frames that each node has written in each step. How often a node repeats a frame or sends an
/// acknowledgement depends on time, and so does the moment at which it resumes a session. So the
/// transcript has each frame once, then the resumed sessions, and the last acknowledgement.
class transcript {
 public:
  void add_step(std::string_view title) { text_ += "\n" + std::string(title) + "\n"; }
  void add(const std::string& writer, std::string_view written) {
    std::set<std::string_view> known;
    std::string resumed;
    std::string acknowledged;
    while (!written.empty()) {
      casty::wire::byte_reader head(support::bytes_of(written));
      const std::size_t length = sizeof(std::uint32_t) + head.read_number<std::uint32_t>();
      const std::string_view frame = written.substr(0, length);
      written.remove_prefix(length);
      const std::string title = frame_title(frame);
      std::string entry = "  " + writer + ": " + title + "\n";
      // The text of a refusal is for people: the kind, the number of fields and the reason remain.
      entry +=
          support::hex_dump(support::bytes_of(title == "refusal" ? frame.substr(4, 3) : frame));
      if (title == "acknowledgement") {
        acknowledged = entry;
      } else if (known.insert(frame).second) {
        (title == "resumed" ? resumed : text_) += entry;
      }
    }
    text_ += resumed + acknowledged;
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string text_ = "Frames that nodes write to each other. See tests/support/golden.hpp.\n";
};

constexpr duration step_time = duration::milliseconds(100);

struct exchange {
  explicit exchange(std::uint64_t seed) : world(seed) {}

  static casty::cluster_options options(const std::string& secret) {
    return {.name = "golden",
            .secret = secret,
            .unreachable_timeout = duration::seconds(5),
            .log = casty::log_level::off};
  }
  // A node writes the message of a `tell` when it next waits: in the step of the next ask.
  void step(std::string_view title, const std::function<void()>& act, duration span = step_time) {
    act();
    world.run_for(span);
    bytes.add_step(title);
    for (support::recorded_node* node : {&a, &b, &c}) {
      bytes.add(node->address, node->transport.take_written());
    }
  }
  [[nodiscard]] actor_ref<golden::Account> lookup() {
    return a.system.lookup<golden::Account>("/user/account", b.address).wait().value();
  }

  casty::simulation::world world;
  casty::simulation::fabric links{world};
  support::recorded_node a{world, links, options("sesame"), "a:1", 0x0A0A};
  support::recorded_node b{world, links, options("sesame"), "b:2", 0x0B0B};
  support::recorded_node c{world, links, options("other"), "c:3", 0x0C0C};
  transcript bytes;
};

void talk(exchange& nodes) {
  auto& home = nodes.a.system;
  nodes.step("A lookup opens a connection", [&] { (void)nodes.lookup(); });
  std::optional<actor_ref<golden::Account>> found;
  nodes.step("The first message of a type follows its schema", [&] {
    found = nodes.lookup();
    found->tell(golden::Deposit{100, "first"});
  });
  const actor_ref<golden::Account> remote = *found;
  nodes.step("The second message of a type", [&] { remote.tell(golden::Deposit{-1, ""}); });
  nodes.step("An ask", [&] { CHECK(home.ask<golden::GetBalance>(remote).wait().value() == 99); });
  nodes.step("An ask without a reply", [&] {
    CHECK(home.ask<golden::Ignore>(remote).wait().error() == casty::errc::no_reply);
  });
  std::int64_t balance = 0;
  const auto receiver = home.spawn(behaviors::receive<std::int64_t>([&](std::int64_t cents) {
                                     balance = cents;
                                     return behaviors::same;
                                   }),
                                   "receiver");
  nodes.step("A reply_to that is an actor", [&] { remote.tell(golden::GetBalance{receiver}); });
  nodes.step("A reply_to that ignores replies",
             [&] { remote.tell(golden::GetBalance{casty::ignored}); });
  const auto own = home.spawn(account(), "own");
  nodes.step("A ref to an actor of the sender, and back",
             [&] { CHECK(home.ask<golden::Introduce>(remote, own).wait().value() == own); });
  CHECK(balance == 99);
  nodes.step("A ref to an actor of the receiver, and back",
             [&] { CHECK(home.ask<golden::Introduce>(remote, remote).wait().value() == remote); });
}

void fail(exchange& nodes) {
  auto& home = nodes.a.system;
  nodes.step("A lookup without a result", [&] {
    const auto found = home.lookup<golden::Account>("/user/nobody", nodes.b.address).wait();
    CHECK(found.error() == casty::errc::dead_target);
  });
  nodes.step("A message of another schema", [&] {
    const auto found = home.lookup<golden::OlderAccount>("/user/account", nodes.b.address).wait();
    found.value().tell(golden::OlderDeposit{1});
  });
  nodes.step("A call with another secret", [&] {
    auto found = nodes.c.system.lookup<golden::Account>("/user/own", nodes.a.address);
  });
}

void end(exchange& nodes) {
  auto& home = nodes.a.system;
  nodes.step("A second without messages", [] {}, duration::seconds(2));
  nodes.step("Nodes that have lost each other meet again", [&] {
    nodes.links.cut(nodes.a.address, nodes.b.address);
    nodes.links.cut(nodes.b.address, nodes.a.address);
    nodes.world.run_for(duration::seconds(20));
    nodes.links.heal();
    (void)nodes.lookup();
  });
  int notices = 0;
  nodes.step("A watched actor stops", [&] {
    const auto remote = nodes.lookup();
    home.spawn(watcher(remote, notices));
    remote.tell(golden::Close{});
  });
  CHECK(notices == 1);
  nodes.step("A node terminates", [&] { (void)nodes.b.system.terminate_and_flush(); });
}

TEST_CASE("remote/node: the bytes between nodes equal the golden file, with any seed") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    exchange nodes(seed);
    nodes.b.system.spawn(account(), "account");

    talk(nodes);
    fail(nodes);
    end(nodes);

    support::check_golden("remote/golden/two_nodes.txt", nodes.bytes.text());
  }
}

TEST_CASE("remote/node: the bytes of a traced message equal their golden file") {
  exchange nodes(1);
  nodes.b.system.spawn(account(), "account");
  const actor_ref<golden::Account> remote = nodes.lookup();
  nodes.step("A lookup opens a connection", [] {});

  nodes.step("A traced message follows its context", [&] {
    const casty::trace_scope scope("00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01");
    CHECK(nodes.a.system.ask<golden::GetBalance>(remote).wait().has_value());
  });

  support::check_golden("remote/golden/trace.txt", nodes.bytes.text());
}

}  // namespace
