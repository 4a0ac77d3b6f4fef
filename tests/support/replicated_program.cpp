#include "support/replicated_program.hpp"

#include <utility>

#include "support/entity_forms.hpp"

namespace support::replicated {

namespace {

void append_value(casty::actor_context<Client>& ctx, simulation::node& node, history& seen,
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

void read_values(casty::actor_context<Client>& ctx, const simulation::node& node, history& seen,
                 unsigned number) {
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

auto list_events(history& seen) {
  return casty::on_event<Appended>([&seen](numbers values, const Appended& event) {
    if (!seen.handled.insert(event.value).second) {
      seen.replayed.insert(event.value);
    }
    values.push_back(event.value);
    return values;
  });
}

// Batches and snapshots have their defaults, unless the settings exclude those.
casty::sharded_ref<List> host_lists(simulation::node& node, const casty::sharding_options& older,
                                    history& seen) {
  casty::entity_options options = hosted_like(older, seen.program.has_admission);
  if (seen.program.commands_per_write == 1) {
    options.commands_per_write = 1;
  }
  if (seen.program.snapshots.events != 0) {
    options.snapshots = seen.program.snapshots;
  }
  const auto commands = casty::on_command<List>(
      [](casty::entity_context<List, Appended>& ctx, const numbers& values, const Append& message) {
        ctx.persist(Appended{message.value, std::string(message.padding, 'x')});
        return values.size();
      },
      [](const numbers& values, const Read& /*message*/) { return values; },
      [](Unload) { passivate_running_entity<List>(); });
  return node.system().host(casty::entity_type<List>("lists"),
                            behaviors::entity(numbers{}, list_events(seen), commands), options);
}

}  // namespace

casty::behavior<List> list(const std::string& id, const casty::journal& journal,
                           const settings& chosen, history& seen) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "lists/" + id,
      .journal = journal,
      .initial_state = numbers{},
      .on_event = list_events(seen),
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

casty::behavior<Client> client(simulation::node& node, history& seen) {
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

void start_program(simulation::node& node, history& seen) {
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
                                        .replication = chosen.replication,
                                        .skips_late = false,
                                        .wait_max = casty::duration()};
  seen.lists.insert_or_assign(
      node.number(), chosen.is_hosted
                         ? host_lists(node, options, seen)
                         : node.system().spawn(behaviors::sharded(make_list, options), type_name));
  if (chosen.has_clients) {
    node.system().spawn(client(node, seen), "client");
  }
}

}  // namespace support::replicated
