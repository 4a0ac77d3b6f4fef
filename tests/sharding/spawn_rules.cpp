// The mailbox, the supervision and the threads of a type of entities.
#include <cstdint>
#include <future>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <unordered_set>
#include <utility>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"
#include "support/thread_shortage.hpp"

namespace spawn_rules_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

struct Sleep {};
struct Note {
  int number;
};
struct Fail {};
struct Sleeper : casty::protocol<Sleep, Note, Fail> {};

struct State {
  casty::journal journal = casty::in_memory_journal();
  std::map<unsigned, casty::sharded_ref<Sleeper>> entities;
  std::set<int> notes;
  unsigned starts = 0;
};

casty::task<casty::behavior<Sleeper>> sleep_a_second(casty::actor_context<Sleeper>& ctx) {
  co_await ctx.sleep(duration::seconds(1));
  co_return behaviors::same;
}

casty::behavior<Sleeper> sleeper(State& state) {
  ++state.starts;
  return behaviors::receive<Sleeper>(
      [](casty::actor_context<Sleeper>& ctx, Sleep /*sleep*/) { return sleep_a_second(ctx); },
      [&state](Note m) {
        state.notes.insert(m.number);
        return behaviors::same;
      },
      [](Fail /*fail*/) -> casty::outcome { throw std::runtime_error("as requested"); });
}

template <class Scenario>
void run(const char* file, const casty::sharding_options& code, const Scenario& scenario,
         bool is_remembered = false) {
  simulation::options options = support::three_founders(1);
  options.node.config = casty::parse_config(file);
  const auto program = [&](simulation::node& node, State& state) {
    casty::sharding_options chosen = code;
    if (is_remembered) {
      chosen.remember_in = state.journal;
    }
    const auto entity = [&state](const std::string& /*id*/) { return sleeper(state); };
    state.entities.insert_or_assign(
        node.number(), node.system().spawn(behaviors::sharded(entity, chosen), "sleepers"));
  };
  (void)simulation::run<State>(options, program, [&](simulation::cluster& c, State& state) {
    c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(5));
    c.run_for(duration::seconds(3));
    scenario(c, state);
  });
}

// Sends the notes 1 to 5 to a sleeping entity, and returns those that it handles.
std::set<int> handled_notes(const char* file, const casty::sharding_options& code = {}) {
  std::set<int> handled;
  run(file, code, [&](simulation::cluster& c, State& state) {
    state.entities.at(0)["one"].tell(Sleep{});
    c.run_for(duration::milliseconds(500));
    for (int number = 1; number <= 5; ++number) {
      state.entities.at(0)["one"].tell(Note{number});
    }
    c.run_for(duration::seconds(2));
    handled = state.notes;
  });
  return handled;
}

TEST_CASE("sharding/spawn_rules: the mailbox comes from the code, the type, or the defaults") {
  const char* const both = "defaults.mailbox.capacity = 1\nactors.sleepers.mailbox.capacity = 2";

  CHECK(handled_notes("").size() == 5);
  CHECK(handled_notes("defaults.mailbox.capacity = 1") == std::set{1});
  CHECK(handled_notes("actors.one.mailbox.capacity = 3") == std::set{1, 2, 3});
  CHECK(handled_notes(both) == std::set{1, 2});
  CHECK(handled_notes(both, {.mailbox = {3, casty::overflow::drop_oldest}}) == std::set{3, 4, 5});
}

// Returns the starts of an entity that fails for each of five messages.
unsigned starts_after_failures(const char* file, const casty::sharding_options& code = {}) {
  unsigned starts = 0;
  run(file, code, [&](simulation::cluster& c, State& state) {
    state.entities.at(0)["one"].tell(Sleep{});
    for (unsigned each = 0; each < 5; ++each) {
      state.entities.at(0)["one"].tell(Fail{});
    }
    c.run_for(duration::seconds(10));
    starts = state.starts;
  });
  return starts;
}

TEST_CASE("sharding/spawn_rules: the supervision comes from the code or the type") {
  const char* const of_type = "actors.sleepers.supervision.max_restarts = 1";

  CHECK(starts_after_failures("defaults.supervision.max_restarts = 1") == 6);
  CHECK(starts_after_failures(of_type) == 2);
  CHECK(starts_after_failures(of_type, {.supervision = {{.max_restarts = 2}}}) == 3);
}

