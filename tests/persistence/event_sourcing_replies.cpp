// Replies of event-sourced actors, to asks and to actors: when they leave, and in which order.
#include "casty/persistence/event_sourcing.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/faulty_journal.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::dead_letter_reason;
using casty::errc;
using casty::testkit::test_system;

struct Booked {
  std::int64_t amount = 0;
};
struct Delay {
  casty::reply_to<int> reply_to;
};

// Replied with 1 and 3 to `customer`, with 2 to the ask between them. An amount of 0 is not booked.
struct Book {
  std::int64_t amount;
  casty::actor_ref<int> customer;
  casty::reply_to<std::string> reply_to;
};
struct BookLater {
  casty::actor_ref<Delay> delay;
  casty::reply_to<int> reply_to;
};
struct BookOwn {
  casty::actor_ref<Delay> silent;
  casty::reply_to<int> reply_to;
};
struct Throw {
  casty::reply_to<int> reply_to;
};
struct ForwardAndThrow {
  casty::actor_ref<Delay> to;
  casty::reply_to<int> reply_to;
};
struct Forward {
  casty::actor_ref<Delay> to;
  std::int64_t amount;  // 0 is not booked
  casty::reply_to<int> reply_to;
};
struct Books : casty::protocol<Book, BookLater, BookOwn, Throw, ForwardAndThrow, Forward> {};

behavior<Books> books(casty::journal journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "books",
      .journal = std::move(journal),
      .initial_state = std::int64_t{0},
      .on_event =
          casty::on_event<Booked>([](std::int64_t sum, Booked e) { return sum + e.amount; }),
      .on_command = casty::on_command<Books>(
          [](const Book& m) -> casty::effect<Booked> {
            const casty::reply_to<int> customer = m.customer;
            customer.tell(1);
            m.reply_to.tell("2");
            customer.tell(3);
            if (m.amount == 0) {
              return behaviors::same;
            }
            return behaviors::persisted(Booked{m.amount});
          },
          [](casty::actor_context<Books>& ctx,
             const BookLater& m) -> casty::task<casty::effect<Booked>> {
            const int delayed = co_await ctx.ask<Delay>(m.delay);
            m.reply_to.tell(delayed);
            co_return behaviors::persisted(Booked{delayed});
          },
          [](casty::actor_context<Books>& ctx,
             const BookOwn& m) -> casty::task<casty::effect<Booked>> {
            casty::reply_to<int> own = casty::ignored;
            auto asked = ctx.ask(m.silent, [&own](auto reply) {
              const Delay request{reply};
              own = request.reply_to;
              return request;
            });
            own.tell(5);
            const int replied = co_await std::move(asked);
            m.reply_to.tell(replied);
            co_return behaviors::persisted(Booked{replied});
          },
          [](const Throw& m) -> casty::effect<Booked> {
            m.reply_to.tell(1);
            throw std::runtime_error("as asked");
          },
          [](ForwardAndThrow m) -> casty::effect<Booked> {
            m.to.tell(Delay{std::move(m.reply_to)});
            throw std::runtime_error("as asked");
          },
          [](Forward m) -> casty::effect<Booked> {
            m.to.tell(Delay{std::move(m.reply_to)});
            if (m.amount == 0) {
              return behaviors::same;
            }
            return behaviors::persisted(Booked{m.amount});
          }),
  });
}

struct Start {
  casty::actor_ref<Books> books;
  std::int64_t amount;
};
struct Customer : casty::protocol<Start, int> {};

constexpr int failed = -1;

// Asks, and is replied to as an actor as well: notes all in the order in which it comes.
behavior<Customer> customer(std::vector<int>& seen) {
  return behaviors::receive<Customer>(
      [](casty::actor_context<Customer>& ctx, const Start& m) {
        ctx.pipe_to_self(ctx.ask<Book>(m.books, m.amount, casty::actor_ref<int>(ctx.self())),
                         [](const casty::result<std::string>& reply) {
                           return reply ? std::stoi(*reply) : failed;
                         });
        return behaviors::same;
      },
      [&seen](int value) {
        seen.push_back(value);
        return behaviors::same;
      });
}

behavior<Delay> delay(int value) {
  return behaviors::receive<Delay>([value](const Delay& m) {
    m.reply_to.tell(value);
    return behaviors::same;
  });
}

struct world {
  std::vector<int> seen;
  std::shared_ptr<faulty_journal> journal =
      std::make_shared<faulty_journal>(casty::in_memory_journal());
  test_system system{1, {.name = "books", .log = casty::log_level::off}};
  casty::actor_ref<Books> entity =
      system.spawn(behaviors::supervise(books(journal), casty::one_for_one_strategy{}));
  casty::actor_ref<Customer> buyer = system.spawn(customer(seen));

