/// @file
/// The history of a simulated run: the observations of the actors that use distributed data.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "casty/ddata.hpp"
#include "casty/simulation.hpp"
#include "casty/testkit/linearizability.hpp"

namespace support::data {

namespace simulation = casty::simulation;
using casty::duration;

/// An operation on one key of a map. The value 0 stands for an absent key.
struct register_request {
  enum class verb : std::uint8_t { get, put, erase, compare_and_set };

  verb function = verb::get;
  std::uint64_t value = 0;
  std::uint64_t expected = 0;
};

inline std::uint64_t apply_to_register(std::uint64_t& value, const register_request& request) {
  using enum register_request::verb;
  const std::uint64_t former = value;
  switch (request.function) {
    case get:
      return former;
    case put:
      value = request.value;
      return former == 0 ? 1 : 0;
    case erase:
      value = 0;
      return former == 0 ? 0 : 1;
    case compare_and_set:
      value = former == request.expected ? request.value : former;
      return former == request.expected ? 1 : 0;
  }
  return 0;
}

struct counter_history {
  std::int64_t sent = 0;
  std::set<std::int64_t> acknowledged;  // the values in the replies
  std::int64_t greatest = 0;            // in any reply
};

struct holder {
  unsigned node;
  unsigned starts;  // of its process
  unsigned pauses;  // of its node, when it began to wait
  std::uint64_t token = 0;
  bool is_holding = false;
};

struct permit_history {
  std::list<holder> holders;
  std::set<std::uint64_t> tokens;
  unsigned grants = 0;
};

struct queue_history {
  std::set<std::uint64_t> enqueued;  // with a reply
  std::set<std::uint64_t> taken;
  std::set<std::uint64_t> maybe_taken;        // by an `ack` without a reply
  unsigned open_dequeues = 0;                 // without a reply
  std::map<unsigned, unsigned> reservations;  // by node
};

struct data_settings {
  enum class medium : std::uint8_t { memory, files, database };

  medium store = medium::memory;
  casty::distributed_options options = {.num_shards = 2};
  bool has_pages = false;
  std::uint32_t padding = 0;  // of the values of the registers
};

struct history {
  /// Notes a broken promise.
  void expect(bool holds, const char* promise) {
    if (!holds && broken.empty()) {
      broken = promise;
    }
  }
  /// The simulation has one thread, so a counter orders all observations.
  [[nodiscard]] duration tick() { return duration::nanoseconds(++clock); }

  /// A paused process cannot be notified in time.
  [[nodiscard]] bool is_reliable(const holder& each) {
    const simulation::node& node = (*nodes)[each.node];
    return node.is_up() && node.starts() == each.starts && pauses[each.node] == each.pauses &&
           !node.is_paused();
  }
  [[nodiscard]] std::vector<holder> holders_of(const std::string& name) {
    std::vector<holder> found;
    for (const holder& each : permits[name].holders) {
      if (each.is_holding && is_reliable(each)) {
        found.push_back(each);
      }
    }
    return found;
  }

  data_settings program;
  simulation::cluster* nodes = nullptr;
  std::map<unsigned, casty::distributed_data> objects;  // by node
  std::map<unsigned, unsigned> pauses;                  // by node
  bool has_load = false;
  bool keeps_grants = false;                         // holders and consumers do not release
  std::map<unsigned, unsigned> open_rounds;          // by node
  std::map<unsigned, std::set<unsigned>> successes;  // the workloads that have had one, by node

  std::string broken;
  std::int64_t clock = 0;
  std::uint64_t last_value = 0;
  std::vector<casty::testkit::history_entry<register_request, std::uint64_t>> registers;
  counter_history counter;
  std::map<std::string, permit_history> permits;
  queue_history queue;
  unsigned open_arrivals = 0;  // without a known result
  unsigned passed_arrivals = 0;
  unsigned lost_grants = 0;
  bool may_lose_data = false;
};

}  // namespace support::data
