/// @file
/// A random workload that uses all durable features together: commands, reminders, the outbox,
/// erasure, projections, topics, watches, queues, lifetimes, sources, exports and imports; and a
/// hosted type with keys and calls, from till_audit.hpp.
///
/// The seed chooses the storage, the options and the faults. Three members and a client run in the
/// simulation. Half of the runs continue in a second cluster, from an archive. To add a feature,
/// use it in workload_load.cpp, note the calls in `world`, and check them in workload_checks.cpp.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/ddata.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "casty/sources.hpp"
#include "support/till_audit.hpp"

namespace support::workload {

namespace simulation = casty::simulation;
using casty::duration;

enum class kind : std::uint8_t {
  send,  // money, to `to`; through the order `via`, if there is one
  got,
  hold,     // the order keeps the money until a reminder
  release,  // that reminder
  arm,      // sets the reminder `key`
  cancel,
  fire,
  note,  // has no `command_context`
  shut,  // stashes the commands `gated` until the reminder `open`
  open,
  gated,
  heard,  // a message of the topic
  gap,
};
enum class ending : std::uint8_t { same, stop, restart, passivate };

/// A command, and the event that follows from it. The state of an entity is the list of its events.
struct Fact {
  kind does = {};
  std::int64_t id = 0;
  std::string from = {};
  std::string via = {};
  std::string to = {};
  std::string key = {};
  std::int64_t cents = 0;
  std::int64_t delay_ms = 0;
  std::int64_t interval_ms = 0;
  std::int64_t time_ms = 0;  // of its handler
  ending then = {};
  bool awaits = false;  // its stored messages get a coroutine

  friend bool operator==(const Fact&, const Fact&) = default;
};
using facts = std::vector<Fact>;

struct Command {
  Fact fact;
  casty::reply_to<bool> reply_to;  // false: the account lacks the money
};
struct Plain {
  Fact fact;
  casty::reply_to<bool> reply_to;
};
struct Stored {
  Fact fact;
};
struct Awaiting {
  Fact fact;
};
struct News {
  std::int64_t number;
};
struct Get {
  casty::reply_to<facts> reply_to;
};
struct Stream {
  casty::reply_to<casty::source<int>> reply_to;
};
struct Entity
    : casty::protocol<Command, Plain, Stored, Awaiting, News, casty::messages_missed, Get, Stream> {
};

inline constexpr unsigned members = 3;  // the next node is the client
inline constexpr std::int64_t first_balance = 100;
/// An id begins with the letter of its type: accounts, orders or people. "bank" is a singleton.
inline const std::vector<std::string> holders{"a0", "a1", "a2", "a3", "a4", "bank"};
inline const std::vector<std::string> subscribers{"a0", "a3"};
inline constexpr int ids_of_a_type = 8;

enum class storage : std::uint8_t { files, shared, pinned };

/// The options of one cluster.
struct plan {
  storage place = storage::files;
  std::uint32_t num_shards = 100;
  std::uint32_t commands_per_write = 1;
  std::uint32_t mailbox_capacity = 0;
  std::optional<casty::directive> after_failure = {};
  duration passivate_after = duration::seconds(120);
  casty::snapshot_policy snapshots = {};
  bool remembers = false;
  bool has_data_dir = false;
  bool has_log_store = false;
  bool grows = false;  // from one node
};

/// A bug in the program, which the checks must find.
enum class planted_bug : std::uint8_t {
  none,
  lost_delivery,
  double_delivery,
  lost_reminder,
  early_reminder,
  no_cancellation,
  no_erasure,
  lost_publication,
  skipped_projection,
};

inline constexpr std::int64_t never = INT64_MAX;

/// `began` and `ended` count all calls and replies. A call that has failed never ends.
struct call {
  std::int64_t began = 0;
  std::int64_t ended = never;
  bool is_accepted = false;
  Fact fact = {};  // of a command; of an erasure, only `from`

  [[nodiscard]] bool has_ended() const noexcept { return ended != never; }
};
using calls = std::map<std::int64_t, call>;

/// The refs of one process.
struct node_refs {
  std::map<char, casty::sharded_ref<Entity>> types;
  std::optional<casty::actor_ref<Entity>> bank;
  std::optional<casty::distributed_data> data;
  bool is_opening = false;
  bool is_listening = false;

