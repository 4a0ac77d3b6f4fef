// The labels and samples of default snapshots, for states that are hard to compare.
#include "persistence/entities/snapshot_cache.hpp"

#include <cstdint>
#include <limits>
#include <memory>
#include <queue>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <cereal/types/memory.hpp>
#include <cereal/types/queue.hpp>

#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"
#include "testkit/stored_records.hpp"

namespace snapshot_cache_test {

struct Added {
  std::int32_t number = 0;
};
struct AddedLater {
  std::int32_t number = 0;
  std::int32_t weight = 1;
};

}  // namespace snapshot_cache_test

template <>
struct casty::schema<snapshot_cache_test::Added> {
  static constexpr std::string_view name = "cache.added";
};
template <>
struct casty::schema<snapshot_cache_test::AddedLater> {
  static constexpr std::string_view name = "cache.added";
};

namespace snapshot_cache_test {

struct Add {
  std::int32_t events;  // a negative number erases the entity
  casty::reply_to<casty::done> reply_to;
};
struct Job {
  std::int32_t number = 0;

  friend bool operator<(Job left, Job right) { return left.number % 3 < right.number % 3; }
};
struct Mixed {
  double mean = std::numeric_limits<double>::quiet_NaN();
  std::unordered_multimap<std::int32_t, std::shared_ptr<Job>> by_digit = {};
  std::shared_ptr<Job> last = {};
  std::priority_queue<Job> jobs = {};

  template <class Archive>
  void serialize(Archive& archive) {
    archive(mean, by_digit, last, jobs);
  }
};

struct program {
  // Each call stands for one process.
  template <class Event = Added>
  void run(std::int32_t events, const std::string& id = "a") {
    const auto apply = [this](Mixed& state, const Event& e) {
      ++applied;
      state.last = std::make_shared<Job>(Job{e.number * factor});
      state.by_digit.emplace(e.number % 10, state.last);
      if (has_heap) {
        state.jobs.push(*state.last);
      }
    };
    const auto decide = [](casty::entity_context<Add, Event>& ctx, const Add& m) {
      if (m.events < 0) {
        ctx.erase();
      }
      for (std::int32_t each = 0; each < m.events; ++each) {
        ctx.persist(Event{each});
      }
    };
    const auto record = [this](const casty::log_line& line) { log += line.text; };
    applied = 0;
    casty::testkit::test_system system(1, {.log = casty::log_level::warning, .log_to = record});
    const auto entity = casty::behaviors::entity(initial, casty::on_event<Event>(apply),
                                                 casty::on_command<Add>(decide));
    (void)system.ask<Add>(system.spawn(entity.stored_in(journal, id)), events).get();
    system.drain();
  }

  [[nodiscard]] casty::stored_type label_of_snapshot(const std::string& id) const {
    casty::testkit::test_system system;
    const auto load = [&](auto done) { journal->load_snapshot(id, std::move(done)); };
    const auto found = casty::testkit::detail::journal_reply<casty::snapshot_result>(system, load);
    return found.newest.value().state.type;
  }

  casty::journal journal = casty::in_memory_journal();
  Mixed initial;
  std::int32_t factor = 1;
  bool has_heap = false;
  int applied = 0;
  std::string log;
};

TEST_CASE("persistence/entities/snapshot_cache: a sample reports only a changed handler") {
  program p;
  SUBCASE("NaN, shared objects and a multimap") {}
  SUBCASE("a heap with equal priorities") { p.has_heap = true; }
  SUBCASE("after an erasure") {
    p.run(150);
    p.run(-1);
  }
  for (const std::int32_t events : {150, 200, 250, 0}) {
    p.run(events);
  }
  CHECK(p.applied == 600);
  CHECK(p.log.empty());

  p.factor = 2;
  p.run(0);

  CHECK(p.log.starts_with("a snapshot does not match its events"));
}

TEST_CASE("persistence/entities/snapshot_cache: a sample ignores the events of a later program") {
  program p;
  p.factor = 2;
  p.run<AddedLater>(150);

  p.factor = 1;
  p.run(0);

  CHECK(p.applied == 150);
  CHECK(p.log.empty());
}

TEST_CASE(
    "persistence/entities/snapshot_cache: single actors share a label, whatever their state") {
  program p;
  p.run(150, "a");
  p.initial.mean = 1;
  p.run(150, "b");

  CHECK(p.label_of_snapshot("a") == p.label_of_snapshot("b"));
}

template <class State>
std::string label_with_version(const State& initial) {
  casty::detail::entity_code code{};
  code.codec = &casty::detail::codec_of_state<State>;
  code.names = {&casty::wire::detail::as_named<State>, 1};
  code.untyped_initial_state = &initial;
  const auto type = casty::detail::cache_label(code, {.replay = "1", .is_hosted = true});
  return std::string(type.label().name);
}

// Another hash would make all entities replay their events after an upgrade of casty.
TEST_CASE("persistence/entities/snapshot_cache: the label of a replay_version never changes") {
  CHECK(label_with_version(Added{7}) == "casty.cache/7303b367c25d1a30/cache.added");
}

struct Totals {
  int paid;
  int owed;
};
struct SameTotals {
  int paid;
  int owed;
};
struct SwappedTotals {
  int owed;
  int paid;
};

TEST_CASE("persistence/entities/snapshot_cache: fields that change places change the label") {
  const auto hash_of = [](const auto& state) { return label_with_version(state).substr(0, 28); };

  CHECK(hash_of(std::vector<Totals>()) == hash_of(std::vector<SameTotals>()));
  CHECK(hash_of(std::vector<Totals>()) != hash_of(std::vector<SwappedTotals>()));
}

}  // namespace snapshot_cache_test
