/// @file
/// Replicated counters, and the actor that puts a load on them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "replication/load.hpp"

namespace bench {

struct Totals {
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;  // of padding
};
struct Reading {
  Totals totals;
  std::string owner;
};
struct Increment {
  std::string padding;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Read {
  casty::reply_to<Reading> reply_to;
};
struct Counter : casty::protocol<Increment, Read> {};

struct Incremented {
  std::string padding;
};

/// A counter whose id begins with "busy" stores up to 64 commands in one write.
///
/// @param owner  The address of this node. It must outlive the counter.
[[nodiscard]] inline casty::behavior<Counter> counter(const std::string& id,
                                                      const casty::journal& journal,
                                                      const std::string* owner) {
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = Totals{},
      .on_event = casty::on_event<Incremented>([](Totals totals, const Incremented& event) {
        return Totals{totals.count + 1, totals.bytes + event.padding.size()};
      }),
      .on_command = casty::on_command<Counter>(
          [](const Totals& totals, const Increment& command) {
            command.reply_to.tell(totals.count + 1);
            return casty::behaviors::persisted(Incremented{command.padding});
          },
          [owner](const Totals& totals, const Read& command) {
            command.reply_to.tell(Reading{totals, *owner});
            return casty::behaviors::same;
          }),
      .commands_per_write = id.starts_with("busy") ? 64U : 1U});
}

/// A load that has begun.
struct running_load {
  std::vector<casty::entity_ref<Counter>> counters;
  load_meter meter;
};

struct BeginLoad {
  running_load* load;
  casty::reply_to<bool> reply_to;  // when no write is open any more
};
struct WriteEnded {
  std::size_t slot;
  bool is_acknowledged;
};
struct Loader : casty::protocol<BeginLoad, WriteEnded> {};

inline void fill_slot(casty::actor_context<Loader>& ctx, running_load& load, std::size_t slot) {
  if (load.meter.needs_more()) {
    const casty::entity_ref<Counter>& target = load.counters[load.meter.begin_write(slot)];
    ctx.pipe_to_self(ctx.ask<Increment>(target, std::string(load.meter.plan().bytes, 'x')),
                     [slot](const casty::result<std::uint64_t>& reply) {
                       return WriteEnded{slot, static_cast<bool>(reply)};
                     });
  }
}

/// Runs one load at a time.
[[nodiscard]] inline casty::behavior<Loader> loader() {
  const auto current = std::make_shared<std::optional<BeginLoad>>();
  return casty::behaviors::receive<Loader>(
      [current](casty::actor_context<Loader>& ctx, const BeginLoad& begin) {
        *current = begin;
        for (std::size_t slot = 0; slot < begin.load->meter.plan().in_flight; ++slot) {
          fill_slot(ctx, *begin.load, slot);
        }
        return casty::behaviors::same;
      },
      [current](casty::actor_context<Loader>& ctx, WriteEnded ended) {
        const BeginLoad& begin = current->value();
        begin.load->meter.end_write(ended.slot, ended.is_acknowledged);
        fill_slot(ctx, *begin.load, ended.slot);
        if (!begin.load->meter.has_open_writes()) {
          begin.reply_to.tell(true);
        }
        return casty::behaviors::same;
      });
}

}  // namespace bench
