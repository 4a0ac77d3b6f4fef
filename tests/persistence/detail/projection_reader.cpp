#include "casty/persistence/detail/projection_reader.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/faulty_journal.hpp"

namespace projection_reader_test {

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
using lines = std::vector<std::string>;

struct Added {};
struct Unrelated {};
struct Plain : casty::protocol<Added> {};
struct WithGaps : casty::protocol<Added, casty::events_missed> {};

// A projection that restarts after each failure.
struct reading {
  explicit reading(bool takes_gaps = false) : takes_notices(takes_gaps) {}

  void add(const std::string& entity, std::uint64_t previous, std::size_t count = 1) const {
    store(*journal, entity, previous, std::vector(count, casty::stored_value::of(Added{})));
  }
  template <class Handlers>
  void start_with(Handlers handlers) {
    auto projection = behaviors::project(
        casty::projection{.journal = journal,
                          .offset = [this] { return offset; },
                          .on_event = handlers,
                          .on_page = [this](std::uint64_t position) { offset = position; }});
    const casty::one_for_one_strategy again{.max_restarts = UINT32_MAX,
                                            .backoff = {.min = 1s, .max = 1s}};
    system.spawn(behaviors::supervise(projection, again));
  }
  void start() {
    const auto on_added = [this](const casty::event_position& at, Added /*e*/) {
      seen.push_back(at.entity + std::to_string(at.sequence));
    };
    const auto on_missed = [this](const casty::event_position& at, casty::events_missed /*e*/) {
      seen.push_back("missed " + at.entity + std::to_string(at.sequence));
    };
    if (takes_notices) {
      start_with(casty::on_positioned_event<WithGaps>(on_added, on_missed));
    } else {
      start_with(casty::on_positioned_event<Plain>(on_added));
    }
    system.advance(5s);
  }

  bool takes_notices;
  casty::journal journal = casty::in_memory_journal();
  std::uint64_t offset = 0;
  lines seen;
  casty::testkit::test_system system{1};
};

TEST_CASE("persistence/detail/projection_reader: a projection stays before a missed event") {
  reading read;
  read.add("a", 0);
  read.start();

  read.add("a", 1, 2);
  read.journal->delete_to("a", 3, casty::ignored);
  read.add("b", 0);
  store(*read.journal, "a", 3, {casty::stored_value::of(Unrelated{})});
  read.journal->delete_to("a", 4, casty::ignored);
  read.add("a", 4);
  read.add("b", 1);
  read.system.advance(10s);

  CHECK(read.seen == lines{"a1", "b1"});
  CHECK(read.offset == 4);
}

TEST_CASE("persistence/detail/projection_reader: events_missed reports each gap once") {
  reading read(true);
  read.add("a", 0, 4);
  read.add("b", 0, 3);
  read.journal->delete_to("a", 2, casty::ignored);
  SUBCASE("from the first event") {}
  SUBCASE("from a stored offset") { read.offset = 1; }

  read.start();

  CHECK(read.seen == lines{"missed a2", "a3", "a4", "b1", "b2", "b3"});
}

TEST_CASE("persistence/detail/projection_reader: only unread events of its entities are missed") {
  reading read;
  read.add("a", 0, 2);
  read.offset = 1;
  store(*read.journal, "other", 0, std::vector(2, casty::stored_value::of(Unrelated{})));
  read.journal->delete_to("other", 1, casty::ignored);
  read.start();

  read.journal->delete_to("a", 2, casty::ignored);
  read.add("a", 2);
  read.system.advance(5s);

  CHECK(read.seen == lines{"a2", "a3"});
}

TEST_CASE("persistence/detail/projection_reader: the events before an erasure are no gap") {
  reading read;
  read.add("a", 0, 2);
  store(*read.journal, "a", 2, {casty::stored_value::of(casty::entity_erased{})});
  read.journal->delete_to("a", 2, casty::ignored);
  read.add("a", 3);

  read.start();

  CHECK(read.seen == lines{"a4"});
}

}  // namespace

}  // namespace projection_reader_test
