// `event_sourcing::commands_per_write`: which commands share a write, and when their replies leave.
#include "casty/persistence/event_sourcing.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/faulty_journal.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::duration;
using casty::errc;

struct Added {
  std::int64_t amount = 0;  // the event handler throws if it is negative
  std::string note = {};
};

// Each reply is the sum after the command.
struct Add {
  std::int64_t amount;
  std::size_t note_bytes;
  casty::reply_to<std::int64_t> reply_to;
};
struct Read {
  casty::reply_to<std::int64_t> reply_to;
};
struct AddLater {
  std::unique_ptr<std::int64_t> amount;
  casty::reply_to<std::int64_t> reply_to;
};
enum class ending : std::uint8_t { throws, stops, restarts, becomes, is_stopped, unhandled };
struct End {
  ending how;
  casty::reply_to<std::int64_t> reply_to;
};
struct Tally : casty::protocol<Add, Read, AddLater, End> {};

using tally_effect = casty::effect<Added, Tally>;

// Not event-sourced.
behavior<Tally> closed_tally() {
  return behaviors::receive<Tally>(
      [](const Read& m) {
        m.reply_to.tell(-1);
        return behaviors::same;
      },
      behaviors::ignore<Add, AddLater, End>);
}

tally_effect end_tally(casty::actor_context<Tally>& ctx, std::int64_t sum, const End& m) {
  m.reply_to.tell(sum);
  switch (m.how) {
    case ending::throws:
      throw std::runtime_error("as asked");
    case ending::stops:
      return behaviors::stopped;
    case ending::restarts:
      return behaviors::restart;
    case ending::becomes:
      return behaviors::persisted(Added{}).then(closed_tally());
    case ending::is_stopped:
      ctx.stop(ctx.self());
      return behaviors::same;
    case ending::unhandled:
      break;
  }
  return behaviors::unhandled;
}

behavior<Tally> tally(casty::journal journal, std::uint32_t commands_per_write,
                      casty::snapshot_policy snapshots = {}) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "tally",
      .journal = std::move(journal),
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Added>([](std::int64_t sum, const Added& e) {
        if (e.amount < 0) {
          throw std::runtime_error("an amount is not negative");
        }
        return sum + e.amount;
      }),
      .on_command = casty::on_command<Tally>(
          [](const std::int64_t& sum, const Add& m) {
            m.reply_to.tell(sum + m.amount);
            return behaviors::persisted(Added{m.amount, std::string(m.note_bytes, 'x')});
          },
          [](const std::int64_t& sum, const Read& m) {
            m.reply_to.tell(sum);
            return behaviors::same;
          },
          [](casty::actor_context<Tally>& ctx, const std::int64_t& sum,
             const AddLater& m) -> casty::task<tally_effect> {
            auto sleeping = ctx.sleep(duration::seconds(1));
            co_await sleeping;
            m.reply_to.tell(sum + *m.amount);
            co_return behaviors::persisted(Added{*m.amount});
          },
          [](casty::actor_context<Tally>& ctx, const std::int64_t& sum, const End& m) {
            return end_tally(ctx, sum, m);
          }),
      .snapshots = snapshots,
      .commands_per_write = commands_per_write});
}

using texts = std::vector<std::string>;
using sizes = std::vector<std::size_t>;

struct Decision {
  bool is_idle;
};
struct Load {
  casty::journal journal;
  casty::reply_to<casty::event_page> reply_to;
};

// A tally whose journal holds each operation until the test lets it continue.
struct held_tally {
  explicit held_tally(std::uint32_t commands_per_write, casty::snapshot_policy snapshots = {},
                      casty::one_for_one_strategy strategy = {},
                      const casty::spawn_options& options = {})
      : entity(system.spawn(behaviors::supervise(tally(journal, commands_per_write, snapshots),
                                                 std::move(strategy)),
                            {}, options)) {
    system.run();
    journal->hold();
  }

