// The runs with random settings and faults. The replicated lists run beside the accounts, because
// the simulated operator watches them.
#include <algorithm>
#include <array>
#include <optional>
#include <sstream>

#include "support/copies_scenarios.hpp"
#include "support/entity_forms.hpp"
#include "support/messages_scenarios.hpp"

namespace support::messages {

namespace {

using namespace std::chrono_literals;
using copies::promise_run;

settings draw_program(copies::drawn_settings& drawn, storage kind) {
  drawn.program.has_clients = false;
  drawn.program.is_durable |= kind != storage::replicated;
  return {.kind = kind,
          .is_durable = drawn.program.is_durable,
          .replication = drawn.program.replication,
          .num_shards = drawn.one_of({1U, 3U, 3U}),
          .passivate_after = duration::milliseconds(drawn.one_of({0, 100, 700, 120'000})),
          .snapshots = {drawn.one_of({0U, 2U, 6U}), drawn.one_of({1U, 2U}), !drawn.one_in(4)},
          .commands_per_write = drawn.one_of({1U, 8U}),
          .mailbox_capacity = drawn.one_of({0U, 0U, 0U, 3U}),
          .is_rough = drawn.one_in(3),
          .remembers = drawn.one_in(4),
          .has_singleton = drawn.one_in(2) && kind != storage::pinned,
          .has_coroutines = drawn.one_in(2)};
}

class faulty_bank {
 public:
  faulty_bank(simulation::cluster& nodes, copies::drawn_settings& drawn, const settings& program,
              std::vector<action> actions)
      : c(nodes), run(nodes, drawn), journals(nodes, seen), actions_(std::move(actions)) {
    seen.program = program;
    journals.description = text_of(program) + drawn.text();
    run.other_types = {"accounts", "treasury"};
    run.spawn_others = [this](unsigned node) { start_program(c[node], seen); };
    for (unsigned each = 0; each < drawn.hosts; ++each) {
      run.start(each);
    }
    tick();
  }

  // The load ends within the episode. Later commands would hide a lost wake-up.
  void begin_load() {
    load_ends_ = c.now() + duration(2s) + run.up_to(10s);
    c.run_for(duration(500ms) + run.up_to(2s));
  }
  void end_load() { load_ends_ = {}; }

  void cause_fault() {
    const unsigned node = run.any_of(run.running());
    const bool is_pinned = seen.program.kind == storage::pinned;
    const std::uint64_t kind = c.below(seen.program.is_durable ? 8 : 5);
    if (kind == 0 && !is_pinned) {
      copies::repair(run, copies::lose_during_faults(run));
    } else if (kind <= 1) {
      copies::disturb(run, node);
      c.run_for(run.up_to(20s));
      copies::repair(run, node);
    } else if (kind == 2) {
      copies::replace(run, node, node);
    } else if (kind == 3) {
      copies::cut_off_minority(run);
    } else if (kind == 4) {
      disturb_links();
    } else if (kind == 5 && is_pinned) {
      std::ranges::for_each(run.running(), [&](unsigned each) { run.crash(each); });
      copies::start_with_late_files(run, run.drawn.hosts);
    } else if (kind == 5) {
      copies::restart_all(run);
    } else {
      disturb_storage(node);
    }
  }

  simulation::cluster& c;
  history seen;
  promise_run run;
  journal_watch journals;

 private:
  void disturb_links() {
    using enum simulation::fault_kind;
    for (unsigned count = 0; count < 6; ++count) {
      const unsigned from = run.any_of(run.running());
      const std::vector link{from, run.any_of(copies::without(run.running(), from))};
      run.one_in(2) ? c.reset(link[0], link[1])
                    : c.inject({.kind = hold, .lasts = run.up_to(7s), .nodes = link});
      c.run_for(run.up_to(1s));
    }
    c.run_for(7s);
  }

  void disturb_storage(unsigned node) {
    using simulation::database_state;
    using simulation::disk_state;
    run.note(node, "has bad storage");
    if (seen.program.kind >= storage::pinned) {
      c[node].set_disk(run.one_in(2) ? disk_state::failing : disk_state::slow);
    } else if (run.one_in(2)) {
      c.set_database(run.one_in(2) ? database_state::down : database_state::slow);
    } else {
      seen.delay_of_write = [this](std::string_view) {
        return run.one_in(6) ? run.up_to(run.one_in(2) ? 200ms : 4000ms) : duration();
      };
    }
    c.run_for(run.up_to(8s));
    seen.delay_of_write = {};
    c.set_database(database_state::good);
    copies::repair(run, node);
    c.run_for(4s);
  }

  [[nodiscard]] std::string any_account() const {
    return seen.program.has_singleton && run.one_in(8) ? singleton_name
                                                       : account(c.below(run.one_in(2) ? 2 : 12));
  }

  [[nodiscard]] Step any_step() const {
    const action kind = actions_.at(c.below(actions_.size()));
    const auto amount = static_cast<std::int64_t>(c.below(run.one_in(2) ? 300 : 6000));
    if (kind == action::transfer || kind == action::notify) {
      return {kind, any_account(), amount};
    }
    const std::string key = run.one_in(4) ? account(3) : std::to_string(c.below(3));
    return {kind, key, kind == action::every ? 1000 + (amount / 4) : amount};
  }

  void send_command(unsigned node, const std::string& name) {
    const auto note = [this, name](const casty::result<std::uint64_t>& events) {
      if (events) {
        seen.acknowledged[name] = std::max(seen.acknowledged[name], *events);
      }
    };
    std::vector<Step> steps(1 + c.below(2));
    std::ranges::generate(steps, [this] { return any_step(); });
    const casty::entity_ref<Account> target = seen.refs.at(node)[id_in(name)];
    const std::uint64_t way = name == singleton_name ? 9 : c.below(10);
    if (way == 0) {
      target.tell(Step{action::unload});
    } else if (way == 1) {
      target.tell(Gift{0, casty::ignored, 0});
    } else if (way == 2 && seen.program.has_coroutines) {
      target.tell(SlowStep{steps.front()});
    } else if (way < 5) {
      c[node].system().ask<Work>(target.exactly_once(), steps).then(note);
    } else {
      ask_account(c[node], seen, name, steps).then(note);
    }
  }

  void tick() {
    journals.check();
    const bool has_load = c.now() < load_ends_;
    const auto node = static_cast<unsigned>(c.below(run.drawn.hosts));
    if (has_load && c[node].is_up() && !c[node].is_paused() && run.seen.lists.contains(node)) {
      const std::string name = any_account();
      for (std::uint64_t left = 1 + c.below(3); left != 0; --left) {
        send_command(node, name);
      }
      c[node].wake();
    }
    run.world().at(run.world().now() + run.up_to(has_load ? 150ms : 600ms), [this] { tick(); });
  }

  std::vector<action> actions_;
  duration load_ends_;
};

simulation::report run_episodes(std::uint64_t seed, const std::vector<action>& actions,
                                const std::function<void(faulty_bank&)>& episode) {
  using state = std::optional<faulty_bank>;
  copies::drawn_settings drawn(seed);
  settings program = draw_program(drawn, static_cast<storage>(seed % 4));
  if (is_hosted_seed(seed) && program.kind != storage::pinned) {
    program.is_hosted = true;
    program.has_admission = keeps_admission(seed);
    program.has_coroutines = program.remembers = false;
  }
  return simulation::run<state>(
      drawn.options, [](simulation::node&, state&) {},
      [&](simulation::cluster& c, state& shared) {
        faulty_bank& all = shared.emplace(c, drawn, program, actions);
        expect_both_forms(c, program.is_hosted);
        copies::settle(all.run);
        for (unsigned count = 0; count < 3; ++count) {
          all.begin_load();
          episode(all);
          all.end_load();
          copies::settle(all.run);
        }
        all.journals.expect_all_done(all.seen.program.clocks_jump ? 700s : 120s);
        std::int64_t total = 0;
        for (const auto& [name, each] : all.journals.stored) {
          total += each.state.balance;
        }
        c.check("the transfers keep the total", total == 0);
        c.check("commands were acknowledged", !all.seen.acknowledged.empty());
      });
}

// Afterwards, only single reminders of a clock that was ahead may wait. Then their time comes.
void jump_clocks(faulty_bank& all) {
  constexpr duration year = 365 * 24h;
  const duration right = all.c[0].inside().wall_clock_error;
  const auto set_all = [&](duration ahead) {
    for (unsigned each = 0; each < all.c.size(); ++each) {
      all.c[each].set_wall_clock_error(ahead);
    }
  };
  all.seen.program.clocks_jump = true;
  for (unsigned count = 0; count < 6; ++count) {
    const duration limit = all.run.one_in(4) ? duration(10s) : year;
    all.c[all.run.any_of(all.run.running())].set_wall_clock_error(right + limit -
                                                                  all.run.up_to(limit + limit));
    all.c.run_for(all.run.up_to(1s));
  }
  if (all.run.one_in(2)) {
    all.cause_fault();
  }
  set_all(right);
  all.end_load();
  copies::settle(all.run);
  const auto is_done = [&](const auto& named) {
    const auto is_ahead = [&](const auto& each) {
      return each.second.interval == 0 && duration::milliseconds(each.second.due) >
                                              simulation::wall_time_at_start + right + all.c.now();
    };
    return named.second.deliveries.empty() && std::ranges::all_of(named.second.reminders, is_ahead);
  };
  all.run.check("intervals and deliveries continue after a clock has jumped back",
                copies::holds_within(all.run, 700s, [&] {
                  return std::ranges::all_of(all.journals.stored, is_done);
                }));
  set_all(right + year);
}

}  // namespace

std::string text_of(const settings& program) {
  constexpr std::array kinds{"shared", "minimal", "pinned", "replicated"};
  std::ostringstream out;
  out << kinds.at(static_cast<unsigned>(program.kind)) << ", " << program.num_shards
      << " shards, passivation " << program.passivate_after.count() / 1'000'000 << " ms, snapshots "
      << program.snapshots.events << ", batches " << program.commands_per_write << ", mailbox "
      << program.mailbox_capacity << (program.is_rough ? ", rough" : "")
      << (program.remembers ? ", remembered" : "") << (program.has_singleton ? ", singleton" : "")
      << (program.has_coroutines ? ", coroutines" : "") << (program.is_hosted ? ", hosted" : "")
      << "; ";
  return out.str();
}

simulation::report run_reminders(std::uint64_t seed) {
  using enum action;
  return run_episodes(seed, {once, once, every, cancel}, &faulty_bank::cause_fault);
}

simulation::report run_clock_jumps(std::uint64_t seed) {
  using enum action;
  return run_episodes(seed, {once, every, every, cancel, transfer}, jump_clocks);
}

simulation::report run_transfers(std::uint64_t seed) {
  using enum action;
  return run_episodes(seed, {transfer, transfer, transfer, notify, once},
                      &faulty_bank::cause_fault);
}

simulation::report run_poison_and_full_disks(std::uint64_t seed) {
  using enum action;
  return run_episodes(seed, {transfer, transfer, notify, once, every}, [](faulty_bank& all) {
    all.seen.poison = {account(all.c.below(2)), "0"};
    all.c.run_for(all.run.up_to(3s));
    if (all.seen.program.kind < storage::pinned || !all.seen.program.is_durable) {
      all.cause_fault();
    } else {
      const copies::machines nodes = all.run.running();
      for (const unsigned each : nodes) {
        all.c[each].set_disk(simulation::disk_state::full);
        all.c.run_for(all.run.up_to(2s));
      }
      std::ranges::for_each(nodes, [&](unsigned each) { copies::repair(all.run, each); });
    }
    all.seen.poison.clear();
  });
}

}  // namespace support::messages
