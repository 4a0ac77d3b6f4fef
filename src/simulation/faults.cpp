#include "casty/simulation/faults.hpp"

#include <algorithm>
#include <cstdio>
#include <set>

#include "casty/core/error.hpp"
#include "casty/testkit/test_system.hpp"
#include "simulation/plan.hpp"

namespace casty::simulation {

namespace {

using testkit::seeded_random;

constexpr const char* names[all_fault_kinds] = {
    "partition",    "one_way_cut",     "hold",         "delay",        "reset",
    "half_open",    "slow_link",       "pause",        "kill",         "power_cut",
    "lost_disk",    "slow_disk",       "failing_disk", "full_disk",    "drift",
    "damaged_copy", "unreadable_disk", "wrong_clock",  "restored_disk"};
constexpr std::int64_t seconds_of_a_year = std::int64_t{365} * 86'400;

bool is_of_wrong_machine(fault_kind kind) { return static_cast<unsigned>(kind) >= fault_kinds; }

std::string name_of(unsigned node) { return "node" + std::to_string(node); }

std::string side_of(const std::vector<unsigned>& nodes) {
  std::string text;
  for (const unsigned each : nodes) {
    text += (text.empty() ? "" : ", ") + name_of(each);
  }
  return text;
}

std::string fault_description(const fault& fault) {
  const std::string first = fault.nodes.empty() ? "nobody" : name_of(fault.nodes.front());
  const std::string last = fault.nodes.empty() ? "nobody" : name_of(fault.nodes.back());
  switch (fault.kind) {
    case fault_kind::partition:
      return side_of(fault.nodes) + " cut off from all others";
    case fault_kind::one_way_cut:
      return "nothing arrives from " + first + " at " + last;
    case fault_kind::hold:
      return "held back from " + first + " to " + last;
    case fault_kind::delay:
      return "from " + first + " to " + last + " it takes " +
             seconds(duration::nanoseconds(fault.amount)) + " more";
    case fault_kind::reset:
      return "connections of " + first + " and " + last + " break";
    case fault_kind::half_open:
      return "connections of " + first + " and " + last + " lead nowhere";
    case fault_kind::slow_link:
      return "from " + first + " to " + last + " " + std::to_string(fault.amount) +
             " bytes a second";
    case fault_kind::pause:
      return first + " stands still";
    case fault_kind::kill:
      return first + " is killed";
    case fault_kind::power_cut:
      return first + " loses its power";
    case fault_kind::lost_disk:
      return first + " is killed and loses its disk";
    case fault_kind::slow_disk:
      return "the disk of " + first + " is slow";
    case fault_kind::failing_disk:
      return "the disk of " + first + " fails";
    case fault_kind::full_disk:
      return "the disk of " + first + " is full";
    case fault_kind::drift:
      return "the clock of " + first + " goes " + std::to_string(fault.amount) +
             " parts of a million faster";
    case fault_kind::damaged_copy:
      return "a copy on " + first + " is damaged";
    case fault_kind::unreadable_disk:
      return "the disk of " + first + " cannot be read";
    case fault_kind::wrong_clock:
      return "the wall clock of " + first + " is " + std::to_string(fault.amount) + " s ahead";
    case fault_kind::restored_disk:
      return first + " is killed, and its disk goes back by " +
             seconds(duration::nanoseconds(fault.amount));
  }
  return {};
}

// True for faults of the link from one node to another, or between two nodes.
bool is_of_link(fault_kind kind) {
  switch (kind) {
    case fault_kind::one_way_cut:
    case fault_kind::hold:
    case fault_kind::delay:
    case fault_kind::reset:
    case fault_kind::half_open:
    case fault_kind::slow_link:
      return true;
    default:
      return false;
  }
}

void demand(bool holds, const std::string& otherwise) {
  if (!holds) {
    throw error(errc::bad_argument, otherwise);
  }
}

void check_nodes(const fault& fault, unsigned nodes) {
  const std::string kind = to_string(fault.kind);
  for (const unsigned each : fault.nodes) {
    demand(each < nodes,
           kind + ": there is no " + name_of(each) + " among " + std::to_string(nodes));
  }
  const std::string text = ", here are " + std::to_string(fault.nodes.size());
  if (fault.kind == fault_kind::partition) {
    const std::set<unsigned> side(fault.nodes.begin(), fault.nodes.end());
    demand(!side.empty() && side.size() < nodes, kind + ": some nodes, and not all of them" + text);
  } else if (is_of_link(fault.kind)) {
    demand(fault.nodes.size() == 2, kind + ": two nodes, from and to" + text);
    demand(fault.nodes.front() != fault.nodes.back(),
           kind + ": there is no link from " + name_of(fault.nodes.front()) + " to itself");
  } else {
    demand(fault.nodes.size() == 1, kind + ": one node" + text);
  }
}

void check_amount(const fault& fault) {
  const std::string kind = to_string(fault.kind);
  const std::string text = ", here " + std::to_string(fault.amount);
  switch (fault.kind) {
    case fault_kind::delay:
      demand(fault.amount > 0, kind + ": an amount of nanoseconds above 0" + text);
      break;
    case fault_kind::slow_link:
      demand(fault.amount > 0, kind + ": an amount of bytes a second above 0" + text);
      break;
    case fault_kind::drift:
      demand(fault.amount != 0 && fault.amount >= -drift_ppm_max && fault.amount <= drift_ppm_max,
             kind + ": an amount of parts of a million, up to " + std::to_string(drift_ppm_max) +
                 ", not 0" + text);
      break;
    case fault_kind::wrong_clock:
      demand(fault.amount != 0 && fault.amount >= -50 * seconds_of_a_year &&
                 fault.amount <= 50 * seconds_of_a_year,
             kind + ": an amount of seconds, up to 50 years, not 0" + text);
      break;
    case fault_kind::restored_disk:
      demand(fault.amount > 0 && fault.amount <= fault.at.count(),
             kind + ": an amount of nanoseconds above 0, and up to the time of the fault" + text);
      break;
    default:
      demand(fault.amount == 0, kind + ": no amount" + text);
      break;
  }
}

void check_options(const fault_options& options, unsigned nodes) {
  demand(options.packet_loss >= 0 && options.packet_loss < 1,
         "packet_loss: from 0 to below 1, here " + std::to_string(options.packet_loss));
  demand(options.every >= duration::milliseconds(1),
         "faults come every millisecond at most, here every " + seconds(options.every));
  demand(options.longest >= duration{}, "the longest fault lasts " + seconds(options.longest));
  for (const fault_kind each : options.kinds) {
    demand(static_cast<unsigned>(each) < all_fault_kinds, "unknown kind of fault");
  }
  for (const unsigned each : options.spared) {
    demand(each < nodes,
           "spared: there is no " + name_of(each) + " among " + std::to_string(nodes));
  }
}

class drawing {
 public:
  drawing(std::uint64_t seed, unsigned nodes, const fault_options& options)
      : generator_(seed ^ 0xFA017),
        nodes_(nodes),
        wrong_node_(static_cast<unsigned>(seed % std::max(nodes, 1U))),
        options_(options) {}

