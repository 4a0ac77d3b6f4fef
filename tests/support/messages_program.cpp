#include "support/messages_program.hpp"

#include <cstddef>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include "runtime/services/system_services.hpp"
#include "simulation/run_state.hpp"
#include "support/entity_forms.hpp"

namespace support::messages {

namespace {

namespace behaviors = casty::behaviors;
using casty::reply_to;
using written = reply_to<casty::journal_status>;
using stored_values = std::vector<casty::stored_value>;

class minimal_journal : public casty::event_journal {
 public:
  minimal_journal(simulation::node& node, history& seen)
      : node_(node), seen_(seen), inner_(node.shared_journal(file_name)) {}

  void persist(std::string_view entity, std::uint64_t previous, stored_values events,
               written done) override {
    write(entity, done, [=, name = std::string(entity)](event_journal& to, const written& reply) {
      to.persist(name, previous, events, reply);
    });
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            reply_to<casty::event_page> done) override {
    inner_->load(entity, previous, count_max, std::move(done));
  }
  void save_snapshot(std::string_view entity, casty::stored_snapshot snapshot, std::uint32_t keep,
                     written done) override {
    inner_->save_snapshot(entity, std::move(snapshot), keep, std::move(done));
  }
  void load_snapshot(std::string_view entity, reply_to<casty::snapshot_result> done) override {
    inner_->load_snapshot(entity, std::move(done));
  }
  void delete_to(std::string_view entity, std::uint64_t sequence, written done) override {
    inner_->delete_to(entity, sequence, std::move(done));
  }
  void entities(std::string_view previous, std::size_t count_max,
                reply_to<casty::entity_page> done) override {
    inner_->entities(previous, count_max, std::move(done));
  }
  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<casty::event_stream_page> done) override {
    inner_->read(previous, count_max, std::move(done));
  }

 protected:
  [[nodiscard]] event_journal& inner() const { return *inner_; }

  void write(std::string_view entity, const written& done,
             const std::function<void(event_journal&, const written&)>& call) {
    const duration delay = seen_.delay_of_write ? seen_.delay_of_write(entity) : duration();
    if (delay == duration()) {
      call(*inner_, done);
      return;
    }
    simulation::world& world = node_.inside().run.clockwork;
    world.at(world.now() + delay, [call, stored = *stored_journal(node_, storage::shared)] {
      call(*stored, casty::ignored);
    });
    done.tell({casty::errc::unavailable, "the connection has ended"});
  }

 private:
  simulation::node& node_;
  history& seen_;
  casty::journal inner_;
};

class fencing_journal final : public minimal_journal {
 public:
  using minimal_journal::minimal_journal;

  void admit(const casty::journal_writer& writer, written done) override {
    inner().admit(writer, std::move(done));
  }
  void persist_as(const casty::journal_writer& writer, std::string_view entity,
                  std::uint64_t previous, stored_values events, written done) override {
    write(entity, done, [=, name = std::string(entity)](event_journal& to, const written& reply) {
      to.persist_as(writer, name, previous, events, reply);
    });
  }
};

// A former owner may see an outdated state. So a broken promise is an event, which must commit.
template <class Context>
struct account_rules {
  std::string name;
  simulation::node* node;
  history* seen;
  std::shared_ptr<unsigned> home;

  [[nodiscard]] bool is_slow() const {
    return seen->program.has_coroutines && node->random() % 3 == 0;
  }

  [[nodiscard]] casty::outcome next() const {
    const bool stops = seen->program.is_rough && node->random() % 8 == 0;
    return stops ? casty::outcome::stopped : casty::outcome::same;
  }

  void send(Context& ctx, const std::string& to, const Step& step) const {
    const std::string type = type_in(to);
    const auto other = type == vaults.name() ? vaults : treasury;
    const auto receiver = (type == accounts.name() ? accounts : other)[id_in(to)];
    is_slow() ? ctx.outbox().template tell<SlowStep>(receiver, step)
              : ctx.outbox().tell(receiver, step);
  }

