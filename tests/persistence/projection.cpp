#include "casty/persistence/projection.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/faulty_journal.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::duration;
using casty::errc;

struct Deposited {
  std::int64_t cents = 0;
};
struct Withdrawn {
  std::int64_t cents = 0;
};
struct Events : casty::protocol<Deposited, Withdrawn> {};
struct Unrelated {
  int number = 0;
};

// The result of a projection, which is stored with its position.
struct Totals {
  std::map<std::string, std::int64_t> balance;
  std::uint64_t position = 0;
  int pages = 0;
  std::int64_t poison = -1;
  bool is_locked = false;
};

casty::behavior<casty::projection_step> totals(const casty::journal& journal, Totals& state) {
  return behaviors::project(
      casty::projection{.journal = journal,
                        .offset = [&state] { return state.position; },
                        .on_event = casty::on_positioned_event<Events>(
                            [&state](const casty::event_position& place, const Deposited& e) {
                              if (e.cents == state.poison) {
                                throw std::runtime_error("not today");
                              }
                              state.balance[place.entity] += e.cents;
                            },
                            [&state](const casty::event_position& place, Withdrawn e) {
                              state.balance[place.entity] -= e.cents;
                            }),
                        .on_page =
                            [&state](std::uint64_t position) {
                              if (state.is_locked) {
                                throw std::runtime_error("locked");
                              }
                              state.position = position;
                              ++state.pages;
                            },
                        .every = duration::seconds(1)});
}

// Cannot be read so many times.
class journal_away final : public casty::event_journal {
 public:
  journal_away(casty::journal around, int times) : inner_(std::move(around)), left_(times) {}

  void read(std::uint64_t previous, std::size_t most,
            casty::reply_to<casty::event_stream_page> done) override {
    ++reads;
    if (keeps_reads) {
      kept_reads.push_back(std::move(done));
    } else if (left_ > 0) {
      --left_;
      done.tell({{errc::unavailable, "it is away"}, {}});
    } else {
      inner_->read(previous, most, std::move(done));
    }
  }

  void persist(std::string_view, std::uint64_t, std::vector<casty::stored_value>,
               casty::reply_to<casty::journal_status>) override {}
  void load(std::string_view, std::uint64_t, std::size_t,
            casty::reply_to<casty::event_page>) override {}
  void save_snapshot(std::string_view, casty::stored_snapshot, std::uint32_t,
                     casty::reply_to<casty::journal_status>) override {}
  void load_snapshot(std::string_view, casty::reply_to<casty::snapshot_result>) override {}
  void delete_to(std::string_view, std::uint64_t, casty::reply_to<casty::journal_status>) override {
  }
  void entities(std::string_view, std::size_t, casty::reply_to<casty::entity_page>) override {}

  int reads = 0;
  bool keeps_reads = false;  // so the test replies to them
  std::vector<casty::reply_to<casty::event_stream_page>> kept_reads;

 private:
  casty::journal inner_;
  int left_;
};

TEST_CASE("persistence/projection: it handles the events of its protocol, old and new") {
  const auto journal = casty::in_memory_journal();
  store(*journal, "a", 0, {casty::stored_value::of(Deposited{10})});
  store(*journal, "b", 0, {casty::stored_value::of(Deposited{5})});
  store(*journal, "other", 0, {casty::stored_value::of(Unrelated{1})});
  store(*journal, "a", 1, {casty::stored_value::of(Withdrawn{3})});
  Totals state;
  casty::testkit::test_system system(1);
  system.spawn(totals(journal, state));
  system.run();
  CHECK(state.balance == std::map<std::string, std::int64_t>{{"a", 7}, {"b", 5}});
  CHECK(state.position == 4);

  store(*journal, "b", 1, {casty::stored_value::of(Deposited{1})});
  system.advance(duration::seconds(2));
  CHECK(state.balance["b"] == 6);
  CHECK(state.position == 5);
  CHECK(state.pages == 2);
}

TEST_CASE(
    "persistence/projection: another projection of the same name continues at the stored "
    "position") {
  const auto journal = casty::in_memory_journal();
  store(*journal, "a", 0, {casty::stored_value::of(Deposited{10})});
  Totals state;
  for (int phase = 1; phase <= 2; ++phase) {
    casty::testkit::test_system system(1);
    system.spawn(totals(journal, state));
    system.run();
    CHECK(state.balance["a"] == 10);
  }
  CHECK(state.pages == 1);
}

