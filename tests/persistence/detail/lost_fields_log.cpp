// Reads events and snapshots in the form in which release 0.5 has stored them.
#include "casty/persistence/detail/lost_fields_log.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "casty/persistence/projection.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/miscounted_types.hpp"

namespace losses {

using miscounted::Paid;

struct Nested {
  Paid paid;
};
struct Hidden {
  Paid paid;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(paid);
  }
};
struct Grown {
  std::int64_t cents = 0;
};
struct Events : casty::protocol<Paid, Nested, Hidden, Grown> {};
struct Get {
  casty::reply_to<std::int64_t> reply_to;
};
struct Start {};
struct OldPaid {};

}  // namespace losses

template <>
struct casty::schema<losses::OldPaid> {
  static constexpr std::string_view name = "miscounted::Paid";
};

namespace losses {
namespace {

namespace behaviors = casty::behaviors;
using casty::stored_value;
using Lines = std::vector<std::string>;

stored_value stored_with(std::string_view schema, const std::vector<std::byte>& bytes) {
  return {casty::stored_type({schema.substr(0, schema.find('/')), 1, schema}), bytes};
}
stored_value old_paid() { return stored_with("miscounted::Paid/1{}", {std::byte{0}}); }
stored_value old_hidden() { return stored_with("losses::Hidden/1*", {std::byte{0}}); }
stored_value old_nested() {
  return stored_with("losses::Nested/1{miscounted::Paid/1{}}", {std::byte{1}, std::byte{0}});
}

struct fixture {
  void store(const std::vector<stored_value>& events) const {
    journal->persist("a", 0, events, casty::ignored);
  }

  template <class State>
  std::int64_t recover() {
    const auto entity = system.spawn(behaviors::event_sourced(casty::event_sourcing{
        .entity_id = "a",
        .journal = journal,
        .initial_state = State{},
        .on_event = casty::on_event<Events>(
            [](State state, const Paid& event) {
              state.paid.amount.cents += event.amount.cents;
              return state;
            },
            [](State state, const Nested&) { return state; },
            [](State state, const Hidden&) { return state; },
            [](State state, const Grown&) { return state; }),
        .on_command = casty::on_command<Get>([](const State& state, const Get& command) {
          command.reply_to.tell(state.paid.amount.cents);
          return behaviors::same;
        }),
        .snapshots = {.events = 100}}));
    return system.ask<Get>(entity).get();
  }

  void record(const casty::log_line& line) {
    CHECK(line.text.starts_with("a struct was stored without its fields"));
    std::string& text = warnings.emplace_back();
    for (const casty::log_field& each : line.fields) {
      text.append(text.empty() ? "" : " ").append(each.value.text());
    }
  }

  casty::journal journal = casty::in_memory_journal();
  Lines warnings;  // the entity, the type and the struct
  casty::testkit::test_system system{
      1, {.log = casty::log_level::warning, .log_to = [this](const casty::log_line& line) {
            record(line);
          }}};
};

TEST_CASE("persistence/detail/lost_fields_log: a recovery warns once for each event type") {
  fixture test;
  test.store({old_paid(), old_nested(), old_paid(), old_hidden(), stored_value::of(Paid{5, 1})});

  CHECK(test.recover<Nested>() == 5);

  CHECK(test.warnings ==
        Lines{"a miscounted::Paid Paid", "a losses::Nested Paid", "a losses::Hidden Paid"});
}

TEST_CASE("persistence/detail/lost_fields_log: an empty event may gain ordinary fields") {
  fixture test;
  test.store({stored_with("losses::Grown/1{}", {std::byte{0}}), stored_value::of(Paid{5, 1})});

  CHECK(test.recover<Nested>() == 5);

  CHECK(test.warnings.empty());
}

TEST_CASE("persistence/detail/lost_fields_log: a snapshot is used only if its events are gone") {
  for (const bool is_hidden : {false, true}) {
    fixture test;
    const auto recover = [&] {
      return is_hidden ? test.recover<Hidden>() : test.recover<Nested>();
    };
    test.store({stored_value::of(Paid{5, 1}), stored_value::of(Paid{2, 1})});
    test.journal->save_snapshot("a", {1, is_hidden ? old_hidden() : old_nested()}, 1,
                                casty::ignored);

    CHECK(recover() == 7);
    CHECK(test.warnings.empty());

    test.journal->delete_to("a", 1, casty::ignored);
    CHECK(recover() == 2);
    CHECK(test.warnings.size() == 1);
  }
}

TEST_CASE("persistence/detail/lost_fields_log: a projection warns once for each event type") {
  fixture test;
  test.store({old_paid(), old_paid()});
  int handled = 0;

  (void)test.system.spawn(behaviors::project(casty::projection{
      .journal = test.journal,
      .offset = [] { return std::uint64_t{0}; },
      .on_event = casty::on_positioned_event<Paid>([&handled](const Paid&) { ++handled; })}));
  test.system.drain();

  CHECK(handled == 2);
  CHECK(test.warnings == Lines{"a miscounted::Paid Paid"});
}

template <class Reminder>
auto reminding(const casty::journal& journal, int& handled) {
  using Commands = casty::protocol<Start, Reminder>;
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "a",
      .journal = journal,
      .initial_state = 0,
      .on_event = casty::on_event<Grown>([](int state, const Grown&) { return state; }),
      .on_command = casty::on_command<Commands>(
          [](casty::command_context<Commands>& ctx, const Start&) {
            ctx.reminders().every("pay", Reminder{}, casty::duration::seconds(60));
            return behaviors::same;
          },
          [&handled](const Reminder&) {
            ++handled;
            return behaviors::same;
          })});
}

TEST_CASE("persistence/detail/lost_fields_log: a repeating reminder warns once") {
  int handled = 0;
  fixture test;
  {
    casty::testkit::test_system earlier(1);
    earlier.spawn(reminding<OldPaid>(test.journal, handled)).tell(Start{});
    earlier.drain();
  }

  (void)test.system.spawn(reminding<Paid>(test.journal, handled));
  test.system.advance(casty::duration::seconds(150));

  CHECK(handled == 2);
  CHECK(test.warnings == Lines{"a miscounted::Paid Paid"});
}

}  // namespace
}  // namespace losses
