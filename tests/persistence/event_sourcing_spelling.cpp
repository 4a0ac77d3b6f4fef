#include "casty/persistence/event_sourcing.hpp"

#include <array>
#include <cstdint>
#include <string_view>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/detail/event_spelling.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/spelled_types.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Pay {
  casty::reply_to<std::int64_t> reply_to;
};

// Starts an entity that has `Paid` as its event and state. Returns its sum before it adds a cent.
template <class Paid>
std::int64_t pay(const casty::journal& journal) {
  casty::testkit::test_system system(1);
  const auto entity = system.spawn(behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "a",
      .journal = journal,
      .initial_state = Paid{},
      .on_event = casty::on_event<Paid>(
          [](Paid sum, const Paid& event) { return Paid{sum.cents + event.cents}; }),
      .on_command = casty::on_command<Pay>([](const Paid& sum, const Pay& command) {
        command.reply_to.tell(sum.cents);
        return behaviors::persisted(Paid{1});
      }),
      .snapshots = {.events = 2, .keep = 1, .deletes_events = true}}));
  const std::int64_t sum = system.ask<Pay>(entity).get();
  system.drain();
  return sum;
}

TEST_CASE("persistence/event_sourcing: an entity recovers from the data of another compiler") {
  const casty::journal journal = casty::in_memory_journal();
  for (int count = 0; count < 3; ++count) {
    pay<spelled::OtherPaid>(journal);
  }

  CHECK(pay<spelled::Paid>(journal) == 3);
}

TEST_CASE("persistence/event_sourcing: a projection reads another spelling only if it is certain") {
  const casty::journal journal = casty::in_memory_journal();
  pay<spelled::OtherPaid>(journal);
  std::int64_t sum = 0;
  casty::testkit::test_system system(1);

  system.spawn(behaviors::project(
      casty::projection{.journal = journal,
                        .offset = [] { return std::uint64_t{0}; },
                        .on_event = casty::on_positioned_event<spelled::Paid>(
                            [&sum](const spelled::Paid& event) { sum += event.cents; })}));
  system.drain();

  CHECK(sum == (spelled::is_clang ? 1 : 0));
}

TEST_CASE("persistence/event_sourcing: a name that fits two events stays unknown") {
  const casty::wire::detail::spelling gcc{casty::wire::detail::spelled_by::gcc};
  const std::array<casty::wire::detail::spelled_text, 2> events{{{"v1::A", gcc}, {"v2::A", gcc}}};
  const casty::stored_value stored{casty::stored_type({"A", 1, "A/1{}"}), {}};

  CHECK_FALSE(casty::detail::respell_event(stored, events, casty::detail::unknown_events::fail));
}

TEST_CASE("persistence/event_sourcing: a projection's offset does not pass an uncertain spelling") {
  const casty::journal journal = casty::in_memory_journal();
  pay<spelled::OtherPaid>(journal);
  std::uint64_t offset = 0;
  casty::testkit::test_system system(1);

  system.spawn(behaviors::project(casty::projection{
      .journal = journal,
      .offset = [&offset] { return offset; },
      .on_event = casty::on_positioned_event<spelled::Paid>([](spelled::Paid /*event*/) {}),
      .on_page = [&offset](std::uint64_t position) { offset = position; }}));
  system.drain();

  CHECK((offset != 0) == spelled::is_clang);
}

TEST_CASE("persistence/event_sourcing: a projection still skips other types with a similar name") {
  using casty::wire::detail::spelled_by;
  const auto read_as = [](std::string_view description, spelled_by author = spelled_by::gcc) {
    const casty::wire::detail::spelled_text own{description.substr(0, description.find('/')),
                                                {author}};
    return casty::detail::respell_event({casty::stored_type({"a::A", 1, "a::A/1{i64}"}), {}},
                                        {&own, 1}, casty::detail::unknown_events::skipped,
                                        {&description, 1})
        .has_value();
  };

  CHECK_THROWS_WITH(read_as("a::v1::A/1{i64}"), doctest::Contains("former_names"));
  CHECK_FALSE(read_as("a::v1::A/1{i64}", spelled_by::user));
  CHECK_THROWS_WITH(read_as("a::v2::A/1{i64,i32}"), doctest::Contains("former_names"));
  CHECK_THROWS_WITH(read_as("a::cards::A/1{i64}"), doctest::Contains("former_names"));
  CHECK_FALSE(read_as("a::cards::A/1{i64,i32}"));
  CHECK_FALSE(read_as("b::A/1{i64}"));
}

}  // namespace