  template <class Message, class... Fields>
  void ask(Fields... fields) {
    system.ask<Message>(entity, std::move(fields)...)
        .then([this](const casty::result<std::int64_t>& reply) {
          replies.push_back(reply ? std::to_string(*reply)
                                  : std::string(casty::to_string(reply.error())));
        });
  }
  void add(unsigned commands, std::size_t note_bytes = 0) {
    for (unsigned each = 0; each < commands; ++each) {
      ask<Add>(1, note_bytes);
    }
  }
  void stop_when_idle() {
    using casty::detail::ref_access;
    const auto observer =
        ref_access::get(system.spawn(behaviors::receive<Decision>([this](Decision m) {
          replies.emplace_back(m.is_idle ? "idle" : "busy");
          return behaviors::same;
        })));
    casty::detail::stop_when_idle(ref_access::get(entity),
                                  ref_access::seal<Decision>(observer, Decision{false}),
                                  ref_access::seal<Decision>(observer, Decision{true}));
  }

  [[nodiscard]] std::size_t stored_events() { return system.ask<Load>(loader, stored).get().last; }
  // Completes all operations of the journal. Returns the number of events of each write.
  sizes complete_writes() {
    sizes writes;
    for (system.run(); journal->held() != 0; system.run()) {
      const std::size_t before = stored_events();
      journal->go_on_with_one();
      if (const std::size_t after = stored_events(); after != before) {
        writes.push_back(after - before);
      }
    }
    return writes;
  }
  void check_all_accounted_for() {
    const auto counts = system.counts();
    CHECK(counts.waiting == 0);
    CHECK(counts.sent == counts.handled + counts.dead);
  }

  texts replies;  // in the order of their arrival
  casty::journal stored = casty::in_memory_journal();
  std::shared_ptr<faulty_journal> journal = std::make_shared<faulty_journal>(stored);
  casty::testkit::test_system system{1, {.name = "tally", .log = casty::log_level::off}};
  casty::actor_ref<Load> loader = system.spawn(behaviors::receive<Load>([](const Load& m) {
    m.journal->load("tally", 0, 1, m.reply_to);
    return behaviors::same;
  }));
  casty::actor_ref<Tally> entity;
};

TEST_CASE("persistence/event_sourcing: commands_per_write limits the commands of a write") {
  for (const auto& [limit, writes] : {std::pair(1U, sizes{1, 1, 1, 1, 1}),
                                      {2U, sizes{2, 2, 1}},
                                      {5U, sizes{5}},
                                      {UINT32_MAX, sizes{5}}}) {
    held_tally tested(limit);

    tested.add(5);

    CHECK(tested.complete_writes() == writes);
    CHECK(tested.replies == texts{"1", "2", "3", "4", "5"});
    tested.check_all_accounted_for();
  }
}

TEST_CASE("persistence/event_sourcing: commands_per_write of 0 is refused") {
  try {
    (void)tally(casty::in_memory_journal(), 0);
    FAIL_CHECK("no error");
  } catch (const casty::error& refused) {
    CHECK(refused.code() == errc::bad_argument);
    CHECK(std::string(refused.what()).find("'tally': commands_per_write is 0") !=
          std::string::npos);
  }
}

TEST_CASE("persistence/event_sourcing: commands that arrive during a write form the next batch") {
  held_tally tested(64);
  tested.add(1);
  tested.system.run();
  REQUIRE(tested.journal->held() == 1);

  tested.add(3);

  CHECK(tested.complete_writes() == sizes{1, 3});
}

TEST_CASE("persistence/event_sourcing: a read in a batch replies after the write") {
  held_tally tested(64);

  tested.ask<Read>();
  tested.add(1);
  tested.ask<Read>();
  tested.system.run();

  CHECK(tested.replies == texts{"0"});  // the first read precedes the batch
  CHECK(tested.complete_writes() == sizes{1});
  CHECK(tested.replies == texts{"0", "1", "1"});
}

