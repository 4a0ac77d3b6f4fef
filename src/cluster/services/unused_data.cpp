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
  postpone();
}

void unused_data::postpone() {
  if (!waiting_.empty()) {
    const bool has_new_type = std::ranges::any_of(
        waiting_, [](const found_data& each) { return !each.new_type.empty(); });
    timer_ = transport_.after(has_new_type ? renamed_data_delay : unused_data_delay,
                              [this] { report(); });
  }
}

void unused_data::report() {
  const auto append = [](std::string& list, const std::string& name) {
    list.append(list.empty() || name.empty() ? "" : ", ").append(name);
  };
  std::string names;
  std::string new_types;
  for (const found_data& each : std::exchange(waiting_, {})) {
    append(new_types, each.new_type);
    for (const auto& [name, type] : each.types) {
      if (!is_used_(type) && reported_.insert(name).second) {
        append(names, name);
      }
    }
  }
  if (!names.empty()) {
    log_.warning(
        "a journal has data under names that this cluster does not use; if you have renamed a type "
        "or the cluster, restore the name, or move the data with casty cluster export and casty "
        "cluster import (import_options::renamed); see docs/storage.md",
        {{"found", names}, {"new_types", new_types}});
  }
}

}  // namespace casty::cluster
