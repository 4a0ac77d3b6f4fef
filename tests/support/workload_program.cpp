// The program of each node in the workload.
#include <algorithm>
#include <memory>
#include <stdexcept>
#include <string_view>

#include "casty/sharding/projection.hpp"
#include "support/workload_model.hpp"

namespace support::workload {

struct first_state {
  facts events;
};
/// Of version "2" of the program.
struct second_state {
  facts events;
  std::int64_t added = 0;
};

}  // namespace support::workload

template <>
struct casty::schema<support::workload::first_state> {
  static constexpr std::string_view name = "State";
};
template <>
struct casty::schema<support::workload::second_state> {
  static constexpr std::string_view name = "State";
};

namespace support::workload {

namespace {

namespace behaviors = casty::behaviors;
using context = casty::command_context<Entity>;
using effect = casty::effect<Fact>;

constexpr casty::entity_type<Entity> accounts("accounts");
constexpr casty::entity_type<Entity> orders("orders");
constexpr casty::entity_type<Entity> people("people");
constexpr casty::entity_type<Entity> bank("bank");
constexpr int stream_length = 20;

bool strikes(world& run, planted_bug bug) { return run.bug == bug && run.chance(10); }

std::int64_t count_in(const facts& events, kind wanted, std::int64_t id = 0) {
  return std::ranges::count_if(
      events, [&](const Fact& each) { return each.does == wanted && (id == 0 || each.id == id); });
}

void deliver(world& run, context& ctx, const std::string& id, kind does, Fact fact) {
  if (strikes(run, planted_bug::lost_delivery)) {
    return;
  }
  fact.does = does;
  const auto to = id[0] == 'a' ? accounts[id] : id[0] == 'o' ? orders[id] : bank[id];
  if (strikes(run, planted_bug::double_delivery)) {
    ctx.outbox().tell<Stored>(to, fact);
  }
  fact.awaits ? ctx.outbox().tell<Awaiting>(to, fact) : ctx.outbox().tell<Stored>(to, fact);
}

void remind(world& run, context& ctx, const std::string& key, kind does, Fact fact) {
  if (strikes(run, planted_bug::lost_reminder)) {
    return;
  }
  fact.does = does;
  const duration delay =
      duration::milliseconds(strikes(run, planted_bug::early_reminder) ? 0 : fact.delay_ms);
  if (fact.interval_ms != 0) {
    ctx.reminders().every(key, Stored{fact}, duration::milliseconds(fact.interval_ms));
  } else if (fact.awaits) {
    ctx.reminders().once(key, Awaiting{fact}, delay);
  } else {
    ctx.reminders().once(key, Stored{fact}, delay);
  }
}

void use_context(world& run, context& ctx, const facts& events, const Fact& fact) {
  if (fact.does == kind::send) {
    fact.via.empty() ? deliver(run, ctx, fact.to, kind::got, fact)
                     : deliver(run, ctx, fact.via, kind::hold, fact);
  } else if (fact.does == kind::hold) {
    remind(run, ctx, std::to_string(fact.id), kind::release, fact);
  } else if (fact.does == kind::release) {  // an order without money erases itself
    deliver(run, ctx, fact.to, kind::got, fact);
    if (count_in(events, kind::hold) == count_in(events, kind::release) + 1 &&
        run.bug != planted_bug::no_erasure) {
      ctx.erase();
    }
  } else if (fact.does == kind::arm) {
    remind(run, ctx, fact.key, kind::fire, fact);
  } else if ((fact.does == kind::cancel && run.bug != planted_bug::no_cancellation) ||
             (fact.does == kind::fire && count_in(events, kind::fire, fact.id) == 2)) {
    ctx.reminders().cancel(fact.key);  // an interval fires three times
  } else if (fact.does == kind::shut) {
    remind(run, ctx, "gate " + std::to_string(fact.id), kind::open, fact);
  } else if (fact.does == kind::open) {
    ctx.unstash_all();
  }
}

effect decide(world& run, context& ctx, const facts& events, Fact fact) {
  fact.time_ms = ctx.wall_time().time_since_epoch().count();
  use_context(run, ctx, events, fact);
  if (fact.interval_ms == 0) {
    ctx.after_commit([&run, key = std::pair(fact.does, fact.id)] {
      run.expect(++run.committed[key] == 1, "after_commit runs once", std::to_string(key.second));
    });
  }
  if (run.is_flaky && run.chance(2)) {
    throw std::runtime_error("the handler fails");
  }
  run.fails_next_event = run.is_flaky && run.chance(1);
  if (fact.then == ending::passivate) {
    casty::passivate(ctx);
  }
  return {facts{fact}, fact.then == ending::stop      ? casty::outcome::stopped
                       : fact.then == ending::restart ? casty::outcome::restart
                                                      : casty::outcome::same};
}

casty::task<effect> decide_later(world* run, context* ctx, const facts* events, Fact fact) {
  const bool is_long = run->is_slow && run->chance(25);
  auto sleeping =
      ctx->sleep(duration::milliseconds(is_long ? 4000 + run->below(4000) : 1 + run->below(200)));
  co_await sleeping;
  co_return decide(*run, *ctx, *events, std::move(fact));
}

effect handle_command(world& run, context& ctx, const facts& events, Command m) {
  if (m.fact.does == kind::gated && count_in(events, kind::shut) > count_in(events, kind::open)) {
    ++run.result.counts["stashed commands"];
    ctx.stash(std::move(m));
    return behaviors::same;
  }
  const bool is_accepted = m.fact.does != kind::send || m.fact.cents <= balance_of(events);
  m.reply_to.tell(is_accepted);
  return is_accepted ? decide(run, ctx, events, m.fact) : effect(behaviors::same);
}

struct Write {
  casty::sink<int> sink;
};

casty::task<casty::behavior<Write>> write_stream(casty::actor_context<Write>& ctx, Write m) {
  try {
    for (int number = 0; number < stream_length; ++number) {
      auto writing = m.sink.write(number);
      co_await writing;
      auto sleeping = ctx.sleep(duration::milliseconds(30));
      co_await sleeping;
    }
    m.sink.close();
  } catch (const casty::error&) {  // the reader has gone
    co_return behaviors::stopped;
  }
  co_return behaviors::stopped;
}

template <class State>
casty::behavior<Entity> entity(world& run, const std::string& name, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = State{},
      .on_event = casty::on_event<Fact>([&run](State state, const Fact& e) {
        if (std::exchange(run.fails_next_event, false)) {
          throw std::runtime_error("the event handler fails");
        }
        state.events.push_back(e);
        return state;
      }),
      .on_command = casty::on_command<Entity>(
          [&run](context& ctx, const State& state, Command m) {
            return handle_command(run, ctx, state.events, std::move(m));
          },
          [](const Plain& m) {
            m.reply_to.tell(true);
            return behaviors::persisted(m.fact);
          },
          [&run](context& ctx, const State& state, const Stored& m) {
            ++run.stored_messages;
            return decide(run, ctx, state.events, m.fact);
          },
          [&run](context& ctx, const State& state, const Awaiting& m) {
            return decide_later(&run, &ctx, &state.events, m.fact);
          },
          [&run](News m) {
            const bool is_lost = strikes(run, planted_bug::lost_publication);
            return behaviors::persisted(Fact{is_lost ? kind::open : kind::heard, m.number});
          },
          [](const casty::messages_missed& /*m*/) { return behaviors::persisted(Fact{kind::gap}); },
          [](const State& state, const Get& m) {
            m.reply_to.tell(state.events);
            return behaviors::same;
          },
          [](casty::actor_context<Entity>& ctx, const Stream& m) {
            auto sink = casty::open_sink<int>(ctx, {.capacity = 4});
            m.reply_to.tell(sink.source());
            ctx.spawn(behaviors::receive<Write>(&write_stream)).tell(Write{std::move(sink)});
            return behaviors::same;
          }),
      .snapshots = run.options.snapshots,
      .commands_per_write = run.options.commands_per_write});
}

