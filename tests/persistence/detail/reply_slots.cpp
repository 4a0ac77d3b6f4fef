// Large replies of hosted entities: they stay out of the history, and a retry still gets them.
#include "persistence/detail/reply_slots.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "casty/simulation/entity_kit.hpp"
#include "support/folder.hpp"
#include "support/simulated_members.hpp"
#include "testkit/stored_records.hpp"

namespace reply_slots_test {

using namespace std::chrono_literals;
using casty::simulation::cluster;

struct Add {
  std::string line;
  casty::reply_to<std::string> reply_to;
};
struct AddQuietly {
  casty::reply_to<bool> reply_to;
};
struct Show {
  casty::reply_to<std::string> reply_to;
};
struct Cart : casty::protocol<Add, AddQuietly, Show> {};
struct Added {
  std::string line;
};

constexpr casty::entity_type<Cart> carts("carts");
constexpr std::array storages{"sqlite:events", "postgresql://simulated"};
constexpr unsigned first_client = 3;
constexpr unsigned second_client = 4;

std::string large_line(char letter) {
  // NOLINTNEXTLINE(modernize-return-braced-init-list): braces would make a string of two characters
  return std::string(casty::detail::reply_slots::large_bytes, letter);
}

// `Add` replies with the whole cart.
casty::entity_behavior<Cart> cart(const std::function<void()>& on_add = [] {}) {
  using context = casty::entity_context<Cart, Added>;
  return casty::behaviors::entity(
      std::string(),
      casty::on_event<Added>([](std::string& lines, const Added& event) { lines += event.line; }),
      casty::on_command<Cart>(
          [on_add](context& ctx, const std::string& lines, const Add& m) {
            on_add();
            ctx.persist(Added{m.line});
            return lines + m.line;
          },
          [](context& ctx, const AddQuietly& /*m*/) {
            ctx.persist(Added{});
            return true;
          },
          [](const std::string& lines, const Show& /*m*/) { return lines; }));
}

// Three members, and two clients.
struct cart_cluster {
  explicit cart_cluster(const std::string& storage) {
    options.length = {};
    options.clients = 2;
    options.twice = true;
    options.node.data_dir = "data";
    options.node.storage = storage;
  }

  void run(const std::function<void(cluster&)>& scenario) {
    const auto start = [this](casty::simulation::node& node) {
      if (!node.is_client()) {
        const auto note_owner = [this, number = node.number()] { owner = number; };
        (void)node.system().host(carts, cart(note_owner), hosted);
        node.system().started();
      }
    };
    (void)casty::simulation::run(options, start, [&](cluster& c) {
      c.run_for(10s);
      scenario(c);
    });
  }

  // The replies arrive only from the next owner, which has recovered them.
  std::vector<std::string> add_with_lost_replies(cluster& c, unsigned sender,
                                                 const std::vector<std::string>& lines) const {
    const unsigned former_owner = owner;
    c.hold(former_owner, sender);
    std::vector<casty::future<std::string>> asks;
    asks.reserve(lines.size());
    for (const std::string& line : lines) {
      asks.push_back(c[sender].system().ask<Add>(carts["a"], line).within(60s));
    }
    c.run_for(500ms);
    c[former_owner].cut_power();
    std::vector<std::string> replies;
    replies.reserve(asks.size());
    for (casty::future<std::string>& ask : asks) {
      replies.push_back(std::move(ask).get());
    }
    return replies;
  }

  casty::simulation::options options = support::three_founders(1, 5);
  casty::entity_options hosted = {.num_shards = 3};
  unsigned owner = 0;
};

struct cart_kit {
  cart_kit() { (void)kit.system().host(carts, cart()); }

  [[nodiscard]] std::size_t bytes_in_slot(unsigned slot) {
    const auto found = casty::testkit::detail::journal_reply<casty::snapshot_result>(
        kit.system(), [&](casty::reply_to<casty::snapshot_result> to) {
          const std::string name = "casty.replies_" + std::to_string(slot) + "/carts/a";
          kit.journal()->load_snapshot(name, std::move(to));
        });
    return found.newest ? found.newest->state.bytes.size() : 0;
  }

