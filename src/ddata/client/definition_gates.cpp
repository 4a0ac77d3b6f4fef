#include "ddata/client/definition_gates.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "ddata/client/client_port.hpp"
#include "ddata/client/gathering.hpp"

namespace casty::ddata {

namespace {

// A program may use ever new names. A forgotten definition is checked again.
constexpr std::size_t checked_definitions_max = 65'536;

// A watch counts, too: with a later definition, its key could be in another shard.
bool may_add_entry(const operation& next) {
  if (next.code != op_code::compare_and_set) {
    return next.code == op_code::put || next.code == op_code::subscribe;
  }
  const auto wanted = comparison_fields::from(record_reader(next.body()).next());
  return wanted.has_desired && !wanted.has_expected;
}

// The operation now counts for the home shard, so it does not use up the share of a healthy one.
void wait_for_home(std::deque<operation>& waiting, operation&& next) {
  if (next.target->port->charge(next, next.target->home)) {
    waiting.push_back(std::move(next));
  }
}

}  // namespace

// `destroy` needs no check: it is the way to another definition.
void definition_gates::pass(operation&& next) {
  if (next.target != last_passed_) {
    const structure& target = *next.target;
    if (const auto open = waiting_.find(target.id); open != waiting_.end()) {
      wait_for_home(open->second, std::move(next));
      return;
    }
    const auto known = checked_.find(target.id);
    const bool is_confirmed = known != checked_.end() && known->second == target.definition;
    last_passed_ = is_confirmed ? next.target : nullptr;
    if (!is_confirmed && next.code != op_code::destroy) {
      const op_code check = may_add_entry(next) ? op_code::define : op_code::size;
      lanes_->add({.target = next.target,
                   .code = check,
                   .is_check = true,
                   .is_late = true,
                   .shard = target.home,
                   .bytes = encoded({code_of(check)})});
      wait_for_home(waiting_[target.id], std::move(next));
      return;
    }
  }
  add_to_lanes(std::move(next));
}

void definition_gates::add_to_lanes(operation&& next) {
  if (next.code == op_code::destroy) {
    checked_.erase(next.target->id);
    last_passed_ = nullptr;
  }
  if (const std::shared_ptr<gathering> whole = next.whole) {
    whole->begin(std::move(next), *lanes_);
  } else {
    lanes_->add(std::move(next));
  }
}

void definition_gates::receive(const operation& check, const record& reply) {
  const structure& target = *check.target;
  auto waited = waiting_.extract(target.id);
  const bool has_failed = reply.code == code_of(reply_code::failed);
  // After a `destroy` by another node, a part may have entries without a `define`.
  const bool exists = check.code == op_code::define || reply.code == code_of(reply_code::value) ||
                      reply.number != 0;
  if (!has_failed && exists) {
    if (checked_.size() >= checked_definitions_max) {
      checked_.clear();
    }
    checked_[target.id] = target.definition;
    last_passed_ = nullptr;
  }
  if (waited.empty()) {
    return;
  }
  // Both results hold only until an operation may have changed the definition.
  bool is_refused = has_failed && !target.adopt_key_schema(reply.value);
  bool is_absent = !has_failed && !exists;
  for (operation& each : waited.mapped()) {
    const bool is_same = each.target->definition == target.definition;
    is_refused = is_refused && each.code != op_code::destroy;
    is_absent = is_absent && !may_add_entry(each);
    if (is_refused && is_same) {
      each.fail(failure_in(reply.number), reply.value);
    } else if (is_absent) {
      add_to_lanes(std::move(each));
    } else {
      pass(std::move(each));
    }
  }
}

bool definition_gates::has_early() const noexcept {
  return std::ranges::any_of(waiting_, [](const auto& each) {
    return !std::ranges::all_of(each.second, &operation::is_late);
  });
}

duration definition_gates::expire(duration now,
                                  const std::function<std::string(std::uint32_t)>& reason) {
  duration next = duration::max();
  for (auto& [id, operations] : waiting_) {
    for (operation& each : std::exchange(operations, {})) {
      if (now >= each.deadline) {
        each.fail(errc::timeout, reason(each.target->home));
      } else {
        next = std::min(next, each.deadline);
        operations.push_back(std::move(each));
      }
    }
  }
  return next;
}

void definition_gates::reset(errc failure, std::string_view reason) {
  checked_.clear();
  last_passed_ = nullptr;
  for (auto& [id, operations] : std::exchange(waiting_, {})) {
    for (operation& each : operations) {
      each.fail(failure, reason);
    }
  }
}

}  // namespace casty::ddata
