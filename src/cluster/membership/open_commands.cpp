#include "cluster/membership/open_commands.hpp"

#include <iterator>
#include <utility>
#include <variant>

namespace casty::cluster {

namespace {

constexpr duration retry_interval = duration::milliseconds(100);
// Half of the limit of Raft.
constexpr std::size_t part_bytes_max = std::size_t{32} * 1024;
// A connection drops messages about the cluster when 1 MiB of them waits.
constexpr std::size_t window_bytes_max = std::size_t{256} * 1024;

template <class Item>
bool halve_list(std::vector<Item>& first, std::vector<Item>& second) {
  if (first.size() < 2) {
    return false;
  }
  const auto middle = first.begin() + (std::ssize(first) / 2);
  second.assign(std::make_move_iterator(middle), std::make_move_iterator(first.end()));
  first.erase(middle, first.end());
  return true;
}

// Moves half of the changes to `second`, or half of the list in a single change.
bool halve_changes(std::vector<change>& first, std::vector<change>& second) {
  if (first.size() != 1) {
    return halve_list(first, second);
  }
  second = first;
  return std::visit(
      [&]<class Change>([[maybe_unused]] Change& kept) {
        [[maybe_unused]] auto& rest = std::get<Change>(second.front());
        if constexpr (requires { kept.changes; }) {
          return halve_list(kept.changes, rest.changes);
        } else if constexpr (requires { kept.shards; }) {
          return halve_list(kept.shards, rest.shards);
        } else if constexpr (requires { kept.members; }) {
          return halve_list(kept.members, rest.members);
        } else {
          return false;
        }
      },
      first.front());
}

}  // namespace

void open_commands::set_proposer(member_id proposer, std::uint64_t first) {
  proposer_ = proposer;
  next_ = first;
  open_.clear();
}

std::uint64_t open_commands::add(std::vector<change> changes, std::optional<std::uint64_t> term) {
  const std::uint64_t first = next_;
  std::vector<std::vector<change>> parts;  // the next one is at the end
  parts.push_back(std::move(changes));
  while (!parts.empty()) {
    command part{proposer_, next_, std::move(parts.back())};
    parts.pop_back();
    auto bytes = std::make_shared<const std::vector<std::byte>>(encode(part));
    if (std::vector<change> rest;
        bytes->size() > part_bytes_max && halve_changes(part.changes, rest)) {
      parts.push_back(std::move(rest));
      parts.push_back(std::move(part.changes));
    } else {
      open_[next_] = {.proposed = {next_, std::move(bytes), term}, .whole = {.request = first}};
      ++next_;
    }
  }
  return first;
}

// The parts have consecutive numbers. A part passes its result on to the first one that is open.
std::optional<settled_changes> open_commands::settle(std::uint64_t request, change_result result) {
  const auto settled = open_.extract(request);
  if (settled.empty()) {
    return std::nullopt;
  }
  const auto add_result = [](settled_changes& to, change_result added) {
    if (added == change_result::too_large || to.result == change_result::none ||
        (added == change_result::applied && to.result != change_result::too_large)) {
      to.result = added;
    }
  };
  settled_changes whole = settled.mapped().whole;
  add_result(whole, result);
  const auto other = open_.lower_bound(whole.request);
  if (other == open_.end() || other->second.whole.request != whole.request) {
    return whole;
  }
  add_result(other->second.whole, whole.result);
  return std::nullopt;
}

bool open_commands::fail(duration now, std::uint64_t request, bool may_appear) {
  const auto failed = open_.find(request);
  if (failed == open_.end()) {
    return false;
  }
  if (failed->second.proposed.term && !may_appear) {
    return true;
  }
  failed->second.propose_at = now + retry_interval;
  return false;
}

void open_commands::start_term(std::uint64_t term) {
  std::erase_if(open_, [&](const auto& each) {
    return each.second.proposed.term && *each.second.proposed.term < term;
  });
}

// The first command that must wait. Members remember the results of the last numbers only.
std::uint64_t open_commands::window_end() const noexcept {
  std::size_t bytes = 0;
  for (const auto& [request, each] : open_) {
    if (request >= open_.begin()->first + consensus::open_requests_max ||
        bytes >= window_bytes_max) {
      return request;
    }
    bytes += each.proposed.command->size();
  }
  return next_;
}

std::vector<proposal> open_commands::take_due(duration now) {
  std::vector<proposal> due;
  const auto end = open_.lower_bound(window_end());
  for (auto each = open_.begin(); each != end; ++each) {
    if (each->second.propose_at <= now) {
      each->second.propose_at = duration::max();
      due.push_back(each->second.proposed);
    }
  }
  return due;
}

duration open_commands::next_deadline() const noexcept {
  duration next = duration::max();
  const auto end = open_.lower_bound(window_end());
  for (auto each = open_.begin(); each != end; ++each) {
    next = std::min(next, each->second.propose_at);
  }
  return next;
}

}  // namespace casty::cluster