  casty::testkit::entity_kit kit{1, casty::log_level::off};
};

TEST_CASE("persistence/reply_slots: the next owner repeats large replies, also behind a snapshot") {
  for (const char* const storage : storages) {
    for (const std::uint64_t snapshot_events : {1000U, 2U}) {
      CAPTURE(storage);
      CAPTURE(snapshot_events);
      cart_cluster t(storage);
      t.hosted.snapshots =
          casty::snapshot_policy{.events = snapshot_events, .keep = 1, .deletes_events = true};
      t.run([&](cluster& c) {
        std::string lines = c[first_client].system().ask<Add>(carts["a"], large_line('a')).get();
        const std::vector<std::string> added{"b", "c", large_line('d'), "e", "f"};

        const std::vector<std::string> replies = t.add_with_lost_replies(c, first_client, added);

        for (std::size_t at = 0; at < added.size(); ++at) {
          lines += added[at];
          CHECK(replies[at] == lines);
        }
        CHECK(c[first_client].system().ask<Show>(carts["a"]).get() == lines);
      });
    }
  }
}

TEST_CASE("persistence/reply_slots: a recovery finds the reply in a slot that has changed hands") {
  for (const char* const storage : storages) {
    for (const unsigned earlier : {first_client, second_client}) {
      const unsigned later = first_client + second_client - earlier;
      cart_cluster t(storage);
      t.run([&](cluster& c) {
        (void)c[later].system().ask<Show>(carts["a"]).get();
        (void)c[earlier].system().ask<Add>(carts["a"], large_line('a')).get();
        (void)c[earlier].system().ask<Show>(carts["a"]).get();  // frees the slot, without a record

        CHECK(t.add_with_lost_replies(c, later, {"b"}).front() == large_line('a') + 'b');
      });
    }
  }
}

TEST_CASE("persistence/reply_slots: one sender needs one slot, until a small reply clears it") {
  cart_kit t;
  for (const char letter : {'a', 'b', 'c'}) {
    REQUIRE(t.kit.ask<Add>(carts["a"], large_line(letter)));
  }
  CHECK(t.bytes_in_slot(0) / casty::detail::reply_slots::large_bytes == 3);
  CHECK(t.bytes_in_slot(1) == 0);

  REQUIRE(t.kit.ask<AddQuietly>(carts["a"]));

  CHECK(t.bytes_in_slot(0) == 0);
}

TEST_CASE("persistence/reply_slots: an erasure clears the slots that it finds in a recovery") {
  cart_kit t;
  REQUIRE(t.kit.ask<Add>(carts["a"], large_line('a')));
  t.kit.restart();
  (void)t.kit.system().host(carts, cart());
  REQUIRE(t.bytes_in_slot(0) != 0);

  (void)t.kit.system().erase(carts["a"]).get();

  CHECK(t.bytes_in_slot(0) == 0);
}

TEST_CASE(
    "persistence/reply_slots: the snapshot of an idle entity clears the slots that it omits") {
  const casty::snapshot_policy often{.events = 2};
  cart_kit t;
  REQUIRE(t.kit.ask<Add>(carts["a"], large_line('a')));
  t.kit.restart();
  (void)t.kit.system().host(carts, cart(), {.snapshots = often});
  REQUIRE(t.bytes_in_slot(0) != 0);

  REQUIRE(t.kit.ask<Show>(carts["a"]));

  CHECK(t.bytes_in_slot(0) == 0);
}

TEST_CASE("persistence/reply_slots: a reply replaces a slot that a dropped entity has left") {
  cart_kit t;
  const casty::stored_snapshot left{.sequence = 1000, .state = casty::stored_value::of(Added{})};
  t.kit.journal()->save_snapshot("casty.replies_0/carts/a", left, 1, casty::ignored);
  REQUIRE(t.bytes_in_slot(0) == left.state.bytes.size());

  REQUIRE(t.kit.ask<Add>(carts["a"], large_line('a')));

  CHECK(t.bytes_in_slot(0) > casty::detail::reply_slots::large_bytes);
}

TEST_CASE("persistence/reply_slots: a file does not grow with the replies that senders have got") {
  constexpr std::size_t commands = 60;
  const std::string megabyte(1'000'000, 'a');
  const support::folder files;
  {
    casty::clustered_actor_system node({.data_dir = files.file("data"),
                                        .log = casty::log_level::error,
                                        .storage = "sqlite:" + files.file("a.db")});
    (void)node.host(carts, cart(), {.num_shards = 1});
    node.started();
    for (std::size_t count = 0; count < commands; ++count) {
      const std::string line = count == 0 ? megabyte : "";
      REQUIRE(node.ask<Add>(carts["a"], line).within(100s).get().size() == megabyte.size());
    }
  }

  CHECK(std::filesystem::file_size(files.file("a.db")) < commands * megabyte.size() / 2);
}

}  // namespace reply_slots_test