  [[nodiscard]] std::vector<fault_kind> mix() {
    std::vector<fault_kind> kinds;
    for (const fault_kind each : options_.kinds) {
      if (generator_.next() % 2 == 0) {
        kinds.push_back(each);
      }
    }
    return kinds.empty() && !options_.kinds.empty()
               ? std::vector{options_.kinds[below(options_.kinds.size())]}
               : kinds;
  }
  [[nodiscard]] fault draw(fault_kind kind, duration time) {
    fault made{kind, time, below(options_.longest) + duration::milliseconds(1), {}, 0};
    if (kind == fault_kind::partition) {
      made.nodes = some_nodes();
    } else if (is_of_link(kind)) {
      made.nodes = two_nodes();
    } else {
      made.nodes = {is_of_wrong_machine(kind) ? wrong_node_ : static_cast<unsigned>(below(nodes_))};
    }
    made.amount = kind == fault_kind::restored_disk ? below(time).count() + 1 : amount_of(kind);
    return made;
  }
  // False if the fault would end a node that is spared.
  [[nodiscard]] bool may_be(const fault& fault) const {
    const bool ends = fault.kind == fault_kind::pause || fault.kind == fault_kind::kill ||
                      fault.kind == fault_kind::power_cut || fault.kind == fault_kind::lost_disk ||
                      fault.kind == fault_kind::restored_disk;
    return !fault.nodes.empty() &&
           (!ends ||
            std::ranges::find(options_.spared, fault.nodes.front()) == options_.spared.end());
  }
  [[nodiscard]] std::uint64_t below(std::uint64_t bound) { return generator_.next() % bound; }
  [[nodiscard]] duration below(duration bound) {
    return duration::nanoseconds(static_cast<std::int64_t>(
        below(static_cast<std::uint64_t>(std::max<std::int64_t>(bound.count(), 1)))));
  }