  [[nodiscard]] casty::distributed_queue<std::int64_t> jobs() const {
    return data.value().queue<std::int64_t>(
        "jobs", {.reserve_for = duration::seconds(20), .attempts_max = 3});
  }
};
struct projected_row {
  std::uint32_t part;
  Fact fact;
};
/// After an import, an entity may have rows of several parts.
struct projected_type {
  std::map<std::uint32_t, std::uint64_t> offsets;  // by part
  std::map<std::string, std::vector<projected_row>> rows;
  std::set<std::string> gaps;  // ids
};
/// An actor that follows the topic, or the watched key.
struct listener {
  static constexpr std::int64_t gap = -1;

  unsigned cluster = 0;
  unsigned node = 0;
  std::uint64_t start = 0;                 // of the node
  std::optional<std::int64_t> since = {};  // the last id before it has subscribed
  std::vector<std::int64_t> seen = {};
};

struct outcome {
  std::string description;                        // of the options
  std::map<std::string, std::string> violations;  // with the first example of each
  std::map<std::string, std::int64_t> counts;     // of what the run has reached
};

/// All that a run draws and observes. It outlives both clusters.
struct world {
  explicit world(std::uint64_t seed) : random(seed), hosted(seed) {}

  [[nodiscard]] std::int64_t below(std::int64_t bound) {
    return static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(bound));
  }
  [[nodiscard]] bool chance(int percent) { return below(100) < percent; }
  template <class Values>
  [[nodiscard]] auto one_in(const Values& values) {
    return values.begin()[below(std::ssize(values))];
  }
  template <class Value>
  [[nodiscard]] Value one_of(std::initializer_list<Value> values) {
    return one_in(values);
  }
  void expect(bool holds, const std::string& promise, const std::string& example = {}) {
    if (!holds) {
      result.violations.emplace(promise, example);
    }
  }
  /// Notes a call, and returns the callback for its future.
  [[nodiscard]] auto record(calls& list, std::int64_t id, Fact fact = {}) {
    call& begun = list[id] = {.began = ++ticks, .fact = std::move(fact)};
    return [this, &begun](const auto& reply) {
      if (reply) {
        begun.ended = ++ticks;
        begun.is_accepted = static_cast<bool>(*reply);
      }
    };
  }

  std::mt19937_64 random;
  tills::audit hosted;
  planted_bug bug = planted_bug::none;
  unsigned cluster = 0;  // 1: the second one
  plan options;
  duration clock_error;          // of all nodes; the second cluster continues the time
  bool moves_clocks = false;     // of single nodes
  bool ends_entities = false;    // handlers may stop, restart or passivate
  bool may_lack_events = false;  // an older archive was restored
  bool is_slow = false;          // coroutines may take longer than casty's timeouts
  bool is_flaky = false;         // handlers may throw
  bool fails_next_event = false;

  std::map<unsigned, node_refs> nodes;
  std::int64_t ticks = 0;
  std::int64_t last_id = 0;
  calls commands, erasures, publications, puts, jobs, acks, entries;
  std::set<std::int64_t> worked_jobs;
  std::map<char, projected_type> table;
  std::map<std::pair<kind, std::int64_t>, int> committed;  // calls of `after_commit`
  std::deque<listener> listeners;
  std::deque<listener> watchers;
  std::int64_t open_calls = 0;  // that no timeout of the test ends
  std::int64_t stored_messages = 0;
  outcome result;
};

[[nodiscard]] std::int64_t balance_of(const facts& events);

// The program of the nodes.
void start_member(world& run, simulation::node& node);
void open_client(world& run, simulation::node& node);
void start_listener(world& run, simulation::node& node);
void start_reader(world& run, simulation::node& node, const std::string& id);

/// Lets all work end, and compares the cluster with the calls.
void check_cluster(world& run, simulation::cluster& c);

[[nodiscard]] outcome run_workload(std::uint64_t seed, planted_bug bug = planted_bug::none);

}  // namespace support::workload
