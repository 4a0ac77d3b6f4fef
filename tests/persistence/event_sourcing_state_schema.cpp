#include "casty/persistence/event_sourcing.hpp"

#include <cstdint>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/faulty_journal.hpp"

namespace {

using casty::behavior;
using casty::errc;
namespace behaviors = casty::behaviors;

struct Added {
  std::int64_t number = 0;
};

// The state of one entity, as three releases of a program declare it.
struct Sum {
  std::int64_t value = 0;
};
struct SumAndCount {
  std::int64_t value = 0;
  std::int64_t count = 0;
};
struct Statistics {
  std::int64_t count = 0;
  std::int64_t value = 0;
};
struct Upcasted {
  std::int64_t doubled = 0;
};

}  // namespace

template <>
struct casty::schema<Sum> {
  static constexpr std::string_view name = "Sum";
};
template <>
struct casty::schema<SumAndCount> {
  static constexpr std::string_view name = "Sum";
};
template <>
struct casty::schema<Statistics> {
  static constexpr std::string_view name = "Sum";
  static constexpr std::uint32_t version = 2;
};
template <>
struct casty::schema<Upcasted> {
  static constexpr std::string_view name = "Sum";
  static constexpr std::uint32_t version = 3;
  static Upcasted upcast(const Sum& older) { return {2 * older.value}; }
};

namespace {

void add(Sum& sum, std::int64_t number) { sum.value += number; }
void add(SumAndCount& sum, std::int64_t number) {
  sum.value += number;
  ++sum.count;
}
void add(Statistics& sum, std::int64_t number) {
  sum.value += number;
  ++sum.count;
}
void add(Upcasted& sum, std::int64_t number) { sum.doubled += 2 * number; }

struct Add {
  std::int64_t number;
};
template <class State>
struct Get {
  casty::reply_to<State> reply_to;
};
template <class State>
struct Adder : casty::protocol<Add, Get<State>> {};

template <class State>
behavior<Adder<State>> adder(casty::journal journal, casty::snapshot_policy snapshots = {}) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "a",
      .journal = std::move(journal),
      .initial_state = State{},
      .on_event = casty::on_event<Added>([](State state, const Added& event) {
        add(state, event.number);
        return state;
      }),
      .on_command = casty::on_command<Adder<State>>(
          [](const Add& command) { return behaviors::persisted(Added{command.number}); },
          [](const State& state, const Get<State>& command) {
            command.reply_to.tell(state);
            return behaviors::same;
          }),
      .snapshots = snapshots,
  });
}

// Only these snapshots outlast a build. The events exist until there are `keep` snapshots.
casty::snapshot_policy permanent_snapshots(std::uint64_t events, std::uint32_t keep = 3) {
  return {.events = events, .keep = keep, .deletes_events = true};
}

// Adds 1, 2 and 3 with the first release, which leaves a snapshot after event 3.
void write_with_first_release(const casty::journal& journal, bool deletes_events) {
  casty::testkit::test_system system(1);
  const auto entity =
      system.spawn(adder<Sum>(journal, permanent_snapshots(3, deletes_events ? 1 : 3)));
  for (const std::int64_t number : {1, 2, 3}) {
    entity.tell(Add{number});
  }
  system.run();
}

template <class State>
struct recovered {
  casty::result<State> state;
  std::string error;
  std::vector<std::string> log;
};
template <class State>
recovered<State> recover(const casty::journal& journal) {
  std::string error;
  std::vector<std::string> log;
  casty::testkit::test_system system(
      1, {.log_to = [&log](const casty::log_line& line) { log.emplace_back(line.text); }});
  const auto entity = system.spawn(behaviors::supervise(
      adder<State>(journal, permanent_snapshots(100)),
      casty::one_for_one_strategy{.decider = [&error](const std::exception_ptr& failure) {
        try {
          std::rethrow_exception(failure);
        } catch (const std::exception& failed) {
          error = failed.what();
        }
        return casty::directive::stop;
      }}));
  auto asked = system.ask<Get<State>>(entity);
  system.run();
  return {asked.wait(), error, log};
}

const std::vector<std::string> replayed = {
    "snapshot has another schema; replaying all events instead"};

TEST_CASE("persistence/event_sourcing: a new field of the state is computed from the events") {
  const casty::journal journal = casty::in_memory_journal();
  write_with_first_release(journal, false);

  const recovered<SumAndCount> found = recover<SumAndCount>(journal);

  CHECK(found.state.value().value == 6);
  CHECK(found.state.value().count == 3);
  CHECK(found.log == replayed);
}

TEST_CASE("persistence/event_sourcing: a new version of the state is computed from the events") {
  const casty::journal journal = casty::in_memory_journal();
  write_with_first_release(journal, false);

  const recovered<Statistics> found = recover<Statistics>(journal);

  CHECK(found.state.value().value == 6);
  CHECK(found.state.value().count == 3);
  CHECK(found.log == replayed);
}

TEST_CASE("persistence/event_sourcing: an upcaster reads a snapshot without a replay") {
  const auto journal = std::make_shared<faulty_journal>(casty::in_memory_journal());
  write_with_first_release(journal, false);

  const recovered<Upcasted> found = recover<Upcasted>(journal);

  CHECK(found.state.value().doubled == 12);
  CHECK(found.log.empty());
  CHECK(journal->loaded_after == 3);
}

TEST_CASE("persistence/event_sourcing: a snapshot replaces one of another schema") {
  const auto journal = std::make_shared<faulty_journal>(casty::in_memory_journal());
  write_with_first_release(journal, false);
  {
    casty::testkit::test_system system(1);
    system.spawn(adder<Statistics>(journal, permanent_snapshots(2))).tell(Add{4});
    system.run();
  }

  const recovered<Statistics> found = recover<Statistics>(journal);

  CHECK(found.state.value().value == 10);
  CHECK(found.state.value().count == 4);
  CHECK(found.log.empty());
  CHECK(journal->loaded_after == 4);
}

TEST_CASE("persistence/event_sourcing: without events, a snapshot of another schema is strict") {
  const casty::journal journal = casty::in_memory_journal();
  write_with_first_release(journal, true);

  const recovered<SumAndCount> extended = recover<SumAndCount>(journal);
  const recovered<Statistics> changed = recover<Statistics>(journal);

  CHECK(extended.state.value().value == 6);
  CHECK(extended.state.value().count == 0);
  CHECK(extended.log ==
        std::vector<std::string>{"new fields of the state have their defaults: the snapshot lacks "
                                 "them, and its events were deleted"});
  CHECK(changed.state.error() == errc::dead_target);
  CHECK(changed.error ==
        "casty: schema_mismatch: 'a': the snapshot after event 3 has another schema, and its "
        "events were deleted; add an upcaster from Sum/1{i64} to Sum/2{i64,i64}");
}

}  // namespace