  [[nodiscard]] Step set(Context& ctx, Step step) const {
    const duration delay = duration::milliseconds(step.amount);
    const duration time = casty::detail::services_of(node->system())->shared_wall_time() + delay;
    step.due = (time.count() + 999'999) / 1'000'000;
    step.number = ++seen->last_number;
    const Step message{action::fire, step.name, 0, step.number};
    if (step.kind == action::every) {
      ctx.reminders().every(step.name, message, delay);
    } else if (is_slow() && !seen->program.clocks_jump) {
      ctx.reminders().once(step.name, SlowStep{message}, delay);
    } else {
      ctx.reminders().once(step.name, message, delay);
    }
    return step;
  }

  // The event has the next time, or 0.
  [[nodiscard]] Step fire(Context& ctx, const account_state& state, Step step) const {
    const auto found = state.reminders.find(step.name);
    if (found == state.reminders.end() || found->second.set.number != step.number) {
      return {action::broken, "M2: a reminder that has ended does not fire"};
    }
    const Step& planned = found->second.set;
    const std::int64_t late = ctx.wall_time().time_since_epoch().count() - planned.due;
    const bool repeats = planned.kind == action::every;
    if (late < 0 && !(repeats && seen->program.clocks_jump)) {
      return {action::broken, "M2: no occurrence is early or doubled"};
    }
    if (repeats && found->second.occurrences == 2) {
      ctx.reminders().cancel(step.name);
    } else if (repeats) {
      step.due = planned.due + ((late / planned.amount + 1) * planned.amount);
    }
    return step;
  }

  [[nodiscard]] std::vector<Step> take(Context& ctx, const account_state& state, Step step) const {
    using enum action;
    const auto next_in = [&](const auto& pairs) {
      return pairs.contains(step.name) ? pairs.at(step.name).count + 1 : 1;
    };
    if ((step.kind == fire || step.kind == deposit) && seen->poison.contains(step.name)) {
      ctx.reminders().once("without effect", step, {});
      if (seen->program.is_rough) {
        return {step, {broken}};
      }
      throw std::runtime_error("poison");
    }
    switch (step.kind) {
      case once:
      case every:
        return {set(ctx, step)};
      case cancel:
        ctx.reminders().cancel(step.name);
        return {step};
      case fire:
        return {this->fire(ctx, state, step)};
      case transfer:
        send(ctx, step.name, {deposit, name, step.amount, next_in(state.sent)});
        return {step};
      case deposit:
        return {step.number == next_in(state.received)
                    ? step
                    : Step{broken, "M3: the deliveries of a pair are applied once, in order"}};
      case notify:
        send(ctx, step.name, {notice, name, 0, ++seen->last_number});
        break;
      case notice:
        ctx.after_commit([all = seen, step] {
          all->has_doubled_notice |= !all->notices.insert(step.number).second;
        });
        break;
      case unload:
        passivate_running_entity<Account>();
        break;
      default:
        if constexpr (std::is_same_v<Context, context>) {
          seen->script(ctx);
        }
        return {step};
    }
    return {};
  }

  [[nodiscard]] std::vector<Step> take_all(Context& ctx, account_state state,
                                           const std::vector<Step>& steps) const {
    std::vector<Step> events;
    for (const Step& step : steps) {
      for (const Step& each : take(ctx, state, step)) {
        state = applied(std::move(state), events.emplace_back(each));
      }
    }
    return events;
  }

  // A reminder with the name of an account pays it. A deposit of a multiple of 10 returns a tenth.
  [[nodiscard]] std::vector<Step> take_stored(Context& ctx, const account_state& state,
                                              const Step& step) const {
    std::vector<Step> events = take(ctx, state, step);
    if ((step.kind == action::fire && type_in(step.name) == accounts.name()) ||
        (step.kind == action::deposit && step.amount != 0 && step.amount % 10 == 0)) {
      events.push_back(take(ctx, state, {action::transfer, step.name, step.amount / 10}).front());
    }
    return events;
  }
};

casty::behavior<Account> make_account(const std::string& name, const casty::journal& journal,
                                      simulation::node& node, history& seen) {
  using effect = casty::effect<Step>;
  seen.homes[name] = std::make_shared<unsigned>(node.number());
  const account_rules<context> rules{name, &node, &seen, seen.homes[name]};
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = account_state{},
      .on_event = casty::on_event<Step>(
          [](account_state state, const Step& event) { return applied(std::move(state), event); }),
      .on_command = casty::on_command<Account>(
          [rules](context& ctx, const account_state& state, const Step& step) -> effect {
            return {rules.take_stored(ctx, state, step), rules.next()};
          },
          [rules](context& ctx, const account_state& state,
                  const SlowStep& slow) -> casty::task<effect> {
            std::vector<Step> events = rules.take_stored(ctx, state, slow.step);
            auto pause = ctx.sleep(duration::milliseconds(20));
            co_await pause;
            co_return effect(std::move(events), rules.next());
          },
          [rules](context& ctx, const account_state& state, const Work& work) -> effect {
            std::vector<Step> events = rules.take_all(ctx, state, work.steps);
            work.reply_to.tell(state.events + events.size());
            return events;
          },
          [](const Gift& gift) -> effect {
            gift.reply_to.tell(true);
            return std::vector{Step{action::script, {}, gift.cents + gift.bonus}};
          }),
      .snapshots = seen.program.snapshots,
      .commands_per_write = seen.program.commands_per_write,
      .after_recovery = [&seen](auto& /*ctx*/, const auto& /*state*/) { ++seen.recoveries; }});
}

