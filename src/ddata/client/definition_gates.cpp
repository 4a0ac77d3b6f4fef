#include "ddata/client/definition_gates.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "ddata/client/gathering.hpp"

namespace casty::ddata {

namespace {

// A program may use ever new names. A forgotten definition is checked again.
constexpr std::size_t checked_definitions_max = 65'536;

}  // namespace

void definition_gates::pass(operation&& next) {
  if (next.target != last_passed_) {
    const structure& target = *next.target;
    if (const auto open = waiting_.find(target.id); open != waiting_.end()) {
      open->second.push_back(std::move(next));
      return;
    }
    if (const auto known = checked_.find(target.id);
        known == checked_.end() || known->second != target.definition) {
      last_passed_ = nullptr;
      lanes_->add({next.target, op_code::define, target.home, encoded({code_of(op_code::define)})});
      waiting_[target.id].push_back(std::move(next));
      return;
    }
    last_passed_ = next.target;
  }
  if (next.code == op_code::destroy) {
    forget(*next.target);
  }
  if (const std::shared_ptr<gathering> whole = next.whole) {
    whole->begin(std::move(next), *lanes_);
  } else {
    lanes_->add(std::move(next));
  }
}

void definition_gates::forget(const structure& target) {
  checked_.erase(target.id);
  last_passed_ = nullptr;
}

void definition_gates::receive(const structure& target, const record& reply) {
  auto waited = waiting_.extract(target.id);
  const bool has_failed = reply.code == code_of(reply_code::failed);
  if (!has_failed) {
    if (checked_.size() >= checked_definitions_max) {
      checked_.clear();
    }
    checked_[target.id] = target.definition;
    last_passed_ = nullptr;
  }
  if (waited.empty()) {
    return;
  }
  const bool is_refused = has_failed && !target.adopt_key_schema(reply.value);
  for (operation& each : waited.mapped()) {
    if (is_refused && each.target->definition == target.definition) {
      each.fail(failure_in(reply.number), reply.value);
    } else {
      pass(std::move(each));
    }
  }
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
