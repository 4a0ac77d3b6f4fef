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

inline casty::behavior<List> list(const std::string& id, const casty::journal& journal,
                                  const settings& chosen, history& seen) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "lists/" + id,
      .journal = journal,
      .initial_state = numbers{},
      .on_event = casty::on_event<Appended>([&seen](numbers values, const Appended& event) {
        if (!seen.handled.insert(event.value).second) {
          seen.replayed.insert(event.value);
        }
        values.push_back(event.value);
        return values;
      }),
      .on_command = casty::on_command<List>(
          [](const numbers& values, const Append& message) {
            message.reply_to.tell(values.size());
            return behaviors::persisted(Appended{message.value, std::string(message.padding, 'x')});
          },
          [](const numbers& values, const Read& message) {
            message.reply_to.tell(values);
            return behaviors::same;
          },
          [](casty::actor_context<List>& ctx, Unload) {
            casty::passivate(ctx);
            return behaviors::same;
          }),
      .snapshots = chosen.snapshots,
      .commands_per_write = chosen.commands_per_write});
}

inline void append_value(casty::actor_context<Client>& ctx, simulation::node& node, history& seen,
                         unsigned number) {
  const std::uint64_t value = ++seen.last_value;
  const casty::entity_ref<List> target = seen.list_at(node.number(), number);
  auto reply = node.random() % 2 == 0
                   ? ctx.ask<Append>(target.exactly_once(), value, seen.program.padding)
                   : ctx.ask<Append>(target, value, seen.program.padding);
  ctx.pipe_to_self(std::move(reply), [=, &seen, size = seen.known_sizes.at(number)](
                                         const casty::result<std::uint64_t>& position) {
    if (position) {
      seen.note_reply(number, size + 1, *position + 1, value);
      seen.has_repeated_applied_request |= seen.replayed.contains(value);
    } else {
      ++seen.failed_asks;
    }
    return Done{};
  });
}

inline void read_values(casty::actor_context<Client>& ctx, const simulation::node& node,
                        history& seen, unsigned number) {
  ctx.pipe_to_self(
      ctx.ask<Read>(seen.list_at(node.number(), number)),
      [=, &seen, size = seen.known_sizes.at(number)](const casty::result<numbers>& got) {
        if (got) {
          seen.note_reply(number, size, got->size(), got->empty() ? 0 : got->back());
        } else {
          ++seen.failed_asks;
        }
        return Done{};
      });
}

/// Sends up to three requests to one list, ten times a second.
inline casty::behavior<Client> client(simulation::node& node, history& seen) {
  return behaviors::setup<Client>([&](casty::actor_context<Client>& ctx) {
    ctx.timers().every("tick", Tick{}, duration::milliseconds(100));
    return behaviors::receive<Client>(
        [&](casty::actor_context<Client>& own, Tick) {
          const auto number = static_cast<unsigned>(node.random() % list_count);
          for (std::uint64_t left = seen.has_load ? 1 + node.random() % 3 : 0; left != 0; --left) {
            if (node.random() % 3 == 0) {
              read_values(own, node, seen, number);
            } else {
              append_value(own, node, seen, number);
            }
          }
          return behaviors::same;
        },
        [](Done) { return behaviors::same; });
  });
}

/// The program of each node.
inline void start_program(simulation::node& node, history& seen) {
  const settings chosen = seen.program;
  const casty::journal journal =
      chosen.is_durable ? node.journal(chosen.file) : casty::in_memory_journal();
  seen.journals.insert_or_assign(node.number(), journal);
  node.system().event_stream().subscribe(
      [&seen](const casty::shard_lost& event) { seen.lost_shards.insert(event.shard); });
  const auto make_list = [=, &seen](const std::string& id) {
    return list(id, journal, chosen, seen);
  };
  const casty::sharding_options options{.num_shards = chosen.num_shards,
                                        .passivate_after = chosen.passivate_after,
                                        .journal = journal,
                                        .replication = chosen.replication};
  seen.lists.insert_or_assign(
      node.number(), node.system().spawn(behaviors::sharded(make_list, options), type_name));
  if (chosen.has_clients) {
    node.system().spawn(client(node, seen), "client");
  }
}

}  // namespace support::replicated