TEST_CASE("persistence/event_sourcing: reads count as commands of a batch") {
  held_tally tested(2);

  tested.add(1);
  tested.ask<Read>();
  tested.add(2);

  CHECK(tested.complete_writes() == sizes{1, 2});
}

TEST_CASE("persistence/event_sourcing: a failed write fails all commands of its batch") {
  casty::one_for_one_strategy strategy;
  SUBCASE("with a restart") {}
  SUBCASE("without a restart") {
    strategy.decider = casty::decide([](const casty::error&) { return casty::directive::resume; });
  }
  held_tally tested(4, {}, strategy);
  tested.journal->fail_with({errc::full, "no room"});
  const auto ignoring = tested.system.spawn(behaviors::receive<std::int64_t>([&](std::int64_t) {
    tested.replies.emplace_back("to an actor");
    return behaviors::same;
  }));

  tested.add(1);
  tested.ask<Read>();
  tested.entity.tell(Read{ignoring});
  tested.add(2);

  CHECK(tested.complete_writes() == sizes{1});
  CHECK(tested.replies == texts{"persist_failed", "persist_failed", "persist_failed", "1"});
  CHECK(tested.system.counts().dead_of(casty::dead_letter_reason::withdrawn) == 1);
  tested.check_all_accounted_for();
}

TEST_CASE("persistence/event_sourcing: a handler that throws loses no earlier command") {
  casty::one_for_one_strategy strategy;
  for (const auto directive : {casty::directive::restart, casty::directive::resume}) {
    for (const bool is_event_handler : {false, true}) {
      strategy.decider = casty::decide([=](const std::runtime_error&) { return directive; });
      held_tally tested(64, {}, strategy);

      tested.add(2);
      is_event_handler ? tested.ask<Add>(-1, 0U) : tested.ask<End>(ending::throws);
      tested.add(1);

      CHECK(tested.complete_writes() == sizes{2, 1});
      CHECK(tested.replies == texts{"no_reply", "1", "2", "3"});
      CHECK(tested.system.counts().dead_of(casty::dead_letter_reason::failed) == 1);
      tested.check_all_accounted_for();
    }
  }
}

TEST_CASE("persistence/event_sourcing: a batch is written before a coroutine handler") {
  held_tally tested(64);

  tested.add(2);
  tested.ask<AddLater>(std::make_unique<std::int64_t>(10));
  tested.add(2);

  CHECK(tested.complete_writes() == sizes{2});
  CHECK(tested.replies == texts{"1", "2"});
  tested.system.advance(duration::seconds(1));
  CHECK(tested.complete_writes() == sizes{1, 2});
  CHECK(tested.replies == texts{"1", "2", "12", "13", "14"});
  tested.check_all_accounted_for();
}

TEST_CASE("persistence/event_sourcing: a coroutine's command survives a failed batch before it") {
  held_tally tested(64);
  tested.journal->go_on();
  tested.journal->fail_with({errc::full, "no room"});

  tested.add(1);
  tested.ask<AddLater>(std::make_unique<std::int64_t>(10));
  tested.system.advance(duration::seconds(2));

  CHECK(tested.replies == texts{"persist_failed", "10"});
  tested.check_all_accounted_for();
}

TEST_CASE("persistence/event_sourcing: a batch is written before a snapshot") {
  held_tally tested(64, {.events = 3});

  tested.add(7);
  tested.system.run();

  CHECK(tested.journal->snapshots_saved == 0);
  CHECK(tested.complete_writes() == sizes{3, 3, 1});
  CHECK(tested.journal->snapshots_saved == 2);
  tested.ask<End>(ending::restarts);
  tested.ask<Read>();
  (void)tested.complete_writes();
  CHECK(tested.journal->loaded_after == 6);
  CHECK(tested.replies.back() == "7");
}