struct Projected : casty::protocol<Fact, casty::entity_erased, casty::events_missed> {};

// Exactly once: a page is one transaction, which checks the offset.
auto projection_into(world& run, projected_type& table, std::uint32_t part) {
  struct transaction {
    std::uint64_t offset = 0;
    std::vector<std::pair<std::string, std::optional<Fact>>> changes = {};  // none: erased
  };
  const auto open = std::make_shared<transaction>(transaction{table.offsets[part]});
  const auto commit = [&run, &table, part, open](std::uint64_t position) {
    if (table.offsets[part] != open->offset || (run.is_flaky && run.chance(2))) {
      throw std::runtime_error("the transaction fails");
    }
    for (const auto& [id, fact] : std::exchange(open->changes, {})) {
      fact ? table.rows[id].push_back({part, *fact}) : table.rows[id].clear();
    }
    table.offsets[part] = open->offset = position;
  };
  const auto reset = [&table, part, open] {
    for (auto& each : table.rows) {
      std::erase_if(each.second, [part](const projected_row& row) { return row.part == part; });
    }
    table.offsets[part] = open->offset = 0;
  };
  return casty::shard_projection{
      .offset = [&table, part, open] { return open->offset = table.offsets[part]; },
      .on_event = casty::on_positioned_event<Projected>(
          [&run, open](const casty::event_position& place, const Fact& e) {
            if (!strikes(run, planted_bug::skipped_projection)) {
              open->changes.emplace_back(place.entity.substr(2), e);
            }
          },
          [open](const casty::event_position& place, casty::entity_erased /*e*/) {
            open->changes.emplace_back(place.entity.substr(2), std::nullopt);
          },
          [&table](const casty::event_position& place, casty::events_missed /*e*/) {
            table.gaps.insert(place.entity.substr(2));
          }),
      .on_page = commit,
      .on_reset = reset};
}

