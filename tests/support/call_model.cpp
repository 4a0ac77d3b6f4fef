#include "support/call_model.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace support::call_model {

namespace {

using namespace std::chrono_literals;

// The figures of the manual.
constexpr millis grace_period = 5s;
constexpr millis limit_too_near_for_next_node = 4s;
constexpr millis limit_too_near_to_listen = 4s;
constexpr millis first_backoff = 2500ms;
constexpr int crashes_of_a_hold = 3;

// The tolerances of the model.
constexpr millis slack = 300ms;        // for a few messages and commits
constexpr millis recovery_time = 30s;  // of a shard, after an outage or a crash

std::string text_of(millis time) { return time >= never ? "never" : std::to_string(time.count()); }

class checker {
 public:
  explicit checker(const history& run) : run_(run) {}

  judgement check_all() {
    for (const call_record& call : run_.calls) {
      if (!call.is_stored) {
        expect(call.attempts.empty(), "only a stored call has attempts", call);
        continue;
      }
      check_outcome(call);
      check_hold(call);
      for (const attempt_record& attempt : call.attempts) {
        check_beginning(call, attempt);
        check_reply(call, attempt);
        check_overlap(call, attempt);
      }
      if (is_cluster_steady()) {
        check_waits(call);
      }
    }
    check_suspects();
    check_commits();
    if (is_cluster_steady()) {
      check_share_of_retries();
    }
    if (std::ranges::any_of(run_.processes, &process_record::has_failed_to_stop)) {
      result_.violations.emplace("an orderly stop succeeds", "terminate has returned false");
    }
    return result_;
  }

 private:
  void check_outcome(const call_record& call);
  void check_hold(const call_record& call);
  void check_beginning(const call_record& call, const attempt_record& attempt);
  void check_reply(const call_record& call, const attempt_record& attempt);
  void check_overlap(const call_record& call, const attempt_record& attempt);
  void check_waits(const call_record& call);
  void check_suspects();
  void check_commits();
  void check_share_of_retries();

  void expect(bool holds, const char* rule, const call_record& call) {
    if (!holds && !result_.violations.contains(rule)) {
      result_.violations[rule] = describe(call);
    }
  }
  void sometimes(const char* state, bool holds) { result_.reached[state] |= holds; }
  [[nodiscard]] std::string describe(const call_record& call) const;

  [[nodiscard]] const process_record& process_of(const attempt_record& attempt) const {
    return run_.processes.at(attempt.process);
  }
  // The process has no duties after this time.
  [[nodiscard]] static millis end_of(const process_record& process) {
    return std::min(process.crashed_at, process.stop_began + grace_period);
  }
  [[nodiscard]] bool is_cluster_steady() const {
    return run_.outages.empty() && std::ranges::all_of(run_.processes, [](const auto& each) {
             return end_of(each) >= never;
           });
  }
  // Whether an outage or a crash may delay a commit at some time of this period.
  [[nodiscard]] bool is_troubled(period span) const {
    const auto meets = [span](period trouble) {
      return trouble.from <= span.to + slack && span.from <= trouble.to + recovery_time;
    };
    return std::ranges::any_of(run_.outages, meets) ||
           std::ranges::any_of(run_.processes, [&](const process_record& each) {
             return meets({each.crashed_at, each.crashed_at});
           });
  }
  [[nodiscard]] std::uint32_t running_attempts(std::size_t process, millis time) const;