 private:
  // At least one node, but not all.
  [[nodiscard]] std::vector<unsigned> some_nodes() {
    std::vector<unsigned> nodes;
    for (unsigned each = 0; each < nodes_; ++each) {
      if (generator_.next() % 2 == 0) {
        nodes.push_back(each);
      }
    }
    if (nodes.empty() || nodes.size() == nodes_) {
      nodes = {static_cast<unsigned>(below(nodes_))};
    }
    return nodes_ > 1 ? nodes : std::vector<unsigned>{};
  }
  [[nodiscard]] std::vector<unsigned> two_nodes() {
    if (nodes_ < 2) {
      return {};
    }
    const auto from = static_cast<unsigned>(below(nodes_));
    return {from, static_cast<unsigned>((from + 1 + below(nodes_ - 1)) % nodes_)};
  }
  [[nodiscard]] std::int64_t amount_of(fault_kind kind) {
    constexpr std::uint64_t delay_most = 500'000'000;
    constexpr std::uint64_t drift_most = 10'000;
    switch (kind) {
      case fault_kind::delay:
        return static_cast<std::int64_t>(below(delay_most));
      case fault_kind::slow_link:
        return std::int64_t{1000} << below(8);
      case fault_kind::drift:
        return static_cast<std::int64_t>(below(2 * drift_most + 1)) -
               static_cast<std::int64_t>(drift_most);
      case fault_kind::wrong_clock: {
        const std::int64_t sign = below(2) == 0 ? 1 : -1;
        return sign * (std::int64_t{60} << below(20));
      }
      default:
        return 0;
    }
  }

  seeded_random generator_;
  unsigned nodes_;
  unsigned wrong_node_;
  const fault_options& options_;
};

}  // namespace

std::string seconds(duration span) {
  char text[32];
  std::snprintf(text, sizeof(text), "%.3f s", static_cast<double>(span.count()) * 1e-9);
  return text;
}

bool is_momentary(fault_kind kind) noexcept {
  return kind == fault_kind::reset || kind == fault_kind::half_open ||
         kind == fault_kind::damaged_copy;
}

void check_fault(const fault& fault, unsigned nodes) {
  demand(static_cast<unsigned>(fault.kind) < all_fault_kinds, "unknown kind of fault");
  check_nodes(fault, nodes);
  check_amount(fault);
  const std::string kind = to_string(fault.kind);
  demand(fault.at >= duration{}, kind + ": at " + seconds(fault.at) + ", before the run");
  demand(fault.lasts >= duration{}, kind + ": lasts " + seconds(fault.lasts));
  demand(!is_momentary(fault.kind) || fault.lasts == duration{},
         kind + ": this fault does not last; leave 'lasts' at 0");
}

void check_mended(const fault& fault, unsigned nodes) {
  demand(static_cast<unsigned>(fault.kind) < all_fault_kinds, "unknown kind of fault");
  check_nodes(fault, nodes);
  demand(!is_momentary(fault.kind),
         to_string(fault.kind) + std::string(": a momentary fault cannot be mended"));
}

const char* to_string(fault_kind kind) noexcept { return names[static_cast<unsigned>(kind)]; }

std::string to_string(const fault& fault) {
  return seconds(fault.at) + ": " + fault_description(fault) +
         (is_momentary(fault.kind) || fault.lasts == duration{} ? ""
                                                                : ", for " + seconds(fault.lasts));
}

fault_options fault_options::of_network() {
  using enum fault_kind;
  return {.kinds = {partition, one_way_cut, hold, delay, reset, half_open, slow_link},
          .packet_loss = 0.001};
}

fault_options fault_options::of_wrong_machine() {
  using enum fault_kind;
  return {.kinds = {damaged_copy, unreadable_disk, wrong_clock, restored_disk}};
}

fault_options fault_options::all() {
  fault_options made = of_network();
  made.kinds.clear();
  for (unsigned each = 0; each < fault_kinds; ++each) {
    made.kinds.push_back(static_cast<fault_kind>(each));
  }
  return made;
}

std::vector<fault> draw_faults(std::uint64_t seed, unsigned nodes, duration length,
                               const fault_options& options) {
  check_options(options, nodes);
  drawing draws(seed, nodes, options);
  const std::vector<fault_kind> mix = draws.mix();
  std::vector<fault> faults;
  const duration gap = options.every + options.every;
  for (duration time = draws.below(gap); time < length && !mix.empty();
       time = time + draws.below(gap)) {
    const fault made = draws.draw(mix[draws.below(mix.size())], time);
    if (draws.may_be(made)) {
      faults.push_back(made);
    }
    time = time + duration::nanoseconds(1);
  }
  return faults;
}

}  // namespace casty::simulation
