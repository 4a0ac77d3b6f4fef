/// @file
/// A program for simulated nodes with replicated entities, and clients that record their replies.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/persistence.hpp"
#include "casty/sharding/sharded.hpp"
#include "casty/simulation.hpp"

namespace support::replicated {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using numbers = std::vector<std::uint64_t>;

inline constexpr unsigned list_count = 8;
inline const std::string type_name = "lists";

struct Append {
  std::uint64_t value;
  std::uint32_t padding;                    // further bytes of the event
  casty::reply_to<std::uint64_t> reply_to;  // the position of the value
};
struct Read {
  casty::reply_to<numbers> reply_to;
};
struct Unload {};
struct List : casty::protocol<Append, Read, Unload> {};
struct Appended {
  std::uint64_t value;
  std::string padding;
};

struct Tick {};
struct Done {};
struct Client : casty::protocol<Tick, Done> {};

/// The same on all nodes. Each start of a process reads them again.
struct settings {
  bool is_durable = true;
  std::string file = "lists.db";
  std::uint32_t num_shards = 3;
  casty::replication_options replication = {.replicas = 2, .min_acks = 1};
  duration passivate_after = duration::seconds(120);
  casty::snapshot_policy snapshots = {};
  std::uint32_t commands_per_write = 1;
  std::uint32_t padding = 0;
  bool has_clients = true;
  bool is_hosted = false;
  bool has_admission = false;  // of hosted lists
};

/// A reply has shown this value at this position of a list.
struct observation {
  unsigned list;
  std::uint64_t position;
  std::uint64_t value;
};

/// The observations of the actors in one run.
struct history {
  settings program;
  std::map<unsigned, casty::sharded_ref<List>> lists;  // by node
  std::map<unsigned, casty::journal> journals;         // of the current processes, by node
  bool has_load = true;

  std::uint64_t last_value = 0;
  std::vector<observation> observed;
  std::array<std::uint64_t, list_count> known_sizes = {};  // the greatest ones in replies
  bool had_outdated_reply = false;
  unsigned failed_asks = 0;
  std::set<std::uint64_t> handled;  // values
  std::set<std::uint64_t> replayed;
  bool has_repeated_applied_request = false;  // its entity has recovered before the reply
  std::set<std::uint32_t> lost_shards;

  /// @param size_before  Of the list, in the replies that preceded the request.
  void note_reply(unsigned list, std::uint64_t size_before, std::uint64_t size,
                  std::uint64_t last) {
    had_outdated_reply = had_outdated_reply || size < size_before;
    known_sizes.at(list) = std::max(known_sizes.at(list), size);
    if (size != 0) {
      observed.push_back({list, size - 1, last});
    }
  }
  [[nodiscard]] casty::entity_ref<List> list_at(unsigned node, unsigned list) const {
    return lists.at(node)[std::to_string(list)];
  }
};

casty::behavior<List> list(const std::string& id, const casty::journal& journal,
                           const settings& chosen, history& seen);

/// Sends up to three requests to one list, ten times a second.
casty::behavior<Client> client(simulation::node& node, history& seen);

/// The program of each node.
void start_program(simulation::node& node, history& seen);

}  // namespace support::replicated