casty::entity_behavior<Account> hosted_account(simulation::node& node, history& seen) {
  using hosted_context = casty::entity_context<Account, Step>;
  // An account needs an entry in `homes` before its first write, so that its journal is checked.
  const auto rules_of = [&node, &seen](const hosted_context& ctx) {
    const std::string name = "accounts/" + ctx.id();
    seen.homes[name] = std::make_shared<unsigned>(node.number());
    return account_rules<hosted_context>{name, &node, &seen, seen.homes[name]};
  };
  const auto persist = [](hosted_context& ctx, const std::vector<Step>& events) {
    for (const Step& each : events) {
      ctx.persist(each);
    }
    return events.size();
  };
  const auto take_step = [=](hosted_context& ctx, const account_state& state, const Step& step) {
    const auto rules = rules_of(ctx);
    persist(ctx, rules.take_stored(ctx, state, step));
    if (rules.next() == casty::outcome::stopped) {
      passivate_running_entity<Account>();
    }
  };
  return behaviors::entity(
      account_state{}, casty::on_event<Step>([](account_state state, const Step& event) {
        return applied(std::move(state), event);
      }),
      casty::on_command<Account>(
          take_step,
          [=](hosted_context& ctx, const account_state& state, const SlowStep& slow) {
            take_step(ctx, state, slow.step);
          },
          [=](hosted_context& ctx, const account_state& state, const Work& work) {
            return state.events + persist(ctx, rules_of(ctx).take_all(ctx, state, work.steps));
          },
          [=](hosted_context& ctx, const Gift& gift) {
            (void)rules_of(ctx);
            ctx.persist(Step{action::script, {}, gift.cents + gift.bonus});
            return true;
          }));
}

casty::sharded_ref<Account> host_accounts(simulation::node& node, history& seen,
                                          const casty::sharding_options& older) {
  casty::entity_options options = hosted_like(older, seen.program.has_admission);
  options.name_prefix = "accounts/";
  options.snapshots = seen.program.snapshots;
  if (seen.program.commands_per_write == 1) {
    options.commands_per_write = 1;
  }
  return node.system().host(accounts, hosted_account(node, seen), options);
}

casty::journal open_journal(simulation::node& node, history& seen) {
  if (seen.program.kind == storage::shared) {
    return std::make_shared<fencing_journal>(node, seen);
  }
  if (seen.program.kind == storage::minimal) {
    return std::make_shared<minimal_journal>(node, seen);
  }
  return seen.program.is_durable ? node.journal(file_name) : casty::in_memory_journal();
}