TEST_CASE("sharding/spawn_rules: a full shard drops only the messages of users") {
  static constexpr unsigned count = 200;
  const auto scenario = [](simulation::cluster& c, State& state) {
    for (unsigned each = 0; each < count; ++each) {
      state.entities.at(0)[std::to_string(each)].tell(Note{0});
    }
    c.run_for(duration::seconds(2));
    REQUIRE(state.starts == count);

    for (unsigned each = 0; each < 3; ++each) {
      c[each].stop();
      c[each].start();
      c.run_for(duration::seconds(5));
    }
    state.starts = 0;
    for (unsigned each = 0; each < 3; ++each) {
      c[each].kill();
    }
    c.heal();
    c.run_for(duration::seconds(8));

    CHECK(state.starts >= count);
  };
  run("defaults.mailbox.capacity = 1\ndefaults.supervision.strategy = 'stop'", {.num_shards = 1},
      scenario, true);
}

struct Where {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Block {};
struct Blocker : casty::protocol<Where, Block> {};

// One node with one worker, and entities that block until the end of the test.
struct blocking_node {
  blocking_node(const char* file, const casty::sharding_options& code)
      : node({.required_quorum = 1,
              .workers = 1,
              .log = casty::log_level::off,
              .config = casty::parse_config(file)}),
        entities(node.spawn(
            behaviors::sharded([this](const std::string& /*id*/) { return blocker(); }, code),
            "blockers")) {}
  blocking_node(const blocking_node&) = delete;
  blocking_node& operator=(const blocking_node&) = delete;
  blocking_node(blocking_node&&) = delete;
  blocking_node& operator=(blocking_node&&) = delete;
  ~blocking_node() { release.set_value(); }

  casty::behavior<Blocker> blocker() {
    return behaviors::receive<Blocker>(
        [](const Where& m) {
          m.reply_to.tell(std::hash<std::thread::id>()(std::this_thread::get_id()));
          return behaviors::same;
        },
        [this](Block /*block*/) {
          entered.set_value();
          released.wait();
          return behaviors::same;
        });
  }
  std::uint64_t thread_of(const std::string& id) {
    return node.ask<Where>(entities[id]).within(duration::seconds(60)).get();
  }
  std::size_t threads_of_many() {
    std::set<std::uint64_t> threads;
    for (unsigned each = 0; each < 40; ++each) {
      threads.insert(thread_of(std::to_string(each)));
    }
    return threads.size();
  }

  std::promise<void> entered;
  std::promise<void> release;
  std::shared_future<void> released = release.get_future().share();
  casty::clustered_actor_system node;
  casty::sharded_ref<Blocker> entities;
};

TEST_CASE("sharding/spawn_rules: a blocking type has as many threads as its options allow") {
  const char* const file = "[actors.blockers]\ndispatcher = 'blocking'\nthreads = 3";

  CHECK(blocking_node(file, {}).threads_of_many() == 3);
  CHECK(blocking_node(file, {.threads = 2}).threads_of_many() == 2);
  CHECK(blocking_node(file, {.dispatcher = casty::dispatcher::shared}).threads_of_many() == 1);
  CHECK(blocking_node("defaults.dispatcher = 'blocking'", {}).threads_of_many() == 16);
  CHECK_THROWS_AS(blocking_node("", {.threads = 1025}), casty::error);
}

TEST_CASE("sharding/spawn_rules: a blocking entity does not start without any thread") {
  blocking_node blocking("", {.num_shards = 1, .dispatcher = casty::dispatcher::blocking});
  {
    const support::thread_shortage shortage;
    CHECK_THROWS_WITH_AS(blocking.thread_of("first"), doctest::Contains("cannot start a thread"),
                         casty::error);
  }
  const std::uint64_t thread = blocking.thread_of("second");

  const support::thread_shortage shortage;
  CHECK(blocking.thread_of("third") == thread);
}

TEST_CASE("sharding/entity_ref: hash and order agree with equality") {
  blocking_node hosted("", {});
  const auto others = hosted.node.spawn(
      behaviors::sharded([&](const std::string& /*id*/) { return hosted.blocker(); }), "others");

  const auto refs = {hosted.entities["b"], hosted.entities["a"], hosted.entities["b"], others["b"]};

  CHECK(std::set(refs).size() == 3);
  CHECK(std::set(refs).begin()->id() == "a");
  CHECK(std::unordered_set(refs).size() == 3);
}

TEST_CASE("sharding/spawn_rules: an entity that blocks does not silence the only worker") {
  blocking_node blocking("", {.num_shards = 1, .dispatcher = casty::dispatcher::blocking});
  const std::uint64_t blocked = blocking.thread_of("blocked");

  blocking.entities["blocked"].tell(Block{});
  blocking.entered.get_future().wait();

  CHECK(blocking.thread_of("other") != blocked);
}

}  // namespace spawn_rules_test