TEST_CASE("persistence/projection: after a failure it continues at the stored position") {
  const auto inner = casty::in_memory_journal();
  for (std::uint64_t each = 0; each < 3; ++each) {
    store(*inner, "a", each, {casty::stored_value::of(Deposited{static_cast<int>(each) + 1})});
  }
  Totals state;
  casty::testkit::test_system system(1);
  const casty::one_for_one_strategy again{
      .backoff = {.min = duration::seconds(5), .max = duration::seconds(5), .jitter = 0}};
  SUBCASE("a handler") {
    state.poison = 3;
    system.spawn(behaviors::supervise(totals(inner, state), again));
    system.run();
    CHECK(state.position == 0);
    state.poison = -1;
    state.balance.clear();  // as a transaction would
    system.advance(duration::seconds(6));
    CHECK(state.balance["a"] == 6);
    CHECK(state.position == 3);
  }
  SUBCASE("what cannot be read") {
    auto broken = casty::stored_value::of(Deposited{1});
    broken.bytes.pop_back();
    store(*inner, "a", 3, {broken});
    system.spawn(behaviors::supervise(totals(inner, state), again));
    system.advance(duration::seconds(6));
    CHECK(state.position == 3);
  }
}

TEST_CASE("persistence/projection: after a failure, the next page ends before the failed event") {
  const auto journal = casty::in_memory_journal();
  store(*journal, "a", 0, std::vector(10, casty::stored_value::of(Deposited{1})));
  store(*journal, "a", 10, {casty::stored_value::of(Deposited{7})});
  Totals state;
  state.poison = 7;
  casty::testkit::test_system system(1, {.log = casty::log_level::off});

  system.spawn(behaviors::supervise(totals(journal, state), casty::one_for_one_strategy{}));
  system.run();

  CHECK(state.position == 10);
}

TEST_CASE("persistence/projection: a page that on_page refuses is halved, down to 16 events") {
  const auto journal = casty::in_memory_journal();
  store(*journal, "a", 0, std::vector(100, casty::stored_value::of(Deposited{1})));
  std::vector<std::uint64_t> pages;
  casty::testkit::test_system system(1, {.log = casty::log_level::off});
  auto refusing = behaviors::project(casty::projection{
      .journal = journal,
      .offset = [] { return std::uint64_t{0}; },
      .on_event = casty::on_positioned_event<Deposited>([](Deposited /*event*/) {}),
      .on_page = [&](std::uint64_t position) {
        pages.push_back(position);
        throw std::runtime_error("too large");
      }});

  system.spawn(behaviors::supervise(refusing, casty::one_for_one_strategy{.max_restarts = 4}));
  system.run();

  CHECK(pages == std::vector<std::uint64_t>{100, 50, 25, 16, 16});
}

struct Save {
  std::string what;
  casty::reply_to<bool> reply_to;
};

casty::task<void> save(casty::actor_system* system, casty::actor_ref<Save> table,
                       std::string what) {
  auto asking = system->ask<Save>(table, std::move(what));
  (void)co_await asking;
}

TEST_CASE("persistence/projection: a handler and on_page may be coroutines") {
  const auto journal = casty::in_memory_journal();
  store(*journal, "a", 0, std::vector(2, casty::stored_value::of(Deposited{1})));
  std::vector<std::string> saved;
  casty::testkit::test_system system(1);
  const auto table = system.spawn(behaviors::receive<Save>([&](const Save& m) {
    saved.push_back(m.what);
    m.reply_to.tell(true);
    return behaviors::same;
  }));

  system.spawn(behaviors::project(casty::projection{
      .journal = journal,
      .offset = [] { return std::uint64_t{0}; },
      .on_event = casty::on_positioned_event<Deposited>(
          [&](const casty::event_position& place, const Deposited& /*event*/) {
            return save(&system, table, place.entity + std::to_string(place.sequence));
          }),
      .on_page = [&](std::uint64_t /*position*/) { return save(&system, table, "page"); }}));
  system.run();

  CHECK(saved == std::vector<std::string>{"a1", "a2", "page"});
}