  const history& run_;
  judgement result_;
};

std::string checker::describe(const call_record& call) const {
  constexpr std::array results{"replies", "is refused", "times out", "crashes"};
  std::string text = "call " + std::to_string(&call - run_.calls.data()) + ", in ms: began " +
                     text_of(call.began) + ", deadline " + text_of(call.deadline()) + ", suspect " +
                     text_of(call.suspected_at) + ", dropped " + text_of(call.dropped_at) +
                     (call.answered != 0 ? ", answered " : ", unanswered ") +
                     text_of(call.outcome_at);
  for (const attempt_record& each : call.attempts) {
    text += "\n      attempt at " + text_of(each.began) + ' ' +
            results.at(static_cast<std::size_t>(each.result)) + " at " + text_of(each.ends) +
            "; process " + std::to_string(each.process) + " stops " +
            text_of(process_of(each).stop_began) + ", crashes " +
            text_of(process_of(each).crashed_at);
  }
  for (const period& each : run_.outages) {
    text += "\n      storage outage from " + text_of(each.from) + " to " + text_of(each.to);
  }
  return text;
}

std::uint32_t checker::running_attempts(std::size_t process, millis time) const {
  std::uint32_t count = 0;
  for (const call_record& call : run_.calls) {
    for (const attempt_record& each : call.attempts) {
      count += each.process == process && each.began <= time && time + 1ms < each.ends ? 1 : 0;
    }
  }
  return count;
}

void checker::check_outcome(const call_record& call) {
  const std::int64_t outcomes = call.answered + call.unanswered;
  const bool is_dropped = call.dropped_at != never;
  if (call.drop == drop_result::confirmed_for_outcome) {
    expect(outcomes == 0, "a dropped outcome does not arrive", call);
  } else if (is_dropped && call.plan.lists_unanswered) {
    expect(call.unanswered == 1 && outcomes == 1 && call.drop == drop_result::confirmed,
           "a drop delivers unanswered", call);
  } else if (is_dropped) {
    expect(outcomes == 0 && call.drop == drop_result::confirmed_without_outcome,
           "a drop states that no outcome will come", call);
  } else {
    const bool may_have_none = call.drop == drop_result::unknown && !call.plan.lists_unanswered;
    expect(outcomes == 1 || (outcomes == 0 && may_have_none), "a call has exactly one outcome",
           call);
  }
  expect(call.unanswered == 0 || call.drop != drop_result::none ||
             call.outcome_at + slack >= call.deadline() + run_.timeout,
         "unanswered waits for the limit and one timeout", call);
  expect(call.answered == 0 ||
             std::ranges::count(call.attempts, response::replies, &attempt_record::result) != 0,
         "only a reply answers a call", call);
  sometimes("a drop without an outcome", is_dropped && outcomes == 0);
  sometimes("a drop during an attempt",
            !call.attempts.empty() && call.dropped_at < call.attempts.back().ends);
}

// A kill counts like the crash of a performer, and so does a stop that cannot use its storage.
void checker::check_hold(const call_record& call) {
  if (!run_.kills.empty() || !run_.outages.empty()) {
    return;
  }
  const auto crashes =
      std::ranges::count(call.attempts, response::crashes, &attempt_record::result);
  const bool is_held = call.held_at != never;
  expect(crashes <= crashes_of_a_hold, "a call is held after three crashes", call);
  expect(!is_held || crashes >= crashes_of_a_hold, "only the guilty call is held", call);
  sometimes("a hold after late crashes", is_held && call.plan.latency > first_backoff);
  sometimes("a held call reaches its limit", is_held && call.drop == drop_result::none);
  sometimes("an innocent suspect", crashes == 0 && call.suspected_at != never);
}

void checker::check_beginning(const call_record& call, const attempt_record& attempt) {
  expect(attempt.began <= call.deadline() + slack, "no attempt begins after the limit", call);
  expect(attempt.began <= call.dropped_at + slack, "no attempt begins after a drop", call);
  expect(running_attempts(attempt.process, attempt.began) <= run_.slots,
         "at_once limits the attempts of a node", call);
  // A command that has run before the stop gets its attempt, and an outage can delay its commit.
  const auto stop_began = process_of(attempt).stop_began;
  const bool has_late_commit =
      &attempt == &call.attempts.front() && call.began <= stop_began && !run_.outages.empty();
  expect(attempt.began <= stop_began + slack || has_late_commit ||
             call.deadline() - attempt.began <= limit_too_near_for_next_node + slack,
         "a stopping node leaves new attempts to the next node", call);
}

// A reply binds its process if that process lives long enough to store it. A node that is cut off
// from the cluster cannot keep another node from ending the call.
void checker::check_reply(const call_record& call, const attempt_record& attempt) {
  if (attempt.result != response::replies || call.drop != drop_result::none) {
    return;
  }
  const process_record& process = process_of(attempt);
  millis stored_by = attempt.ends;
  while (is_troubled({stored_by, stored_by})) {
    stored_by += 1s;
  }
  const bool is_in_stop = attempt.ends >= process.stop_began;
  const bool may_be_cut_off = call.outcome_process != attempt.process &&
                              std::ranges::any_of(run_.removals, [&](millis time) {
                                return attempt.began <= time && time <= call.outcome_at;
                              });
  const bool is_binding = stored_by + slack < end_of(process) && !may_be_cut_off;
  sometimes("a reply misses the grace period", is_in_stop && attempt.ends > end_of(process));
  sometimes("a reply within the grace period", is_in_stop && is_binding);
  if (!is_binding) {
    return;
  }
  const bool is_asked_again = std::ranges::any_of(call.attempts, [&](const attempt_record& each) {
    return each.began > attempt.ends &&
           (each.process == attempt.process || !is_troubled({attempt.began, attempt.ends}));
  });
  if (is_in_stop) {
    expect(call.answered == 1 && !is_asked_again, "a stop stores the replies of its grace period",
           call);
  } else {
    expect(call.answered == 1, "a received reply wins over the limit", call);
    expect(!is_asked_again, "a received reply ends the attempts", call);
  }
  sometimes("a reply is stored after the limit and its timeout",
            call.outcome_at > call.deadline() + run_.timeout);
  sometimes("a reply follows its entity to another node", call.outcome_process != attempt.process);
}

void checker::check_overlap(const call_record& call, const attempt_record& attempt) {
  const process_record& process = process_of(attempt);
  const millis ends = std::min({attempt.ends, end_of(process), process.stop_ended});
  for (const attempt_record& later : call.attempts) {
    if (&later > &attempt && later.began + slack < ends) {
      const bool is_excused = is_troubled({attempt.began, later.began}) ||
                              call.deadline() - later.began <= limit_too_near_to_listen + slack;
      expect(later.process != attempt.process && is_excused,
             "no call is performed twice across an orderly move", call);
    }
  }
}

void checker::check_waits(const call_record& call) {
  if (call.drop != drop_result::none) {
    return;
  }
  if (call.attempts.empty()) {
    expect(false, "a call near its limit gets an attempt", call);
    return;
  }
  const attempt_record& first = call.attempts.front();
  const attempt_record& last = call.attempts.back();
  if (!call.plan.is_in_burst) {
    expect(first.began <= call.began + run_.timeout + 1s,
           "a first attempt waits for one timeout at most", call);
    sometimes("a first attempt finds all slots taken",
              running_attempts(first.process, call.began) == run_.slots);
  }
  // The manual has no figure for "shortly before the limit".
  const millis shortly_before = call.deadline() - std::max<millis>(call.plan.limit / 5, 1s) - slack;
  expect(call.unanswered == 0 || last.ends >= shortly_before,
         "a call gets a last attempt shortly before its limit", call);
  sometimes("the last attempt before the limit succeeds",
            call.answered == 1 && &last != &first && last.began >= shortly_before);
}

void checker::check_suspects() {
  if (!run_.outages.empty()) {
    return;
  }
  // A crash can fall between the note of an attempt and its start, which no service observes.
  bool may_miss_one = std::ranges::any_of(
      run_.processes, [](const process_record& each) { return each.crashed_at != never; });
  for (const call_record& call : run_.calls) {
    const bool has_run = std::ranges::any_of(call.attempts, [&](const attempt_record& each) {
      const millis crash = process_of(each).crashed_at;
      return crash <= call.suspected_at && crash <= each.ends + slack;
    });
    if (call.suspected_at != never && !has_run) {
      expect(may_miss_one, "only an attempt that ran during a crash is a suspect", call);
      may_miss_one = false;
    }
  }
}

// The command and the outcome have one commit each. A slow call also stores its next retry time.
// The wake list of the shard doubles these numbers, because no other call shares its commits.
void checker::check_commits() {
  for (const auto& [id, commits] : run_.commits) {
    const call_record& call = run_.calls.at(id);
    expect(commits <= (call.plan.latency < 2s ? 4U : 6U), "a healthy call has no further commit",
           call);
    sometimes("the commits of a call are counted", commits >= 2);
  }
}

// While an old retry is due, its node must keep starting such retries.
void checker::check_share_of_retries() {
  std::map<std::size_t, std::set<millis>> starts;  // by process
  for (const call_record& call : run_.calls) {
    for (std::size_t at = 1; at < call.attempts.size() && call.plan.limit == never; ++at) {
      starts[call.attempts[at].process].insert(call.attempts[at].began);
    }
  }
  for (const call_record& call : run_.calls) {
    for (std::size_t at = 1; at < call.attempts.size() && call.plan.limit == never; ++at) {
      const attempt_record& retry = call.attempts[at];
      const millis failed_at = call.attempts[at - 1].ends;
      const millis due = failed_at + std::max(failed_at - call.began, first_backoff);
      sometimes("a backlog of retries", retry.began > due + (3 * run_.timeout));
      for (millis time = due; time < retry.began;) {
        const millis next = *starts[retry.process].upper_bound(time);
        expect(next - time <= 3 * run_.timeout, "retries keep a share of the slots", call);
        time = next;
      }
    }
  }
}

}  // namespace

judgement judge(const history& run) { return checker(run).check_all(); }

}  // namespace support::call_model