casty::sharding_options options_of(const plan& chosen, const casty::journal& journal) {
  casty::sharding_options options{.num_shards = chosen.num_shards,
                                  .passivate_after = chosen.passivate_after,
                                  .journal = journal};
  if (chosen.place == storage::files) {
    options.replication.replicas = 2;
  } else if (chosen.place == storage::pinned) {
    options.pinned_to = {simulation::address_of(0), simulation::address_of(2)};
  }
  if (chosen.remembers) {
    options.remember_in = journal;
  }
  if (chosen.mailbox_capacity != 0) {
    options.mailbox.capacity = chosen.mailbox_capacity;
  }
  if (chosen.after_failure) {
    options.supervision = casty::one_for_one_strategy{
        .decider = [directive = *chosen.after_failure](const std::exception_ptr& /*failure*/) {
          return directive;
        }};
  }
  return options;
}

using Changed = casty::key_changed<int, std::int64_t>;
struct Screen : casty::protocol<News, Changed, casty::messages_missed> {};

struct Read {
  world* run;
  casty::entity_ref<Entity> from;
};

// Also counts a reader whose node is killed as ended.
class open_call {
 public:
  explicit open_call(world& run) noexcept : run_(&run) { ++run_->open_calls; }
  open_call(const open_call&) = delete;
  open_call& operator=(const open_call&) = delete;
  ~open_call() { --run_->open_calls; }

 private:
  world* run_;
};

casty::task<casty::behavior<Read>> read_stream(casty::actor_context<Read>& ctx, Read m) {
  const open_call counted(*m.run);
  try {
    auto asking = ctx.ask<Stream>(m.from);
    auto source = co_await asking;
    auto reader = casty::read(ctx, source);
    for (int number = 0; number <= stream_length; ++number) {
      auto reading = reader.next();
      const std::optional<int> next = co_await reading;
      m.run->expect(next.value_or(stream_length) == number, "a source is complete and in order");
    }
    ++m.run->result.counts["sources"];
  } catch (const casty::error&) {  // a fault has ended the source
    co_return behaviors::stopped;
  }
  co_return behaviors::stopped;
}

}  // namespace

std::int64_t balance_of(const facts& events) {
  std::int64_t cents = first_balance;
  for (const Fact& each : events) {
    cents += each.does == kind::got ? each.cents : 0;
    cents -= each.does == kind::send ? each.cents : 0;
  }
  return cents;
}

