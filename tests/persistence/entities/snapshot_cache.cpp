// The labels of default snapshots, and their check by the walk, for states that are hard to
// compare.
#include "persistence/entities/snapshot_cache.hpp"

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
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
#include "support/recorded_log.hpp"
#include "support/walked_boards.hpp"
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
  std::int32_t events;                     // a negative number erases the entity
  casty::reply_to<std::int32_t> reply_to;  // the credits before these events
};
constexpr casty::entity_type<Add> mixtures("mixtures");

struct Job {
  std::int32_t number = 0;

  friend bool operator<(Job left, Job right) { return left.number % 3 < right.number % 3; }
};
struct Mixed {
  double mean = std::numeric_limits<double>::quiet_NaN();
  std::unordered_multimap<std::int32_t, std::shared_ptr<Job>> by_digit = {};
  std::shared_ptr<Job> last = {};
  std::priority_queue<Job> jobs = {};
  std::int32_t debits = 0;
  std::int32_t credits = 0;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(mean, by_digit, last, jobs, debits, credits);
  }
};

struct program {
  template <class Event>
  [[nodiscard]] auto entity() {
    const auto apply = [this](Mixed& state, const Event& e) {
      ++applied;
      ++(is_credit ? state.credits : state.debits);
      state.last = std::make_shared<Job>(Job{e.number * factor});
      state.by_digit.emplace(e.number % 10, state.last);
      if (has_heap) {
        state.jobs.push(*state.last);
      }
    };
    const auto decide = [](casty::entity_context<Add, Event>& ctx, const Mixed& state,
                           const Add& m) {
      if (m.events < 0) {
        ctx.erase();
      }
      for (std::int32_t each = 0; each < m.events; ++each) {
        ctx.persist(Event{each});
      }
      return state.credits;
    };
    return casty::behaviors::entity(initial, casty::on_event<Event>(apply),
                                    casty::on_command<Add>(decide));
  }

  // Each call stands for one process.
  void run_alone(std::int32_t events, const std::string& id) {
    casty::testkit::test_system system(1);
    (void)system.ask<Add>(system.spawn(entity<Added>().stored_in(journal, id)), events).get();
    system.drain();
  }

  void run_hosted(const std::function<void()>& scenario) {
    casty::simulation::options options{.nodes = 1, .length = {}};
    options.node.data_dir = "data";
    options.node.storage = "sqlite:events";
    const auto host = [this](casty::simulation::node& node) {
      casty::entity_options hosted{.num_shards = 1, .replay_version = replay_version};
      hosted.snapshots = snapshots;
      (void)(is_later ? node.system().host(mixtures, entity<AddedLater>(), hosted)
                      : node.system().host(mixtures, entity<Added>(), hosted));
      node.system().started();
    };
    (void)casty::simulation::run(log.with(options), host, [&](casty::simulation::cluster& c) {
      cluster = &c;
      scenario();
    });
  }
  // A new version handles the command, and then has time for its walk.
  std::int32_t deploy(std::int32_t events) {
    casty::simulation::node& node = (*cluster)[0];
    node.stop();
    node.set_version(std::to_string(node.starts()));
    node.start();
    applied = 0;
    const std::int32_t credits = node.system().ask<Add>(mixtures["a"], events).get();
    cluster->run_for(casty::duration::seconds(30));
    return credits;
  }

  [[nodiscard]] double corrections() const {
    return support::walked::total_of(*cluster, "casty_walk_corrections_total");
  }
  [[nodiscard]] casty::stored_type label_of_snapshot(const std::string& id) const {
    casty::testkit::test_system system;
    const auto load = [&](auto done) { journal->load_snapshot(id, std::move(done)); };
    const auto found = casty::testkit::detail::journal_reply<casty::snapshot_result>(system, load);
    return found.newest.value().state.type;
  }

  casty::journal journal = casty::in_memory_journal();
  Mixed initial;
  std::optional<casty::snapshot_policy> snapshots;
  std::string replay_version = "1";
  std::int32_t factor = 1;
  bool has_heap = false;
  bool is_later = false;
  bool is_credit = false;
  int applied = 0;
  support::recorded_log log;
  casty::simulation::cluster* cluster = nullptr;
};

