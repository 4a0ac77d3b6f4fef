#include "support/till_program.hpp"

#include <algorithm>
#include <stdexcept>

#include "casty/runtime/metrics.hpp"

namespace support::tills {

namespace {

namespace behaviors = casty::behaviors;
using till_context = casty::entity_context<Till, Entry>;

Verdict book(outside& world, till_context& ctx, const Books& books, const Book& m) {
  const Order& order = m.order;
  ++world.runs[order.id];
  world.on_order(order);
  m.reply_to.tell(Verdict(-1));  // it must not arrive
  ctx.persist(Entry{entry_kind::booked, order.id, order.cents, order.padding});
  ctx.after_commit([&world, id = order.id] { ++world.actions[id]; });
  if (order.calls) {
    world.keys[order.id] = order.limit_ms == 0
                               ? ctx.call(Work{order.id})
                               : ctx.call(Work{order.id}, duration::milliseconds(order.limit_ms));
  }
  if (order.digs) {
    const std::string key = ctx.call(Dig{order.id});
    if (!order.calls) {
      world.keys[order.id] = key;
    }
  }
  if (order.reminds) {
    ctx.reminders().once(std::to_string(order.id), Tick{order.id}, duration::seconds(1));
  }
  if (!order.tells.empty()) {
    ctx.outbox().tell<Tick>(tills[order.tells], order.id);
  }
  if (order.erases) {
    ctx.erase();
  }
  if (order.has == flaw::throws) {
    throw std::runtime_error("a bug in " + ctx.id());
  }
  if (order.has == flaw::event_throws) {
    ctx.persist(Entry{entry_kind::broken});
  }
  if (order.has == flaw::rejects || books.cents + order.cents < 0) {
    return casty::rejected("refused");
  }
  return books.cents + order.cents;
}

casty::effect<Entry> book_older(casty::command_context<Till>& ctx, const Books& books,
                                const Book& m) {
  if (books.cents + m.order.cents < 0) {
    m.reply_to.tell(casty::rejected("refused"));
    return behaviors::same;
  }
  if (m.order.reminds) {
    ctx.reminders().once(std::to_string(m.order.id), Tick{m.order.id}, duration::seconds(1));
  }
  m.reply_to.tell(books.cents + m.order.cents);
  return behaviors::persisted(Entry{entry_kind::booked, m.order.id, m.order.cents});
}

}  // namespace

std::int64_t Books::count(entry_kind wanted, std::int64_t id) const {
  return std::ranges::count_if(
      entries, [&](const Entry& each) { return each.is == wanted && each.id == id; });
}

casty::entity_behavior<Till> till(outside& world) {
  const auto apply = [&world](Books& books, const Entry& e) {
    ++world.applied_events;
    books.cents += e.cents * world.event_factor;
    if (world.keeps_entries) {
      books.entries.push_back(e);
    }
    if (e.is == entry_kind::broken || world.has_broken_events) {
      throw std::runtime_error("a bug in the event handler");
    }
  };
  const auto end_call = [&world](till_context& ctx, entry_kind outcome, std::int64_t id) {
    world.on_outcome(id);
    ctx.persist(Entry{outcome, id});
  };
  return behaviors::entity(
      Books{}, casty::on_event<Entry>(apply),
      casty::on_command<Till>(
          [&world](till_context& ctx, const Books& books, const Book& m) {
            return book(world, ctx, books, m);
          },
          [](auto& ctx, Tick m) { ctx.persist(Entry{entry_kind::ticked, m.id}); },
          [](const Books& books, const Read& /*m*/) { return books; },
          [&world](const Books& books, const Sum& m) {
            ++world.sums;
            return books.cents * m.factor;
          },
          [](till_context& ctx, const Tag& /*m*/) { ctx.persist(Entry{entry_kind::booked, 0, 1}); },
          [=](till_context& ctx, const casty::answered<Work>& m) {
            end_call(ctx, entry_kind::answered, m.reply);
          },
          [=](till_context& ctx, const casty::unanswered<Work>& m) {
            end_call(ctx, entry_kind::unanswered, m.call.id);
          },
          [=](till_context& ctx, const casty::answered<Dig>& m) {
            end_call(ctx, entry_kind::dug, m.call.id);
          }),
      casty::perform<Work>(world.work, world.options),
      casty::perform<Dig>(world.dig, world.options));
}

casty::sharded_ref<Till> host_tills(casty::clustered_actor_system& node, outside& world,
                                    const casty::entity_options& options) {
  return node.host(tills, till(world), options);
}

casty::sharded_behavior<Till> older_tills(const std::string& prefix,
                                          casty::sharding_options options,
                                          const casty::snapshot_policy& snapshots) {
  const auto make = [prefix, snapshots, journal = options.journal.value()](const std::string& id) {
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = prefix + id,
        .journal = journal,
        .initial_state = Books{},
        .on_event = casty::on_event<Entry>([](Books books, const Entry& e) {
          books.cents += e.cents;
          books.entries.push_back(e);
          return books;
        }),
        .on_command = casty::on_command<Till>(
            &book_older,
            [](Tick m) { return behaviors::persisted(Entry{entry_kind::ticked, m.id}); },
            [](const Books& books, const Read& m) {
              m.reply_to.tell(books);
              return behaviors::same;
            },
            behaviors::otherwise([] { return behaviors::same; })),
        .snapshots = snapshots});
  };
  return behaviors::sharded(make, std::move(options));
}

double metric_of(casty::actor_system& system, std::string_view name) {
  const casty::metrics_snapshot metrics = casty::metrics_of(system);
  double sum = 0;
  if (const auto* const found = metrics.find(name)) {
    for (const auto& each : found->series) {
      sum += each.value;
    }
  }
  return sum;
}

}  // namespace support::tills
