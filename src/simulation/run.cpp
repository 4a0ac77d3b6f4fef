#include "casty/simulation/run.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <numeric>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "casty/testkit/seeds.hpp"
#include "casty/testkit/unexpected.hpp"
#include "simulation/plan.hpp"
#include "simulation/run_state.hpp"

namespace casty::simulation::detail {

namespace {

// The most runs that search for fewer faults.
constexpr unsigned shrinking_most = 100;

[[nodiscard]] testkit::unexpected failing(const std::string& text, std::uint64_t seed,
                                          duration elapsed) {
  return {text, seed, duration::milliseconds(elapsed.count() / 1'000'000)};
}

struct failure {
  std::string text;
  duration time;
  std::exception_ptr thrown;  // for the caller, who gets it unchanged

  [[nodiscard]] friend bool operator==(const failure& left, const failure& right) noexcept {
    return left.text == right.text && left.time == right.time;
  }
};

// The result of a run.
struct outcome {
  std::optional<failure> failed;
  duration simulated = {};
  std::uint64_t steps = 0;
  std::uint64_t trace = 0;
  std::set<std::string> named;
  std::set<std::string> reached;
  std::vector<unsigned> begun;
};

using chosen = std::vector<std::size_t>;  // indices of faults in the plan

class running {
 public:
  running(const options& options, const std::function<play()>& begin, std::uint64_t seed,
          bool is_verbose)
      : options_(options),
        begin_(begin),
        seed_(seed),
        is_verbose_(is_verbose),
        plan_(draw_faults(seed, options.nodes, options.length, options.faults)) {}

  /// @throws  `casty::error` with bad_argument if an index is out of range.
  [[nodiscard]] chosen faults_of(const std::optional<chosen>& asked_for) const;
  /// In the first run, a failure is printed when it happens, because the scenario may never end
  /// after it.
  [[nodiscard]] outcome once(const chosen& faults, bool is_first = false) const;
  /// Leaves faults out while the run still fails in the same way: halves first, then quarters, and
  /// so on.
  /// @source  Zeller & Hildebrandt 2002, "Simplifying and isolating failure-inducing input".
  [[nodiscard]] chosen fewest(chosen faults, const failure& original) const;
  [[nodiscard]] std::string report_text(const chosen& faults) const;

 private:
  void tell(const run_state& failed, const chosen& faults) const;

