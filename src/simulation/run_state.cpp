#include "simulation/run_state.hpp"

#include <algorithm>
#include <cstdio>
#include <exception>

#include "casty/runtime/detail/exception_text.hpp"
#include "casty/testkit/unexpected.hpp"
#include "runtime/services/log_thread.hpp"
#include "simulation/plan.hpp"

namespace casty::simulation::detail {

namespace {

bool is_adversarial_in(const options& options, world& world) {
  return options.turns == turns::adversarial ||
         (options.turns == turns::drawn && world.below(2) == 1);
}

void add(actor_system::message_counts& to, const actor_system::message_counts& counts) {
  to.sent += counts.sent;
  to.handled += counts.handled;
  to.dead += counts.dead;
  to.waiting += counts.waiting;
  for (unsigned each = 0; each < dead_letter_reasons; ++each) {
    to.dead_by_reason[each] += counts.dead_by_reason[each];
  }
}

}  // namespace

run_state::run_state(const options& settings, std::uint64_t from_seed,
                     std::vector<fault> planned_faults)
    : settings(settings),
      seed(from_seed),
      clockwork(from_seed),
      network(clockwork),
      database(clockwork),
      for_tests(from_seed + 1),
      begun_at(clockwork.now()),
      is_adversarial(is_adversarial_in(settings, clockwork)),
      plan(std::move(planned_faults)) {
  network.lose(settings.faults.packet_loss);
  for (unsigned each = 0; each < settings.nodes; ++each) {
    nodes.push_back(std::make_unique<node>(*this, each));
  }
}

run_state::~run_state() {
  for (const auto& each : nodes) {
    each->kill();
  }
  reap_stopped();
}

void run_state::tell(const std::string& text) const {
  if (is_verbose) {
    casty::detail::flush_log(duration::seconds(1));  // the lines before
    std::fprintf(stderr, "casty::simulation: %s\n", text.c_str());
  }
}

void run_state::reap_stopped() {
  for (const auto& [node_run, gone] : std::exchange(dead, {})) {
    (void)gone->system->terminate();
    add(node_run->ended, gone->system->counts());
    gone->system.reset();
  }
}

void run_state::evaluate_checks() {
  try {
    for (const check& each : always) {
      if (!clockwork.evaluate(each.name, each.holds)) {
        clockwork.fail("\"" + each.name + "\" does not hold any more");
        return;
      }
    }
    std::erase_if(sometimes, [this](const check& each) {
      return clockwork.evaluate(each.name, each.holds) && (reached.insert(each.name), true);
    });
  } catch (...) {
    fail_by("thrown by a check");
  }
}

void run_state::fail_by(const std::string& thrower) {
  try {
    throw;
  } catch (const std::exception&) {
    clockwork.fail(thrower + ": " + casty::detail::text_of_current_exception());
  } catch (...) {
    clockwork.fail(thrower + ": an exception that is not a std::exception",
                   std::current_exception());
  }
}

void run_state::wake_all() {
  for (const auto& each : nodes) {
    if (each->is_up()) {
      each->wake();
    }
  }
}

void run_state::throw_failure() const {
  if (clockwork.has_failed()) {
    throw testkit::unexpected(clockwork.failure(), seed, clockwork.failed_at() - begun_at);
  }
}

namespace {

// True for faults that set a value. Other faults are counted, or momentary.
bool has_state(fault_kind kind) {
  switch (kind) {
    case fault_kind::partition:
    case fault_kind::one_way_cut:
    case fault_kind::hold:
      return false;
    default:
      return !is_momentary(kind);
  }
}

bool is_at_same_place(const fault& left, const fault& right) {
  const auto state = [](fault_kind kind) {
    switch (kind) {
      case fault_kind::power_cut:
      case fault_kind::lost_disk:
      case fault_kind::restored_disk:
        return fault_kind::kill;
      case fault_kind::unreadable_disk:
      case fault_kind::failing_disk:
      case fault_kind::full_disk:
        return fault_kind::slow_disk;
      default:
        return kind;
    }
  };
  return state(left.kind) == state(right.kind) && left.nodes == right.nodes;
}

bool is_same(const fault& left, const fault& right) {
  const auto is_same_node = [](const fault& fault) {
    return std::set<unsigned>(fault.nodes.begin(), fault.nodes.end());
  };
  return left.kind == right.kind &&
         (left.kind == fault_kind::partition ? is_same_node(left) == is_same_node(right)
                                             : left.nodes == right.nodes);
}

std::int64_t wanted_by(const fault& fault) {
  switch (fault.kind) {
    case fault_kind::pause:
      return 1;
    case fault_kind::kill:
    case fault_kind::power_cut:
    case fault_kind::lost_disk:
    case fault_kind::restored_disk:
      return -1;
    case fault_kind::unreadable_disk:
      return static_cast<std::int64_t>(disk_state::unreadable);
    case fault_kind::slow_disk:
      return static_cast<std::int64_t>(disk_state::slow);
    case fault_kind::failing_disk:
      return static_cast<std::int64_t>(disk_state::failing);
    case fault_kind::full_disk:
      return static_cast<std::int64_t>(disk_state::full);
    default:
      return fault.amount;
  }
}

}  // namespace

link& run_state::link_of(const fault& fault) {
  return network.between(nodes[fault.nodes.front()]->address(),
                         nodes[fault.nodes.back()]->address());
}

// The states of killed and paused nodes contain the number of starts, because they belong to one
// process of the node. A process that was started later is in another state.
std::int64_t run_state::state_of(const fault& fault) {
  const node& node = *nodes[fault.nodes.front()];
  const auto starts = static_cast<std::int64_t>(node.starts());
  switch (fault.kind) {
    case fault_kind::pause:
      return node.is_paused() ? starts : 0;
    case fault_kind::kill:
    case fault_kind::power_cut:
    case fault_kind::lost_disk:
    case fault_kind::restored_disk:
      return node.is_up() ? starts : -starts;
    case fault_kind::wrong_clock:
      return node.inside().wall_clock_error.count() / duration::seconds(1).count();
    case fault_kind::unreadable_disk:
    case fault_kind::slow_disk:
    case fault_kind::failing_disk:
    case fault_kind::full_disk:
      return static_cast<std::int64_t>(node.inside().storage.state());
    case fault_kind::drift:
      return node.inside().drift;
    case fault_kind::delay:
      return link_of(fault).delay.count();
    case fault_kind::slow_link:
      return static_cast<std::int64_t>(link_of(fault).bytes_per_second);
    default:
      return 0;
  }
}

void run_state::set_state(const fault& fault, std::int64_t to) {
  node& node = *nodes[fault.nodes.front()];
  switch (fault.kind) {
    case fault_kind::pause:
      to != 0 ? node.pause() : node.resume();
      break;
    case fault_kind::kill:
    case fault_kind::power_cut:
    case fault_kind::lost_disk:
    case fault_kind::restored_disk:
      if (to > 0) {
        node.start();
        break;
      }
      fault.kind == fault_kind::power_cut ? node.cut_power() : node.kill();
      if (fault.kind == fault_kind::lost_disk) {
        node.wipe_disk();
      } else if (fault.kind == fault_kind::restored_disk) {
        node.restore_disk(node.inside().earlier_disk);
      }
      break;
    case fault_kind::wrong_clock:
      node.set_wall_clock_error(duration::seconds(to));
      break;
    case fault_kind::drift:
      node.set_drift(static_cast<std::int32_t>(to));
      break;
    case fault_kind::delay:
      link_of(fault).delay = duration::nanoseconds(to);
      break;
    case fault_kind::slow_link:
      link_of(fault).bytes_per_second = static_cast<std::uint64_t>(to);
      break;
    default:
      node.set_disk(static_cast<disk_state>(to));
      break;
  }
}

// Begins or ends a fault that acts on links.
void run_state::set_links(const fault& fault, bool begins) {
  const auto address = [this](unsigned number) -> const std::string& {
    return nodes[number]->address();
  };
  const auto cut = [&](unsigned from, unsigned to) {
    begins ? network.cut(address(from), address(to)) : network.mend(address(from), address(to));
  };
  const unsigned first = fault.nodes.front();
  const unsigned last = fault.nodes.back();
  switch (fault.kind) {
    case fault_kind::partition: {
      const std::set<unsigned> side(fault.nodes.begin(), fault.nodes.end());
      for (const unsigned inside : side) {
        for (unsigned outside = 0; outside < nodes.size(); ++outside) {
          if (!side.contains(outside)) {
            cut(inside, outside);
            cut(outside, inside);
          }
        }
      }
      break;
    }
    case fault_kind::one_way_cut:
      cut(first, last);
      break;
    case fault_kind::hold:
      begins ? network.hold(address(first), address(last))
             : network.release(address(first), address(last));
      break;
    case fault_kind::reset:
      network.reset(address(first), address(last));
      break;
    default:
      network.leave_half_open(address(first), address(last));
      break;
  }
}

void run_state::begin(const fault& fault) {
  acting_fault acts{++last_fault, fault, state_of(fault), 0};
  acts.injected.at = since_start();
  if (fault.kind != fault_kind::damaged_copy) {
    has_state(fault.kind) ? set_state(fault, wanted_by(fault)) : set_links(fault, true);
  } else if (!nodes[fault.nodes.front()]->damage_copy()) {
    return;
  }
  acts.made = state_of(fault);
  if (!has_state(fault.kind) || acts.made != acts.previous || fault.kind == fault_kind::lost_disk ||
      fault.kind == fault_kind::restored_disk) {
    ++begun[static_cast<unsigned>(fault.kind)];
    tell(to_string(acts.injected));
  }
  if (is_momentary(fault.kind)) {
    return;
  }
  acting.push_back(std::move(acts));
  if (fault.lasts > duration{}) {
    clockwork.at(clockwork.now() + fault.lasts, [this, number = last_fault] { end(number); });
  }
}

void run_state::end(std::uint64_t number) {
  const auto found = std::ranges::find(acting, number, &acting_fault::number);
  if (found == acting.end()) {
    return;
  }
  const acting_fault gone = std::move(*found);
  const auto rest = acting.erase(found);
  if (!has_state(gone.injected.kind)) {
    set_links(gone.injected, false);
    return;
  }
  // A later fault of the same state continues. When it ends, it restores the state before both.
  const auto later = std::find_if(rest, acting.end(), [&gone](const acting_fault& each) {
    return is_at_same_place(each.injected, gone.injected);
  });
  if (later != acting.end()) {
    later->previous = later->previous == gone.made ? gone.previous : later->previous;
  } else if (gone.made != gone.previous && state_of(gone.injected) == gone.made) {
    set_state(gone.injected, gone.previous);
  }
}

bool run_state::mend(const fault& fault) {
  std::vector<std::uint64_t> numbers;
  for (const acting_fault& each : acting) {
    if (is_same(each.injected, fault)) {
      numbers.push_back(each.number);
    }
  }
  for (const std::uint64_t each : numbers) {
    end(each);
  }
  return !numbers.empty();
}

void run_state::schedule_faults() {
  for (const fault& each : plan) {
    schedule(each);
  }
}

void run_state::schedule(const fault& fault) {
  const auto image = std::make_shared<disk_image>();
  if (fault.kind == fault_kind::restored_disk) {
    const duration saved_at = begun_at + fault.at - duration::nanoseconds(fault.amount);
    clockwork.at(std::max(saved_at, clockwork.now()),
                 [image, &machine = *nodes[fault.nodes.front()]] { *image = machine.save_disk(); });
  }
  clockwork.at(begun_at + fault.at, [this, fault, image, heals_before = heals] {
    if (heals_before == heals) {
      nodes[fault.nodes.front()]->inside().earlier_disk = *image;
      begin(fault);
    }
  });
}

void run_state::heal() {
  tell(seconds(since_start()) + ": all faults are healed");
  ++heals;
  acting.clear();
  network.heal();
  network.lose(0);
  database.set(database_state::good);
  log_store.state = database_state::good;
  for (const auto& each : nodes) {
    each->inside().store_link = database_state::good;
    each->resume();
    each->set_disk(disk_state::good);
    each->set_disk_delay({});
    each->set_drift(0);
    each->set_wall_clock_error({});
    each->slow_down(1);
    if (!each->is_up()) {
      each->start();
    }
  }
}

}  // namespace casty::simulation::detail