TEST_CASE("persistence/event_sourcing: a batch is written before its entity ends by itself") {
  struct row {
    ending how;
    std::size_t events;
    std::string next_reply;
  };
  for (const row& each : {row{ending::stops, 2, "dead_target"}, row{ending::restarts, 2, "2"},
                          row{ending::becomes, 3, "-1"}}) {
    held_tally tested(64);

    tested.add(2);
    tested.ask<End>(each.how);
    tested.ask<Read>();
    tested.system.run();

    CHECK(tested.replies.empty());
    CHECK(tested.complete_writes() == sizes{each.events});
    CHECK(tested.replies == texts{"1", "2", "2", each.next_reply});
    tested.check_all_accounted_for();
  }
}

TEST_CASE("persistence/event_sourcing: an unhandled command does not end a batch") {
  held_tally tested(64);

  tested.add(1);
  tested.ask<End>(ending::unhandled);
  tested.add(1);

  CHECK(tested.complete_writes() == sizes{2});
  CHECK(tested.system.counts().dead_of(casty::dead_letter_reason::unhandled) == 1);
}

TEST_CASE("persistence/event_sourcing: a stopped actor begins the write of its batch") {
  held_tally tested(64);

  tested.add(2);
  tested.ask<End>(ending::is_stopped);

  CHECK(tested.complete_writes() == sizes{2});
  CHECK(tested.replies == texts{"no_reply", "no_reply", "no_reply"});
  tested.check_all_accounted_for();
}

TEST_CASE("persistence/event_sourcing: a batch is written before an idle actor stops") {
  for (const std::uint32_t limit : {2U, 64U}) {
    held_tally tested(limit);

    tested.add(2);
    tested.stop_when_idle();

    CHECK(tested.complete_writes() == sizes{2});
    CHECK(tested.replies == texts{"1", "2", "idle"});
    tested.check_all_accounted_for();
  }
}

TEST_CASE("persistence/event_sourcing: an actor is idle in the back-off after a batch") {
  held_tally tested(64, {}, {.backoff = {.min = duration::seconds(10)}});

  tested.add(1);
  tested.ask<End>(ending::throws);
  tested.stop_when_idle();

  CHECK(tested.complete_writes() == sizes{1});
  CHECK(tested.replies == texts{"no_reply", "1", "idle"});
  tested.check_all_accounted_for();
}

TEST_CASE("persistence/event_sourcing: a batch needs no capacity in a bounded mailbox") {
  for (const auto overflow : {casty::overflow::drop_new, casty::overflow::backpressure}) {
    held_tally tested(64, {}, {}, {.mailbox = {.capacity = 3, .overflow = overflow}});

    tested.add(3);
    CHECK(tested.complete_writes() == sizes{3});
    tested.add(3);

    CHECK(tested.complete_writes() == sizes{3});
    CHECK(tested.system.counts().dead == 0);
  }
}

constexpr std::size_t kib = 1024;

TEST_CASE("persistence/event_sourcing: a batch is written when its events pass 1 MiB") {
  held_tally tested(64);

  tested.add(7, 400 * kib);

  CHECK(tested.complete_writes() == sizes{3, 3, 1});
}

TEST_CASE("persistence/event_sourcing: a command with more than 1 MiB of events is written alone") {
  held_tally tested(64);

  tested.add(2);
  tested.add(1, 1100 * kib);
  tested.add(2);

  CHECK(tested.complete_writes() == sizes{2, 1, 2});
  CHECK(tested.replies == texts{"1", "2", "3", "4", "5"});
}

TEST_CASE("persistence/event_sourcing: a large command fails with the batch before it") {
  held_tally tested(64);
  tested.journal->fail_with({errc::full, "no room"});

  tested.add(1);
  tested.add(1, 1100 * kib);
  tested.ask<Read>();

  CHECK(tested.complete_writes().empty());
  CHECK(tested.replies == texts{"persist_failed", "persist_failed", "0"});
}

}  // namespace