  const options& options_;
  const std::function<play()>& begin_;
  std::uint64_t seed_;
  bool is_verbose_;
  std::vector<fault> plan_;
};

std::string list_of(const chosen& faults) {
  std::string numbers;
  for (const std::size_t each : faults) {
    numbers += (numbers.empty() ? "" : ",") + std::to_string(each);
  }
  return numbers.empty() ? "none" : numbers;
}

chosen running::faults_of(const std::optional<chosen>& asked_for) const {
  if (!asked_for) {
    chosen choice(plan_.size());
    std::iota(choice.begin(), choice.end(), std::size_t{0});
    return choice;
  }
  if (!asked_for->empty() && asked_for->back() >= plan_.size()) {
    throw error(errc::bad_argument, "CASTY_FAULTS=" + std::to_string(asked_for->back()) +
                                        ": seed " + std::to_string(seed_) + " has " +
                                        std::to_string(plan_.size()) + " faults, from 0 on");
  }
  return *asked_for;
}

void running::tell(const run_state& failed, const chosen& faults) const {
  const std::string named = faults.size() == plan_.size() ? "" : " CASTY_FAULTS=" + list_of(faults);
  std::fprintf(stderr, "%s; CASTY_SEED=%llu%s repeats it\n",
               failing(failed.clockwork.failure(), seed_, failed.since_start()).what(),
               static_cast<unsigned long long>(seed_), named.c_str());
}

outcome running::once(const chosen& faults, bool is_first) const {
  const play made = begin_();
  std::vector<fault> planned_faults;
  for (const std::size_t each : faults) {
    planned_faults.push_back(plan_[each]);
  }
  outcome end;
  run_state parts(options_, seed_, std::move(planned_faults));
  parts.program = made.program;
  parts.is_verbose = is_first && is_verbose_;
  if (is_first) {
    parts.clockwork.when_failed([&] { tell(parts, faults); });
  }
  parts.clockwork.after_each_step([&parts] { parts.evaluate_checks(); });
  cluster nodes(parts);
  try {
    for (const auto& each : parts.nodes) {
      each->start();
    }
    parts.schedule_faults();
    made.scenario(nodes);
    parts.throw_failure();
    nodes.run();
  } catch (...) {
    parts.fail_by("thrown");
  }
  parts.clockwork.when_failed({});
  if (parts.clockwork.has_failed()) {
    end.failed = failure{parts.clockwork.failure(), parts.clockwork.failed_at() - parts.begun_at,
                         parts.clockwork.thrown()};
  }
  for (const auto& each : parts.nodes) {
    each->kill();
  }
  end.simulated = parts.since_start();
  end.steps = parts.clockwork.steps();
  end.trace = parts.clockwork.trace();
  end.named = std::move(parts.named);
  end.reached = std::move(parts.reached);
  end.begun.assign(parts.begun, parts.begun + all_fault_kinds);
  return end;
}

chosen running::fewest(chosen faults, const failure& original) const {
  if (!faults.empty()) {
    std::fprintf(stderr, "casty::simulation: looking for fewer faults, in up to %u runs\n",
                 shrinking_most);
  }
  unsigned runs = 0;
  for (std::size_t part = (faults.size() + 1) / 2; part > 0 && !faults.empty();) {
    bool is_fewer = false;
    for (std::size_t at = 0; at < faults.size() && runs < shrinking_most;) {
      chosen rest = faults;
      const auto first = rest.begin() + static_cast<std::ptrdiff_t>(at);
      rest.erase(first, first + static_cast<std::ptrdiff_t>(std::min(part, rest.size() - at)));
      ++runs;
      const std::optional<failure> still = once(rest).failed;
      if (still && still->text == original.text) {
        faults = std::move(rest);
        is_fewer = true;
      } else {
        at += part;
      }
    }
    part = part == 1 ? (is_fewer && runs < shrinking_most ? 1 : 0) : (part + 1) / 2;
  }
  return faults;
}

std::string running::report_text(const chosen& faults) const {
  std::string text = "\n  " + std::to_string(faults.size()) + " of its " +
                     std::to_string(plan_.size()) + " faults " +
                     (faults.size() == 1 ? "is" : "are") + " enough for that";
  for (const std::size_t each : faults) {
    text += "\n    " + to_string(plan_[each]);
  }
  return text + "\n  CASTY_SEED=" + std::to_string(seed_) + " CASTY_FAULTS=" + list_of(faults) +
         " repeats it alone\n ";
}

// Parses "3,8" or "none".
std::optional<chosen> faults_in(const char* variable) {
  const char* value = std::getenv(variable);
  if (value == nullptr) {
    return std::nullopt;
  }
  std::set<std::size_t> numbers;
  const std::string_view text = value;
  for (std::size_t at = 0; text != "none" && at <= text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const auto number = testkit::detail::whole_number(text.substr(at, end - at));
    if (!number) {
      throw error(errc::bad_argument, std::string(variable) + "=\"" + value +
                                          "\" in the environment is neither a list of numbers "
                                          "such as 3,8 nor 'none'");
    }
    numbers.insert(*number);
    at = end + 1;
  }
  return chosen(numbers.begin(), numbers.end());
}

// The settings in the environment.
struct environment {
  std::optional<std::uint64_t> seed = testkit::detail::number_in("CASTY_SEED");
  std::optional<std::uint64_t> seeds = testkit::detail::number_in("CASTY_SEEDS");
  std::optional<chosen> faults = faults_in("CASTY_FAULTS");
};

void add(report& to, const outcome& result, unsigned runs) {
  to.runs += runs;
  to.simulated = to.simulated + result.simulated;
  to.steps += result.steps;
  to.trace = result.trace;
  for (const std::string& each : result.named) {
    (void)to.reached[each];
  }
  for (const std::string& each : result.reached) {
    ++to.reached[each];
  }
  for (unsigned kind = 0; kind < all_fault_kinds; ++kind) {
    if (result.begun[kind] != 0) {
      to.faults[to_string(static_cast<fault_kind>(kind))] += result.begun[kind];
    }
  }
}

std::string report_text(const std::optional<failure>& failure) {
  return failure ? failure->text + ", after " + seconds(failure->time) : "no failure";
}

// Throws if two runs with the same seed differ. Then the failure may not depend on the seed, so no
// fewer faults are searched for.
void expect_same(const outcome& first, const outcome& second, std::uint64_t seed) {
  if (first.failed == second.failed && first.trace == second.trace) {
    return;
  }
  std::string text = "two runs with the same seed differ: something does not depend on the seed";
  if (first.failed || second.failed) {
    text += "\n  first: " + report_text(first.failed) + "\n  then: " + report_text(second.failed) +
            "\n ";
  }
  throw failing(text, seed, first.failed ? first.failed->time : first.simulated);
}

void run_seed(const options& options, const std::function<play()>& begin, std::uint64_t seed,
              const environment& environment, report& to) {
  const running runs(options, begin, seed, environment.seed.has_value());
  const chosen faults = runs.faults_of(environment.faults);
  const outcome end = runs.once(faults, true);
  add(to, end, 1);
  if (options.twice || end.failed) {
    expect_same(end, runs.once(faults), seed);
  }
  if (!end.failed) {
    return;
  }
  const chosen few = environment.faults ? faults : runs.fewest(faults, *end.failed);
  const testkit::unexpected found =
      failing(end.failed->text + runs.report_text(few), seed, end.failed->time);
  if (end.failed->thrown) {
    std::fprintf(stderr, "%s\n", found.what());
    std::rethrow_exception(end.failed->thrown);
  }
  throw found;
}

}  // namespace

report perform(const options& options, std::optional<std::uint64_t> count,
               const std::function<play()>& begin) {
  if (options.nodes == 0) {
    throw error(errc::bad_argument, "a simulation needs at least one node");
  }
  if (options.clients >= options.nodes || options.client.tls) {
    throw error(errc::bad_argument,
                "a simulation needs more nodes than clients, and client.tls must be empty");
  }
  if (options.node.tls) {
    throw error(errc::bad_argument, "a simulation does not support TLS: leave node.tls empty");
  }
  const environment environment;
  if (environment.seeds == 0U) {
    throw error(errc::bad_argument,
                "CASTY_SEEDS=0 in the environment: without a run, every test would pass");
  }
  if (count == 0U) {
    throw error(errc::bad_argument,
                "explore needs at least one seed: without a run, every test would pass");
  }
  const std::uint64_t first = environment.seed.value_or(options.seed);
  const std::uint64_t seeds = environment.seed || !count ? 1 : environment.seeds.value_or(*count);
  report total;
  std::set<std::uint64_t> traces;
  for (std::uint64_t done = 0; done < seeds; ++done) {
    run_seed(options, begin, first + done, environment, total);
    traces.insert(total.trace);
  }
  total.distinct = static_cast<unsigned>(traces.size());
  for (const auto& [name, runs] : total.reached) {
    if (seeds > 1 && runs == 0) {
      throw failing('"' + name + "\" was never reached in " + std::to_string(seeds) + " runs",
                    first, total.simulated);
    }
  }
  return total;
}

}  // namespace casty::simulation::detail
