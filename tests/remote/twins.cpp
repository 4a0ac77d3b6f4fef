// Messages that share their name, and failures that cross a connection.
#include "remote/twins.hpp"

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace twins_test {

template <class Tag, class Value = long>
struct Set {
  Value value;
};
template <class Tag>
struct Get {
  casty::reply_to<long> reply_to;
};
struct Price;
struct Stock;

}  // namespace twins_test

template <class Tag, class Value>
struct casty::schema<twins_test::Set<Tag, Value>> {
  static constexpr std::string_view name = "Set";
};
template <class Tag>
struct casty::schema<twins_test::Get<Tag>> {
  static constexpr std::string_view name = "Get";
};

// These protocols have twins on purpose. A pragma would not reach into the precompiled header.
template <class Second>
struct casty::two_messages_of_one_name<twins_test::Set<twins_test::Price>, Second> {
  template <class...>
  static constexpr void warning() {}
};
template <class First, class Second>
struct casty::two_messages_of_one_name<casty::detail::routed<First>, Second> {
  template <class...>
  static constexpr void warning() {}
};

namespace twins_test {

using namespace std::chrono_literals;
using casty::errc;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

using SetName = Set<Price, std::string>;  // the same name, but other fields
struct Plan {
  casty::reply_to<casty::done> reply_to;
};
struct Refuse {
  errc code;
  casty::reply_to<long> reply_to;
};
struct Throw {
  casty::reply_to<long> reply_to;
};
struct Shelf
    : casty::protocol<Set<Price>, Set<Stock>, SetName, Get<Price>, Get<Stock>, Refuse, Throw> {};
struct Item : casty::protocol<Set<Price>, Set<Stock>, SetName, Plan, Refuse> {};
struct Changed {};
using Handled = std::vector<std::string>;

namespace {

constexpr casty::entity_type<Item> items("items");

casty::behavior<Shelf> shelf(Handled& handled) {
  return behaviors::receive<Shelf>(
      [&handled](Set<Price> /*m*/) { handled.emplace_back("price"); },
      [&handled](Set<Stock> /*m*/) { handled.emplace_back("stock"); },
      [&handled](const SetName& /*m*/) { handled.emplace_back("name"); },
      [](const Get<Price>& /*m*/) { return 499L; }, [](const Get<Stock>& /*m*/) { return 7L; },
      [](const Refuse& m) -> casty::result<long> { return casty::error(m.code, "sold out"); },
      [](const Throw& /*m*/) -> long { throw std::runtime_error("collapsed"); });
}

casty::entity_behavior<Item> item(Handled& handled) {
  using Context = casty::entity_context<Item, Changed>;
  return behaviors::entity(
      0, casty::on_event<Changed>([](int& /*state*/, Changed /*e*/) {}),
      casty::on_command<Item>([&handled](Set<Price> /*m*/) { handled.emplace_back("price"); },
                              [&handled](Set<Stock> /*m*/) { handled.emplace_back("stock"); },
                              [&handled](const SetName& /*m*/) { handled.emplace_back("name"); },
                              [](Context& ctx, const Plan& /*m*/) {
                                ctx.reminders().once("restock", Set<Stock>{7}, 1s);
                                ctx.reminders().once("rename", SetName{"tea"}, 2s);
                              },
                              [&handled](const Refuse& m) -> casty::result<long> {
                                handled.emplace_back("refuse");
                                return casty::error(m.code, "sold out");
                              }));
}

// Node 1 has the actor "shelf".
struct Shop {
  void run(const std::function<void(simulation::cluster&, casty::actor_ref<Shelf>)>& scenario) {
    simulation::options options = support::three_founders(1);
    options.length = {};
    options.node.storage = "sqlite:events";
    const auto start = [this](simulation::node& node) {
      (void)node.system().host(items, item(handled), {.num_shards = 6});
      if (node.number() == 1) {
        node.system().spawn(shelf(handled), "shelf");
      }
      node.system().started();
    };
    (void)simulation::run(log.with(options), start, [&](simulation::cluster& c) {
      c.run_for(10s);
      scenario(c, c[0].system().lookup<Shelf>("/user/shelf", simulation::address_of(1)).get());
    });
  }

  Handled handled;
  support::recorded_log log;
};

std::string text_of(const casty::result<long>& outcome) { return outcome.exception().what(); }

TEST_CASE_FIXTURE(Shop,
                  "remote/twins: twins are refused, and other messages of their name arrive") {
  run([](simulation::cluster& c, casty::actor_ref<Shelf> remote) {
    remote.tell(Set<Price>{499});
    remote.tell(Set<Stock>{7});
    remote.tell(SetName{"tea"});

    CHECK(c[0].system().ask<Get<Stock>>(remote).wait().error() == errc::schema_mismatch);
    c.run_for(1s);
  });

  CHECK(handled == Handled{"name"});
  CHECK(log.has_in_field("twins_test::Stock"));
}

TEST_CASE_FIXTURE(Shop, "remote/twins: a reminder never reaches the handler of its twin") {
  run([](simulation::cluster& c, casty::actor_ref<Shelf> /*remote*/) {
    c[0].system().ask<Plan>(items["tea"]).get();
    c.run_for(20s);
  });

  CHECK(handled == Handled{"name"});
  CHECK(log.has_in_field("give each one its own name"));
}

TEST_CASE_FIXTURE(Shop, "remote/failure_notice: a given failure keeps its code and text") {
  run([](simulation::cluster& c, casty::actor_ref<Shelf> remote) {
    for (const errc code : {errc::bad_argument, errc::conflict, errc::timeout}) {
      const casty::result<long> outcome = c[0].system().ask<Refuse>(remote, code).wait();

      CHECK(outcome.error() == code);
      CHECK(text_of(outcome).ends_with("sold out"));
    }
  });
}

TEST_CASE_FIXTURE(Shop, "sharding/shard_requests: a given failure is not retried") {
  run([](simulation::cluster& c, casty::actor_ref<Shelf> /*remote*/) {
    for (unsigned node = 0; node < 3; ++node) {
      for (const errc code : {errc::unavailable, errc::conflict, errc::mailbox_full}) {
        const casty::result<long> outcome = c[node].system().ask<Refuse>(items["tea"], code).wait();

        CHECK(outcome.error() == code);
        CHECK(text_of(outcome).ends_with("sold out"));
      }
    }
  });

  CHECK(handled == Handled(9, "refuse"));
}

TEST_CASE_FIXTURE(Shop, "remote/node: the asker and the watchers get the text of an exception") {
  run([](simulation::cluster& c, casty::actor_ref<Shelf> remote) {
    auto end = c[0].system().when_stopped(remote);
    c.run_for(1s);

    CHECK(text_of(c[0].system().ask<Throw>(remote).wait()).ends_with("collapsed"));
    CHECK(casty::detail::text_of_exception(end.get().failure()) ==
          "casty: handler_failed: collapsed");
  });
}

TEST_CASE_FIXTURE(Shop, "remote/node: the actors of a lost node end with unavailable") {
  run([](simulation::cluster& c, casty::actor_ref<Shelf> remote) {
    auto end = c[0].system().when_stopped(remote);

    c[1].kill();

    CHECK(casty::detail::text_of_exception(end.get().failure()).starts_with("casty: unavailable"));
  });
}

}  // namespace

}  // namespace twins_test