  world() { system.run(); }
  [[nodiscard]] std::uint64_t withdrawn() const {
    return system.counts().dead_of(dead_letter_reason::withdrawn);
  }
  void check_all_accounted_for() {
    CHECK(system.drain());
    const auto counts = system.counts();
    CHECK(counts.waiting == 0);
    CHECK(counts.sent == counts.handled + counts.dead);
  }
};

TEST_CASE(
    "persistence/event_sourcing: replies to asks and actors are sent in order, once events are "
    "durable") {
  world fixture;
  fixture.journal->hold();
  fixture.buyer.tell(Start{fixture.entity, 5});
  fixture.system.run();
  REQUIRE(fixture.journal->held() == 1);
  CHECK(fixture.seen.empty());

  fixture.journal->go_on();
  fixture.check_all_accounted_for();
  CHECK(fixture.seen == std::vector<int>{1, 2, 3});
  CHECK(fixture.withdrawn() == 0);
}

TEST_CASE("persistence/event_sourcing: replies of a command without events are sent in order") {
  world fixture;
  fixture.buyer.tell(Start{fixture.entity, 0});
  fixture.check_all_accounted_for();
  CHECK(fixture.seen == std::vector<int>{1, 2, 3});
}

TEST_CASE("persistence/event_sourcing: replies to actors are dead letters if persisting fails") {
  world fixture;
  std::vector<std::string> letters;
  fixture.system.event_stream().subscribe([&](const casty::dead_letter& letter) {
    letters.push_back(std::string(letter.message) + ": " +
                      std::string(casty::to_string(letter.reason)));
  });
  fixture.journal->fail_with({errc::full, "no room"});
  fixture.buyer.tell(Start{fixture.entity, 5});
  fixture.check_all_accounted_for();
  CHECK(fixture.seen == std::vector<int>{failed});
  CHECK(fixture.withdrawn() == 2);
  CHECK(std::count(letters.begin(), letters.end(), "int: withdrawn") == 2);

  fixture.buyer.tell(Start{fixture.entity, 5});  // it has restarted
  fixture.check_all_accounted_for();
  CHECK(fixture.seen == std::vector<int>{failed, 1, 2, 3});
}

TEST_CASE("persistence/event_sourcing: replies to actors are not sent if the command throws") {
  world fixture;
  const casty::actor_ref<int> buyer = fixture.buyer;
  fixture.entity.tell(Throw{buyer});
  fixture.check_all_accounted_for();
  CHECK(fixture.seen.empty());
  CHECK(fixture.withdrawn() == 1);
}

TEST_CASE(
    "persistence/event_sourcing: replies to actors are not sent if the actor stops meanwhile") {
  world fixture;
  fixture.journal->hold();
  fixture.buyer.tell(Start{fixture.entity, 5});
  fixture.system.run();
  fixture.system.stop(fixture.entity);
  fixture.system.run();
  fixture.journal->go_on();
  fixture.check_all_accounted_for();
  CHECK(fixture.seen == std::vector<int>{failed});
  CHECK(fixture.withdrawn() == 2);
}

TEST_CASE("persistence/event_sourcing: a reply to an actor after an await waits, too") {
  world fixture;
  const casty::actor_ref<int> buyer = fixture.buyer;
  const auto delays = fixture.system.spawn(delay(4));
  fixture.journal->hold();
  fixture.entity.tell(BookLater{delays, buyer});
  fixture.system.run();
  REQUIRE(fixture.journal->held() == 1);
  CHECK(fixture.seen.empty());
  fixture.journal->go_on();
  fixture.check_all_accounted_for();
  CHECK(fixture.seen == std::vector<int>{4});
}

// It would wait for the end of the command, and the command for it.
TEST_CASE("persistence/event_sourcing: a reply to the actor's own ask does not wait") {
  world fixture;
  const casty::actor_ref<int> buyer = fixture.buyer;
  const auto delays = fixture.system.spawn(behaviors::receive<Delay>(behaviors::ignore<Delay>));
  fixture.entity.tell(BookOwn{delays, buyer});
  fixture.check_all_accounted_for();
  CHECK(fixture.seen == std::vector<int>{5});
}

TEST_CASE("persistence/event_sourcing: a reply that another actor gives waits for the events") {
  world fixture;
  const auto helper = fixture.system.spawn(delay(4));
  fixture.journal->hold();
  auto reading = fixture.system.ask<Forward>(fixture.entity, helper, 0);
  auto booking = fixture.system.ask<Forward>(fixture.entity, helper, 5);
  fixture.system.run();
  CHECK(reading.is_ready_within(casty::duration::milliseconds(1)));
  CHECK_FALSE(booking.is_ready_within(casty::duration::seconds(1)));

  fixture.journal->go_on();

  CHECK(booking.get() == 4);
  fixture.check_all_accounted_for();
}

