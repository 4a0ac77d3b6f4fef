#include "casty/testkit/linearizability.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <unordered_set>

#include "casty/core/error.hpp"

namespace casty::testkit::detail {

namespace {

// The search of one key. The starts and ends of the operations that are not ordered yet form a
// list, by time. An operation may come next if its start is before the first end.
class order_search {
 public:
  order_search(const std::vector<timed_operation>& operations,
               const std::vector<std::size_t>& chosen, const model_step& step)
      : step_(step) {
    std::vector<std::tuple<duration, bool, std::size_t>> times;
    for (const std::size_t each : chosen) {
      times.emplace_back(operations[each].start, false, each);
      if (const std::optional<duration>& end = operations[each].end) {
        times.emplace_back(*end, true, each);
        ++open_ends_;
      }
    }
    std::ranges::sort(times);
    points_.resize(times.size() + 1);  // point 0 closes the ring
    std::map<std::size_t, std::uint32_t> starts;
    for (std::uint32_t at = 1; at < points_.size(); ++at) {
      const auto& [time, is_end, operation] = times[at - 1];
      points_[at] = {.previous = at - 1, .operation = operation, .is_end = is_end};
      points_[at - 1].next = at;
      if (is_end) {
        points_[starts.at(operation)].end = at;
      } else {
        starts[operation] = at;
      }
    }
    points_[0].previous = static_cast<std::uint32_t>(times.size());
    points_[0].is_end = true;
  }

  [[nodiscard]] linearizability run(std::uint64_t steps_max) {
    std::uint32_t at = points_[0].next;
    for (std::uint64_t steps = 0; open_ends_ != 0; ++steps) {
      if (steps == steps_max) {
        return linearizability::undecided;
      }
      if (!points_[at].is_end) {
        at = try_next(at) ? points_[0].next : points_[at].next;
        continue;
      }
      if (order_.size() >= longest_) {
        longest_ = order_.size() + 1;
        blocked_.clear();
        for (const std::uint32_t each : candidates()) {
          blocked_.push_back(points_[each].operation);
        }
      }
      if (order_.empty()) {
        return linearizability::no;
      }
      const choice last = order_.back();
      order_.pop_back();
      state_ = last.former_state;
      restore(last.start);
      at = points_[last.start].next;
    }
    return linearizability::yes;
  }

  [[nodiscard]] std::size_t longest_order() const noexcept { return longest_ - 1; }
  [[nodiscard]] const std::vector<std::size_t>& blocked() const noexcept { return blocked_; }

 private:
  struct point {
    std::uint32_t previous = 0;
    std::uint32_t next = 0;
    std::uint32_t end = 0;  // of a start; 0: the operation never ends
    std::size_t operation = 0;
    bool is_end = false;
  };
  struct choice {
    std::uint32_t start;
    std::uint32_t former_state;
  };

  [[nodiscard]] std::u32string candidates() const {
    std::u32string starts;
    for (std::uint32_t at = points_[0].next; !points_[at].is_end; at = points_[at].next) {
      starts += static_cast<char32_t>(at);
    }
    return starts;
  }

  // The candidates identify the ordered operations exactly: those are all others that start before
  // the first end, and that end belongs to a candidate.
  [[nodiscard]] bool try_next(std::uint32_t start) {
    const std::optional<std::uint32_t> next = step_(state_, points_[start].operation);
    if (!next || (*next == state_ && points_[start].end == 0)) {  // the second can be left out
      return false;
    }
    remove(start);
    if (!visited_.insert(candidates() + static_cast<char32_t>(*next)).second) {
      restore(start);
      return false;
    }
    order_.push_back({start, std::exchange(state_, *next)});
    return true;
  }

  void remove(std::uint32_t start) noexcept {
    for (const std::uint32_t each : {start, points_[start].end}) {
      if (each != 0) {
        points_[points_[each].previous].next = points_[each].next;
        points_[points_[each].next].previous = points_[each].previous;
      }
    }
    open_ends_ -= points_[start].end == 0 ? 0U : 1U;
  }
  void restore(std::uint32_t start) noexcept {
    for (const std::uint32_t each : {points_[start].end, start}) {
      if (each != 0) {
        points_[points_[each].previous].next = each;
        points_[points_[each].next].previous = each;
      }
    }
    open_ends_ += points_[start].end == 0 ? 0U : 1U;
  }

  const model_step& step_;
  std::vector<point> points_;
  std::size_t open_ends_ = 0;
  std::uint32_t state_ = 0;
  std::vector<choice> order_;
  std::unordered_set<std::u32string> visited_;
  std::size_t longest_ = 0;           // one more than the longest order that could not continue
  std::vector<std::size_t> blocked_;  // the operations that could not follow it
};

std::string description_of(const timed_operation& described, std::size_t position) {
  return "\n  operation " + std::to_string(position) + " of process " +
         std::to_string(described.process) + ", from " + std::to_string(described.start.count()) +
         (described.end ? " to " + std::to_string(described.end->count()) + " ns" : " ns on");
}

}  // namespace

linearizability_result search_order(const std::vector<timed_operation>& operations,
                                    const model_step& step, std::uint64_t steps_max) {
  std::map<std::string_view, std::vector<std::size_t>> by_key;
  for (std::size_t at = 0; at < operations.size(); ++at) {
    if (operations[at].end.value_or(duration::max()) < operations[at].start) {
      throw error(errc::bad_argument,
                  "operation " + std::to_string(at) + " of the history ends before it starts");
    }
    by_key[*operations[at].key].push_back(at);
  }
  linearizability_result result;
  for (const auto& [key, chosen] : by_key) {
    order_search search(operations, chosen, step);
    const linearizability verdict = search.run(steps_max);
    const std::string subject = "the history of '" + std::string(key) + "' ";
    if (verdict == linearizability::undecided) {
      result = {
          verdict, {}, subject + "is undecided after " + std::to_string(steps_max) + " steps"};
    } else if (verdict == linearizability::no) {
      result = {verdict, search.blocked(),
                subject + "is not linearizable: after " + std::to_string(search.longest_order()) +
                    " operations, none of these can follow:"};
      for (const std::size_t each : result.unordered) {
        result.text += description_of(operations[each], each);
      }
      break;
    }
  }
  return result;
}

}  // namespace casty::testkit::detail
