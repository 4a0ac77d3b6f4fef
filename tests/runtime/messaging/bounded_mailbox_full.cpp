// Slow receivers with backpressure: their senders go on, and the log names them.
#include <cstdint>
#include <memory>
#include <optional>
#include <semaphore>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::overflow;
using reason = casty::dead_letter_reason;
using support::under_seeds;

struct Item {
  int number;
};
using Numbers = std::vector<int>;

casty::spawn_options bounded(std::uint32_t capacity) {
  return {.mailbox = {.capacity = capacity, .overflow = overflow::backpressure}};
}

behavior<Item> sink(Numbers& seen) {
  return behaviors::receive<Item>([&seen](Item m) {
    seen.push_back(m.number);
    return behaviors::same;
  });
}

struct Subscribe {
  casty::actor_ref<Item> subscriber;
};
struct Topic : casty::protocol<Subscribe, Item> {};
using Subscribers = std::vector<casty::actor_ref<Item>>;

behavior<Topic> topic() {
  return behaviors::with_state<Topic>(
      Subscribers{},
      [](Subscribers& subscribers, const Subscribe& m) {
        subscribers.push_back(m.subscriber);
        return behaviors::same;
      },
      [](Subscribers& subscribers, Item m) {
        for (const auto& each : subscribers) {
          each.tell(m);
        }
        return behaviors::same;
      });
}

behavior<Item> frozen() {
  return behaviors::receive<Item>(
      [](casty::actor_context<Item>& ctx, Item) -> casty::task<behavior<Item>> {
        co_await ctx.sleep(casty::duration::seconds(3600));
        co_return behaviors::same;
      });
}

TEST_CASE(
    "runtime/messaging/bounded_mailbox: with throw_error, tell throws and keeps the message") {
  using Parcel = std::unique_ptr<int>;
  casty::testkit::test_system system(1);
  Numbers seen;
  const auto receiver =
      system.spawn(behaviors::receive<Parcel>([&seen](Parcel m) {
                     seen.push_back(*m);
                     return behaviors::same;
                   }),
                   "receiver", {.mailbox = {.capacity = 1, .overflow = overflow::throw_error}});
  receiver.tell(std::make_unique<int>(1));
  Parcel second = std::make_unique<int>(2);

  CHECK_THROWS_WITH(receiver.tell(std::move(second)), doctest::Contains("/user/receiver"));
  CHECK(!receiver.try_tell(std::move(second)));
  system.drain();
  receiver.tell(std::move(second));
  system.drain();

  CHECK(seen == Numbers{1, 2});
  CHECK(system.counts().dead == 0);
}

TEST_CASE("runtime/messaging/bounded_mailbox: with throw_error, tell to a stopped actor is lost") {
  casty::testkit::test_system system(1);
  Numbers seen;
  const auto receiver =
      system.spawn(sink(seen), {}, {.mailbox = {.capacity = 1, .overflow = overflow::throw_error}});
  system.stop(receiver);
  system.drain();

  receiver.tell(Item{1});
  receiver.tell(Item{2});
  system.drain();

  CHECK(system.counts().dead == 2);
}

TEST_CASE("runtime/messaging/bounded_mailbox: a blocked subscriber does not stop its topic") {
  under_seeds<Numbers>([](auto& system, Numbers& seen) {
    const auto source = system.spawn(topic());
    source.tell(Subscribe{system.spawn(frozen(), {}, bounded(2))});
    source.tell(Subscribe{system.spawn(sink(seen))});
    Numbers expected;
    for (int number = 0; number < 100; ++number) {
      source.tell(Item{number});
      expected.push_back(number);
    }
    system.run();

    CHECK(seen == expected);
    CHECK(system.counts().dead_of(reason::overflow) >= 97);  // one is handled, if it came early
  });
}

TEST_CASE(
    "runtime/messaging/bounded_mailbox: the log names a slow receiver once, until it has kept up "
    "again") {
  std::vector<std::string> named;
  casty::testkit::test_system system(
      1, {.log_to = [&](const casty::log_line& line) { named.emplace_back(line.actor); }});
  const auto slow = system.spawn(frozen(), "slow", bounded(1));
  const auto overflow_mailbox = [&] {
    for (int number = 0; number < 10; ++number) {
      slow.tell(Item{number});
      system.run();
    }
  };

  overflow_mailbox();
  system.advance(casty::duration::seconds(5));
  overflow_mailbox();
  CHECK(named == std::vector<std::string>{"/user/slow"});

  system.advance(casty::duration::seconds(11));
  overflow_mailbox();
  // The second line has the count of those that were left out.
  CHECK(named == std::vector<std::string>{"/user/slow", "", "/user/slow"});
  system.stop(slow);
}

TEST_CASE(
    "runtime/messaging/bounded_mailbox: messages to a blocked receiver with a full mailbox are "
    "dead letters at once") {
  std::binary_semaphore begun(0);
  std::binary_semaphore end(0);
  casty::actor_system system({.name = "blocked", .workers = 1, .log = casty::log_level::off});
  const auto blocked = system.spawn(behaviors::receive<Item>([&](Item) {
                                      begun.release();
                                      end.acquire();
                                      return behaviors::stopped;
                                    }),
                                    {},
                                    {.mailbox = {.capacity = 2, .overflow = overflow::backpressure},
                                     .dispatcher = casty::dispatcher::blocking});
  blocked.tell(Item{0});
  begun.acquire();
  for (int number = 1; number <= 10; ++number) {
    blocked.tell(Item{number});
  }

  const auto sender = system.spawn(behaviors::receive<Item>([blocked](Item m) {
    blocked.tell(m);
    return behaviors::stopped;
  }));
  sender.tell(Item{11});
  const auto lost = [&] { return system.counts().dead_of(reason::overflow); };
  while (lost() != 9) {  // without a reply of the blocked actor
    std::this_thread::yield();
  }

  end.release();
  CHECK(system.drain());
  CHECK(lost() == 9);
}

TEST_CASE("runtime/messaging/bounded_mailbox: a full actor that receives the log is logged once") {
  std::optional<casty::actor_ref<Item>> logger;
  int lines = 0;
  casty::testkit::test_system system(1, {.log_to = [&](const casty::log_line&) {
                                       ++lines;
                                       logger->tell(Item{lines});
                                     }});
  logger = system.spawn(frozen(), "logger", bounded(1));

  for (int number = 0; number < 10; ++number) {
    logger->tell(Item{number});
  }
  system.run();

  CHECK(lines == 1);
  system.stop(*logger);
}

}  // namespace