TEST_CASE("persistence/event_sourcing: a reply that another actor gives fails with the command") {
  world fixture;
  const auto helper = fixture.system.spawn(delay(4));
  fixture.journal->fail_with({errc::full, "no room"});

  CHECK(fixture.system.ask<Forward>(fixture.entity, helper, 5).wait().error() ==
        errc::persist_failed);
  CHECK_FALSE(fixture.system.ask<ForwardAndThrow>(fixture.entity, helper).wait());
  CHECK(fixture.system.ask<Forward>(fixture.entity, helper, 5).get() == 4);
  fixture.check_all_accounted_for();
}

TEST_CASE("persistence/event_sourcing: a held reply outlives its caller, and its entity") {
  world fixture;
  const auto helper = fixture.system.spawn(delay(4));
  fixture.journal->hold();
  auto late =
      fixture.system.ask<Forward>(fixture.entity, helper, 5).within(casty::duration::seconds(1));
  fixture.system.advance(casty::duration::seconds(2));
  CHECK(late.wait().error() == errc::timeout);
  fixture.journal->go_on_with_one();
  auto stopped = fixture.system.ask<Forward>(fixture.entity, helper, 5);
  fixture.system.run();

  fixture.system.stop(fixture.entity);

  CHECK_FALSE(stopped.wait());
  fixture.journal->go_on();
  fixture.check_all_accounted_for();
}

TEST_CASE("persistence/event_sourcing: replies from other threads arrive once, after the commit") {
  casty::actor_system system({.name = "threads", .workers = 2});
  const auto entity = system.spawn(books(casty::in_memory_journal()));
  const auto helper = system.spawn(delay(4), {}, {.dispatcher = casty::dispatcher::blocking});
  std::vector<casty::future<int>> replies;

  for (int each = 0; each < 5000; ++each) {
    auto asked = system.ask<Forward>(entity, helper, each % 2).within(casty::duration::seconds(60));
    if (each % 3 != 0) {  // the other callers have gone
      replies.push_back(std::move(asked));
    }
  }

  CHECK(std::ranges::all_of(replies, [](casty::future<int>& each) { return each.get() == 4; }));
}

// The callback of each reply sends the next request, within the turn of the entity.
void book_five_times(world& fixture, std::vector<errc>& seen) {
  fixture.system.ask<Book>(fixture.entity, 5, casty::actor_ref<int>(fixture.buyer))
      .then([&](const casty::result<std::string>& reply) {
        seen.push_back(reply.error());
        if (seen.size() < 5) {
          book_five_times(fixture, seen);
        }
      });
}

TEST_CASE("persistence/event_sourcing: a reply to a request sent by a callback waits, too") {
  world fixture;
  std::vector<errc> seen;
  fixture.journal->hold();
  book_five_times(fixture, seen);
  for (std::size_t durable = 0; durable < 3; ++durable) {
    fixture.system.run();
    CHECK(seen.size() == durable);
    REQUIRE(fixture.journal->held() == 1);
    fixture.journal->go_on_with_one();
  }
  fixture.journal->fail_with({errc::full, "no room"});
  fixture.system.run();
  fixture.journal->go_on();
  fixture.check_all_accounted_for();
  CHECK(seen == std::vector<errc>{errc{}, errc{}, errc{}, errc::persist_failed, errc{}});
}

TEST_CASE("persistence/event_sourcing: a callback within a command replies at once") {
  world fixture;
  std::vector<int> seen;
  const casty::reply_to<int> observer = casty::actor_ref<int>(fixture.system.spawn(customer(seen)));
  const auto stopped = fixture.system.spawn(delay(1));
  fixture.system.stop(stopped);
  fixture.system.run();

  fixture.system.ask<ForwardAndThrow>(fixture.entity, stopped)
      .then([&](const casty::result<int>& reply) { observer.tell(reply ? *reply : failed); });
  fixture.check_all_accounted_for();

  CHECK(seen == std::vector<int>{failed});
}

TEST_CASE(
    "persistence/event_sourcing: a reply to an actor needs capacity in its mailbox only when it is "
    "sent") {
  world fixture;
  std::vector<int> seen;
  casty::overflow when_full = casty::overflow::backpressure;
  SUBCASE("with backpressure") {}
  SUBCASE("which drops new messages") { when_full = casty::overflow::drop_new; }
  const casty::actor_ref<int> small =
      fixture.system.spawn(customer(seen), {}, {.mailbox = {.capacity = 2, .overflow = when_full}});
  fixture.journal->hold();
  fixture.entity.tell(Book{5, small, casty::ignored});
  fixture.system.run();
  REQUIRE(fixture.journal->held() == 1);
  small.tell(7);
  fixture.journal->go_on();
  fixture.check_all_accounted_for();
  CHECK(seen.size() + fixture.system.counts().dead_of(dead_letter_reason::overflow) == 3);
  CHECK(seen.front() == 7);
  CHECK(fixture.withdrawn() == 0);
}

}  // namespace
