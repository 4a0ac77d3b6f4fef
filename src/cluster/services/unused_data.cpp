#include "cluster/services/unused_data.hpp"

#include <algorithm>

namespace casty::cluster {

namespace {

// From the last spawn. A new type makes a renaming likely, and is already being used.
constexpr duration renamed_data_delay = duration::seconds(5);
constexpr duration unused_data_delay = duration::seconds(60);

}  // namespace

void unused_data::add(found_data found) {
  waiting_.push_back(std::move(found));
  if (is_used_here_ && waiting_.back().is_in_database) {
    report(is_used_here_);
  }
  postpone();
}

void unused_data::forget(const std::string& type) {
  for (found_data& each : waiting_) {
    each.types.erase(type);
  }
}

void unused_data::postpone() {
  if (!waiting_.empty()) {
    timer_ = transport_.after(has_new_type() ? renamed_data_delay : unused_data_delay,
                              [this] { report(is_used_); });
  }
}

// Other members do not count, because they still use the former name during a rolling update.
void unused_data::program_started(std::function<bool(const std::string& type)> is_used_here) {
  is_used_here_ = std::move(is_used_here);
  if (has_new_type()) {
    report(is_used_here_);
  }
}

bool unused_data::has_new_type() const {
  return std::ranges::any_of(waiting_,
                             [](const found_data& each) { return !each.new_type.empty(); });
}

void unused_data::report(const std::function<bool(const std::string&)>& is_used) {
  const auto append = [](std::string& list, const std::string& name) {
    list.append(list.empty() || name.empty() ? "" : ", ").append(name);
  };
  std::string names;
  std::string new_types;
  for (const found_data& each : std::exchange(waiting_, {})) {
    append(new_types, each.new_type);
    for (const auto& [name, type] : each.types) {
      if (!is_used(type) && reported_.insert(name).second) {
        append(names, name);
      }
    }
  }
  if (!names.empty()) {
    log_.warning(
        "a journal has data under names that this node does not use; if you have renamed a type or "
        "the cluster, its entities begin empty: restore the name, or move the data with casty "
        "cluster export and casty cluster import (import_options::renamed); see docs/storage.md; "
        "if you have removed a type for good, delete its data with casty cluster drop",
        {{"found", names}, {"new_types", new_types}});
  }
}

}  // namespace casty::cluster