casty::sharding_options options_of(const settings& chosen, const casty::journal& journal) {
  casty::sharding_options options{.num_shards = chosen.num_shards,
                                  .passivate_after = chosen.passivate_after,
                                  .mailbox = {.capacity = chosen.mailbox_capacity},
                                  .journal = journal,
                                  .skips_late = false,
                                  .wait_max = casty::duration()};
  if (chosen.remembers) {
    options.remember_in = journal;
  }
  if (chosen.kind == storage::replicated) {
    options.replication = chosen.replication;
  }
  for (unsigned each = 0; chosen.kind == storage::pinned && each < 3; ++each) {
    options.pinned_to.push_back(simulation::address_of(each));
  }
  return options;
}

}  // namespace

account_state applied(account_state state, const Step& event) {
  using enum action;
  ++state.events;
  state.fired += event.kind == fire ? 1 : 0;
  if (event.kind == once || event.kind == every) {
    state.reminders[event.name] = {event};
  } else if (event.kind == cancel || (event.kind == fire && event.due == 0)) {
    state.reminders.erase(event.name);
  } else if (event.kind == fire) {
    state.reminders[event.name].set.due = event.due;
    ++state.reminders[event.name].occurrences;
  } else if (event.kind == transfer || event.kind == deposit) {
    pair_total& total = (event.kind == transfer ? state.sent : state.received)[event.name];
    total = {total.count + 1, total.cents + event.amount};
    state.balance += event.kind == transfer ? -event.amount : event.amount;
  } else if (event.kind == broken) {
    if (event.name.empty()) {
      throw std::runtime_error("poison");
    }
    state.broken = event.name;
  } else {
    state.balance += event.amount;
  }
  return state;
}

void start_program(simulation::node& node, history& seen) {
  const casty::journal journal = open_journal(node, seen);
  const casty::journal own = seen.program.has_other_journal ? node.shared_journal("own") : journal;
  const casty::sharding_options options = options_of(seen.program, journal);
  seen.journals.insert_or_assign(node.number(), journal);
  node.system().event_stream().subscribe(
      [&seen](const casty::stored_message_failed& event) { seen.failures.push_back(event); });
  const auto make = [own, &node, &seen](const std::string& id) {
    return make_account("accounts/" + id, own, node, seen);
  };
  seen.refs.insert_or_assign(
      node.number(), seen.program.is_hosted
                         ? host_accounts(node, seen, options)
                         : node.system().spawn(behaviors::sharded(make, options), accounts));
  if (seen.program.has_singleton) {
    const auto single = behaviors::singleton(
        [own, &node, &seen] { return make_account(singleton_name, own, node, seen); }, journal,
        options.replication);
    seen.singletons.insert_or_assign(node.number(), node.system().spawn(single, treasury.name()));
  }
}

void spawn_vaults(simulation::node& node, history& seen, bool is_event_sourced) {
  const casty::journal journal = seen.journals.at(node.number());
  const auto make = [=, &node, &seen](const std::string& id) -> casty::behavior<Account> {
    if (is_event_sourced) {
      return make_account("vaults/" + id, journal, node, seen);
    }
    return behaviors::receive<Account>([](const Step&) { return behaviors::same; },
                                       [](const SlowStep&) { return behaviors::same; },
                                       [](const Work&) { return behaviors::same; },
                                       [](const Gift&) { return behaviors::same; });
  };
  (void)node.system().spawn(behaviors::sharded(make, options_of(seen.program, journal)), vaults);
}

casty::future<std::uint64_t> ask_account(simulation::node& node, history& seen,
                                         const std::string& name, std::vector<Step> steps) {
  if (name == singleton_name) {
    return node.system().ask<Work>(seen.singletons.at(node.number()), std::move(steps));
  }
  const casty::entity_ref<Account> target = seen.refs.at(node.number())[id_in(name)];
  return node.system().ask<Work>(target, std::move(steps));
}

const casty::journal* stored_journal(const simulation::node& node, storage kind) {
  if (kind != storage::pinned) {
    return node.inside().run.database.find(file_name);
  }
  const simulation::disk_file* const file = node.inside().storage.find(file_name);
  return file == nullptr ? nullptr : &file->plain;
}

}  // namespace support::messages