TEST_CASE("persistence/projection: without a strategy it waits for an unavailable journal") {
  const auto inner = casty::in_memory_journal();
  store(*inner, "a", 0, {casty::stored_value::of(Deposited{10})});
  const auto away = std::make_shared<journal_away>(inner, 8);
  Totals state;
  std::vector<std::string> log;
  const auto record = [&log](const casty::log_line& line) {
    log.emplace_back(line.text);
    for (const casty::log_field& each : line.fields) {
      log.back() += ": " + std::string(each.value.text());
    }
  };
  casty::testkit::test_system system(1, {.log_to = record});

  system.spawn(totals(casty::journal(away), state));
  system.advance(duration::seconds(30));  // reads after 0, 1, 3, 7, 12, 17, 22 and 27 seconds

  CHECK(away->reads == 8);
  CHECK(state.position == 0);
  system.advance(duration::seconds(3));
  CHECK(state.balance["a"] == 10);
  CHECK(log == std::vector<std::string>{
                   "the journal is unavailable; the projection keeps trying: it is away",
                   "the journal is available again; the projection continues"});
}

TEST_CASE("persistence/projection: the page for a stopped projection is no dead letter") {
  const auto away = std::make_shared<journal_away>(casty::in_memory_journal(), 0);
  away->keeps_reads = true;
  Totals state;
  casty::testkit::test_system system;
  const auto projection = system.spawn(totals(casty::journal(away), state));
  system.run();
  system.stop(projection);
  system.run();
  REQUIRE(away->kept_reads.size() == 1);

  away->kept_reads.front().tell(casty::event_stream_page{});
  system.run();

  CHECK(system.counts().dead == 0);
}

TEST_CASE("persistence/projection: an unavailable journal is a failure for its strategy") {
  const auto away = std::make_shared<journal_away>(casty::in_memory_journal(), 1);
  Totals state;
  std::vector<errc> failures;
  const casty::one_for_one_strategy stopping{
      .decider = casty::decide([&failures](const casty::error& failed) {
        failures.push_back(failed.code());
        return casty::directive::stop;
      })};
  casty::testkit::test_system system(1, {.log = casty::log_level::off});

  system.spawn(behaviors::supervise(totals(casty::journal(away), state), stopping));
  system.advance(duration::seconds(60));

  CHECK(failures == std::vector<errc>{errc::unavailable});
  CHECK(away->reads == 1);
}

TEST_CASE("persistence/projection: without a strategy, an exception of a handler stops it") {
  const auto journal = casty::in_memory_journal();
  store(*journal, "a", 0, {casty::stored_value::of(Deposited{3})});
  Totals state;
  state.poison = 3;
  casty::testkit::test_system system(1, {.log = casty::log_level::off});

  system.spawn(totals(journal, state));
  system.run();
  state.poison = -1;
  system.advance(duration::seconds(60));

  CHECK(state.position == 0);
}

TEST_CASE(
    "persistence/projection: a resumed projection retries the failed event with growing pauses") {
  const auto inner = casty::in_memory_journal();
  for (std::uint64_t each = 0; each < 3; ++each) {
    store(*inner, "a", each, {casty::stored_value::of(Deposited{static_cast<int>(each) + 1})});
  }
  Totals state;
  casty::testkit::test_system system(1);
  const casty::one_for_one_strategy resuming{
      .decider = [](const std::exception_ptr&) { return casty::directive::resume; }};
  SUBCASE("a page") {
    const auto away = std::make_shared<journal_away>(inner, 5);
    system.spawn(behaviors::supervise(totals(casty::journal(away), state), resuming));
    system.run();
    CHECK(away->reads == 1);
    system.advance(duration::seconds(10));  // after 1, 3 and 7 seconds, the next after 15
    CHECK(away->reads == 4);
    system.advance(duration::seconds(30));
    CHECK(state.balance["a"] == 6);
    CHECK(state.position == 3);
  }
  SUBCASE("a position that could not be stored") {
    state.is_locked = true;
    system.spawn(behaviors::supervise(totals(inner, state), resuming));
    system.run();
    state.is_locked = false;
    system.advance(duration::seconds(3));
    CHECK(state.balance["a"] == 6);
    CHECK(state.position == 3);
  }
  SUBCASE("an event, not those before it") {
    state.poison = 3;
    system.spawn(behaviors::supervise(totals(inner, state), resuming));
    system.run();
    CHECK(state.balance["a"] == 3);
    state.poison = -1;
    system.advance(duration::seconds(3));
    CHECK(state.balance["a"] == 6);
    CHECK(state.position == 3);
  }
}

}  // namespace