void start_member(world& run, simulation::node& node) {
  const plan& chosen = run.options;
  const casty::journal journal =
      chosen.place == storage::shared ? node.shared_journal("events") : node.journal("events");
  const auto make = [&run, journal, is_second = node.version() == "2"](const std::string& name) {
    return is_second ? entity<second_state>(run, name, journal)
                     : entity<first_state>(run, name, journal);
  };
  node_refs& own = run.nodes[node.number()];
  for (const auto& type : {accounts, orders, people}) {
    const char letter = type.name()[0];
    const std::string prefix{letter, '/'};
    casty::sharding_options options = options_of(chosen, journal);
    options.name_prefix = prefix;
    const auto entities = node.system().spawn(
        behaviors::sharded([=](const std::string& id) { return make(prefix + id); }, options),
        type);
    entities.project("rows", [&run, letter](std::uint32_t part) {
      return projection_into(run, run.table[letter], part);
    });
    own.types.insert_or_assign(letter, entities);
  }
  auto singleton = behaviors::singleton([=] { return make("b/bank"); }, journal, {});
  if (chosen.place != storage::shared) {
    singleton.replication.replicas = 2;
  }
  singleton.name_prefix = "b/";
  own.bank = node.system().spawn(singleton, "bank");
  own.data = node.system().distributed(
      {.name = "data", .journal = journal, .num_shards = std::min(chosen.num_shards, 16U)});
  casty::entity_options hosted{.num_shards = chosen.num_shards, .journal = journal};
  if (chosen.snapshots.events != 0) {
    hosted.snapshots = chosen.snapshots;
  }
  run.hosted.start(node, hosted);
  node.system().started();
}

void open_client(world& run, simulation::node& node) {
  // The reply for a former process changes nothing.
  const auto keep = [&run, &node, start = node.starts()](auto change) {
    return [&run, &node, start, change](const auto& opened) {
      if (node.starts() == start) {
        run.nodes[node.number()].is_opening = false;
        if (opened) {
          change(run.nodes[node.number()], *opened);
        }
      }
    };
  };
  for (const auto& type : {accounts, orders, people}) {
    node.client().sharded(type).then(
        keep([letter = type.name()[0]](node_refs& own, const auto& entities) {
          own.types.insert_or_assign(letter, entities);
        }));
  }
  node.client().singleton<Entity>("bank").then(
      keep([](node_refs& own, const auto& singleton) { own.bank = singleton; }));
  node.client().distributed("data").then(
      keep([](node_refs& own, const auto& data) { own.data = data; }));
}

void start_listener(world& run, simulation::node& node) {
  listener& news = run.listeners.emplace_back(listener{run.cluster, node.number(), node.starts()});
  listener& changes = run.watchers.emplace_back(news);
  const auto screen = node.system().spawn(behaviors::receive<Screen>(
      [&news](News m) {
        news.seen.push_back(m.number);
        return behaviors::same;
      },
      [&changes](const Changed& m) {
        if (m.follows_gap) {
          changes.seen.push_back(listener::gap);
        }
        if (m.value) {
          changes.seen.push_back(*m.value);
        }
        return behaviors::same;
      },
      [&news](const casty::messages_missed& m) {
        if (m.name == "news") {
          news.seen.push_back(listener::gap);
        }
        return behaviors::same;
      }));
  const auto begin = [&run](listener& subscribed) {
    return [&run, &subscribed](const auto& reply) {
      subscribed.since = reply ? std::optional(run.last_id) : std::nullopt;
    };
  };
  const casty::distributed_data& data = run.nodes[node.number()].data.value();
  data.topic<News>("news").subscribe(screen).then(begin(news));
  data.map<int, std::int64_t>("watched").watch(0, screen).then(begin(changes));
}

void start_reader(world& run, simulation::node& node, const std::string& id) {
  node.system()
      .spawn(behaviors::receive<Read>(&read_stream))
      .tell(Read{&run, run.nodes[node.number()].types.at(id[0])[id]});
}

}  // namespace support::workload
