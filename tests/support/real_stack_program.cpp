#include "support/real_stack_program.hpp"

#include <memory>
#include <utility>

namespace support::real_stack {

namespace {

/// Counts an incarnation in `history::running` while it exists.
class presence {
 public:
  explicit presence(unsigned& count) noexcept : count_(count) { ++count_; }
  presence(const presence&) = delete;
  presence& operator=(const presence&) = delete;
  ~presence() { --count_; }

 private:
  unsigned& count_;
};

casty::behavior<List> list(const std::string& id, const casty::journal& journal,
                           const casty::snapshot_policy& snapshots) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "lists/" + id,
      .journal = journal,
      .initial_state = numbers{},
      .on_event = casty::on_event<Appended>([](numbers values, const Appended& event) {
        values.push_back(event.value);
        return values;
      }),
      .on_command = casty::on_command<List>(
          [](const numbers& values, const Append& message) {
            message.reply_to.tell(values.size());
            return behaviors::persisted(Appended{message.value});
          },
          [](const numbers& values, const Read& message) {
            message.reply_to.tell(values);
            return behaviors::same;
          },
          [](casty::actor_context<List>& ctx, Unload) {
            casty::passivate(ctx);
            return behaviors::same;
          }),
      .snapshots = snapshots});
}

casty::task<casty::behavior<Ping>> serve_slowly(casty::actor_context<Ping>& ctx, Ping order) {
  co_await ctx.sleep(duration::milliseconds(40));
  order.reply_to.tell(std::uint64_t{1});
  co_return behaviors::same;
}

/// Passes its requests to a child, which needs some time for each.
casty::behavior<Service> shop(const std::string& /*id*/) {
  return behaviors::setup<Service>([](casty::actor_context<Service>& ctx) {
    const auto clerk =
        ctx.spawn(behaviors::receive<Ping>([](casty::actor_context<Ping>& own, const Ping& order) {
          return serve_slowly(own, order);
        }));
    return behaviors::receive<Service>(
        [clerk](const Ping& order) {
          clerk.tell(order);
          return behaviors::same;
        },
        [](Tick) { return behaviors::same; });
  });
}

casty::behavior<Service> device(const std::string& id, history& seen) {
  return behaviors::receive<Service>(
      [alive = std::make_shared<presence>(seen.running[id])](const Ping& message) {
        message.reply_to.tell(std::uint64_t{1});
        return behaviors::same;
      },
      [](Tick) { return behaviors::same; });
}

/// Notes if its timer fires after a later incarnation has started.
casty::behavior<Service> cluster_clock(history& seen) {
  return behaviors::setup<Service>([&seen](casty::actor_context<Service>& ctx) {
    ctx.timers().every("tick", Tick{}, duration::milliseconds(100));
    return behaviors::receive<Service>(
        [alive = std::make_shared<presence>(seen.running["clock"])](const Ping& message) {
          message.reply_to.tell(std::uint64_t{1});
          return behaviors::same;
        },
        [&seen, self = ++seen.newest_clock](Tick) {
          seen.had_two_clocks = seen.had_two_clocks || self != seen.newest_clock;
          return behaviors::same;
        });
  });
}

void append_value(casty::actor_context<Client>& ctx, simulation::node& node, history& seen,
                  bool is_exactly_once) {
  const auto number = static_cast<unsigned>(node.random() % list_count);
  const std::uint64_t value = ++seen.last_value;
  const casty::entity_ref<List> target = seen.refs.at(node.number()).lists[std::to_string(number)];
  auto reply = is_exactly_once ? ctx.ask<Append>(target.exactly_once(), value)
                               : ctx.ask<Append>(target, value);
  const bool must_succeed = seen.is_calm && node.number() != seen.leaving_node;
  seen.open_calm_asks += must_succeed ? 1 : 0;
  const std::size_t removals = seen.removed_members.size();
  ctx.pipe_to_self(std::move(reply), [=, &seen](const casty::result<std::uint64_t>& position) {
    seen.open_calm_asks -= must_succeed ? 1 : 0;
    if (position) {
      seen.acknowledged.push_back({number, value, *position});
      seen.has_outlasted_failover |= is_exactly_once && seen.removed_members.size() != removals;
    } else {
      ++seen.unknown_appends;
      seen.calm_failures += must_succeed ? 1 : 0;
    }
    return Done{};
  });
}

/// Sends ten requests a second.
casty::behavior<Client> client(simulation::node& node, history& seen) {
  return behaviors::setup<Client>([&](casty::actor_context<Client>& ctx) {
    ctx.timers().every("tick", Tick{}, duration::milliseconds(100));
    return behaviors::receive<Client>(
        [&](casty::actor_context<Client>& own, Tick) {
          const std::uint64_t choice = node.random() % 3;
          if (seen.has_load && choice == 0) {
            const std::string id = std::to_string(node.random() % shop_count);
            seen.refs.at(node.number()).shops[id].tell(Ping{casty::ignored});
          } else if (seen.has_load) {
            append_value(own, node, seen, choice == 1);
          }
          return behaviors::same;
        },
        [](Done) { return behaviors::same; });
  });
}

void note_events(casty::event_stream events, history& seen) {
  events.subscribe([&seen](const casty::removed_from_cluster&) { seen.was_removed = true; });
  events.subscribe([&seen](const casty::member_removed& event) {
    if (!event.member.is_reachable) {
      seen.removed_members.insert(event.member.id);
    }
  });
  events.subscribe([&seen](const casty::lease_lapsed&) { seen.has_lapsed = true; });
  events.subscribe([&seen](const casty::node_lost&) { seen.was_lost = true; });
  events.subscribe([&seen](const casty::dead_letter& letter) {
    seen.has_overflown = seen.has_overflown || letter.reason == casty::dead_letter_reason::overflow;
  });
}

}  // namespace

void start_program(simulation::node& node, history& seen, const entity_options& options) {
  casty::clustered_actor_system& system = node.system();
  note_events(system.event_stream(), seen);
  const casty::journal journal = node.shared_journal("database");
  const casty::sharding_options usual{.num_shards = options.num_shards,
                                      .passivate_after = options.passivate_after,
                                      .skips_late = false,
                                      .wait_max = casty::duration()};
  casty::sharding_options stored = usual;
  if (options.names_journal) {
    stored.journal = journal;
  }
  const auto make_list = [=](const std::string& id) {
    return list(id, journal, options.snapshots);
  };
  const auto make_device = [&seen](const std::string& id) { return device(id, seen); };
  const auto make_clock = [&seen] { return cluster_clock(seen); };
  const casty::sharding_options remembered{.num_shards = device_shards, .remember_in = journal};
  seen.refs.insert_or_assign(
      node.number(),
      entities{.lists = system.spawn(behaviors::sharded(make_list, stored), "lists"),
               .shops = system.spawn(behaviors::sharded(shop, usual), "shops"),
               .devices = system.spawn(behaviors::sharded(make_device, remembered), "devices"),
               .clock = system.spawn(behaviors::singleton(make_clock), "clock")});
  system.spawn(client(node, seen), "client");
}

}  // namespace support::real_stack
