/// @file
/// A program for simulated nodes with each kind of entity, and a client that puts load on them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "casty/persistence.hpp"
#include "casty/sharding/sharded.hpp"
#include "casty/simulation.hpp"

namespace support::real_stack {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using numbers = std::vector<std::uint64_t>;

inline constexpr unsigned list_count = 6;
inline constexpr unsigned shop_count = 6;
/// A shard has more devices than the smallest mailbox has capacity.
inline constexpr unsigned device_count = 48;
inline constexpr std::uint32_t device_shards = 2;

struct Append {
  std::uint64_t value;
  casty::reply_to<std::uint64_t> reply_to;  // the position of the value
};
struct Read {
  casty::reply_to<numbers> reply_to;
};
struct Unload {};
struct List : casty::protocol<Append, Read, Unload> {};
struct Appended {
  std::uint64_t value;
};

struct Ping {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Tick {};
struct Service : casty::protocol<Ping, Tick> {};

struct Done {};
struct Client : casty::protocol<Tick, Done> {};

/// The options of the entities, which are the same on all nodes.
struct entity_options {
  std::uint32_t num_shards = 4;
  duration passivate_after;
  casty::snapshot_policy snapshots;
  bool names_journal = false;  // sets `sharding_options::journal`
};

/// The refs of one process.
struct entities {
  casty::sharded_ref<List> lists;       // event-sourced
  casty::sharded_ref<Service> shops;    // with children
  casty::sharded_ref<Service> devices;  // remembered
  casty::actor_ref<Service> clock;      // the singleton
};

struct acknowledgement {
  unsigned list;
  std::uint64_t value;
  std::uint64_t position;
};

/// The observations of the actors in one run.
struct history {
  std::map<unsigned, entities> refs;  // by node
  bool has_load = true;
  std::uint64_t last_value = 0;
  std::vector<acknowledgement> acknowledged;
  unsigned unknown_appends = 0;

  /// While it is set, no ask may fail that another node than `leaving_node` begins.
  bool is_calm = false;
  unsigned leaving_node = 0;
  unsigned open_calm_asks = 0;
  unsigned calm_failures = 0;

  std::map<std::string, unsigned> running;  // incarnations of the devices and of "clock"
  std::uint64_t newest_clock = 0;
  bool had_two_clocks = false;

  // States that are hard to reach.
  unsigned leaves = 0;
  std::set<std::uint64_t> removed_members;  // while they were unreachable
  bool was_removed = false;
  bool has_lapsed = false;
  bool has_overflown = false;
  bool was_lost = false;
  bool has_outlasted_failover = false;
};

/// The program of each node.
void start_program(simulation::node& node, history& seen, const entity_options& options);

}  // namespace support::real_stack