TEST_CASE("persistence/entities/snapshot_cache: the walk corrects only a changed handler") {
  program p;
  bool is_erased = false;
  SUBCASE("NaN, shared objects and a multimap") {}
  SUBCASE("a heap with equal priorities") { p.has_heap = true; }
  SUBCASE("after an erasure") { is_erased = true; }
  p.run_hosted([&] {
    if (is_erased) {
      p.deploy(150);
      p.deploy(-1);
    }
    for (const std::int32_t events : {150, 200, 250, 0}) {
      p.deploy(events);
    }
    CHECK(p.applied == 600);
    CHECK(p.log.count("snapshot") == 0);
    CHECK(p.corrections() == 0);

    p.factor = 2;
    p.deploy(0);

    CHECK(p.corrections() == 1);
  });
}

TEST_CASE("persistence/entities/snapshot_cache: a heap does not hide two swapped values") {
  program p;
  p.has_heap = true;
  p.run_hosted([&] {
    p.deploy(150);
    p.is_credit = true;

    p.deploy(0);

    CHECK(p.deploy(0) == 150);
  });
}

TEST_CASE("persistence/entities/snapshot_cache: the walk ignores the events of a later program") {
  program p;
  p.run_hosted([&] {
    p.factor = 2;
    p.is_later = true;
    p.deploy(150);

    p.factor = 1;
    p.is_later = false;
    p.deploy(0);

    CHECK(p.applied == 150);
    CHECK(p.corrections() == 0);
  });
}

TEST_CASE(
    "persistence/entities/snapshot_cache: single actors share a label, whatever their state") {
  program p;
  p.run_alone(150, "a");
  p.initial.mean = 1;
  p.run_alone(150, "b");

  CHECK(p.label_of_snapshot("a") == p.label_of_snapshot("b"));
}

// Counts the events that an entity of `event_sourced` applies when it starts.
struct older_form {
  int start(std::uint32_t replay_version, std::int32_t events = 0) {
    int applied = 0;
    const auto apply = [&applied](std::int32_t total, const Added& e) {
      ++applied;
      return total + e.number;
    };
    const auto decide = [](const std::int32_t& total, const Add& m) {
      m.reply_to.tell(total);
      return casty::behaviors::persisted(Added{m.events});
    };
    casty::testkit::test_system system(1);
    const auto entity = system.spawn(casty::behaviors::event_sourced(
        casty::event_sourcing{.entity_id = "a",
                              .journal = journal,
                              .initial_state = std::int32_t{0},
                              .on_event = casty::on_event<Added>(apply),
                              .on_command = casty::on_command<Add>(decide),
                              .snapshots = policy,
                              .replay_version = replay_version}));
    system.drain();
    const int replayed = applied;
    for (std::int32_t each = 0; each < events; ++each) {
      (void)system.ask<Add>(entity, 1).get();
    }
    system.drain();
    return replayed;
  }

  casty::journal journal = casty::in_memory_journal();
  casty::snapshot_policy policy = {.events = 10};
};

TEST_CASE("persistence/entities/snapshot_cache: the snapshots of a policy are a cache") {
  older_form p;
  p.start(1, 23);

  CHECK(p.start(1) == 3);
  CHECK(p.start(2) == 23);
}

TEST_CASE("persistence/entities/snapshot_cache: a snapshot that replaces its events stays valid") {
  older_form p{.policy = {.events = 10, .deletes_events = true}};
  p.start(1, 43);

  CHECK(p.start(2) == 3);
}

TEST_CASE(
    "persistence/entities/snapshot_cache: a policy does not keep the result of old handlers") {
  program p;
  p.snapshots = casty::snapshot_policy{.events = 10};
  p.run_hosted([&] {
    p.deploy(150);
    p.is_credit = true;
    p.replay_version = "2";

    CHECK(p.deploy(0) == 150);
  });
}

template <class State>
std::string label_with_version(const State& initial,
                               const casty::detail::handler_versions& versions = {
                                   .replay = "1", .is_hosted = true}) {
  casty::detail::entity_code code{};
  code.codec = &casty::detail::codec_of_state<State>;
  code.names = {&casty::wire::detail::as_named<State>, 1};
  code.untyped_initial_state = &initial;
  const auto type = casty::detail::cache_label(code, versions);
  return std::string(type.label().name);
}

// Another hash would make all entities replay their events after an upgrade of casty.
TEST_CASE("persistence/entities/snapshot_cache: a label that outlasts builds never changes") {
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
