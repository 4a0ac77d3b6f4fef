#include "cluster/services/dormant_types.hpp"

#include <algorithm>

#include "cluster/membership/record_text.hpp"
#include "cluster/state/list_text.hpp"

namespace casty::cluster {

namespace {

constexpr const char* dropped_types_key = "casty\ndropped";
// A node notes the removal of a member and its effect on the shard table in either order.
constexpr duration removal_tolerance = duration::seconds(1);

}  // namespace

std::string reasons_text(const node_reasons& reasons) {
  return list_text(reasons, [](const auto& each) { return each.first + ' ' + each.second; });
}

std::uint64_t last_epoch_of(const shard_type& type) noexcept {
  return type.rows.empty() ? 0 : std::ranges::max(type.rows, {}, &shard_row::epoch).epoch;
}

unused_types dormant_types::list() const {
  unused_types found;
  const cluster_state* const state = host_.state();
  if (state == nullptr) {
    return found;
  }
  for (const auto& [id, each] : state->members()) {
    if (!facts_.has_started(id)) {
      found.unlisted.possible_hosts[each.node.address] = "has not called started()";
    }
  }
  for (const auto& [name, type] : state->get().shards) {
    if (!type.users.empty() || !unused_since_.contains(name) || facts_.is_spawned_here(name)) {
      continue;
    }
    unused_type& unused = found.listed.emplace(name, found.unlisted).first->second;
    unused.definition = type.definition;
    unused.last_epoch = last_epoch_of(type);
    unused.is_dropped = dropped_.contains(name) && dropped_.at(name) == unused.last_epoch;
    if (const replicated_type* const copies = find_copies(state->get().copies, name)) {
      unused.copies = *copies;
    }
    for (const auto& [address, removed_at] : facts_.missing_members()) {
      if (removed_at <= unused_since_.at(name) + removal_tolerance) {
        unused.possible_hosts[address] = "is missing";
      }
    }
  }
  return found;
}

void dormant_types::note_dropped(const std::string& type, std::uint64_t last_epoch) {
  transport_.post([this, type, last_epoch] {
    if (!dropped_.contains(type) || dropped_.at(type) < last_epoch) {
      dropped_[type] = last_epoch;
      host_.write_record(dropped_types_key, record_text(dropped_));
    }
  });
}

void dormant_types::state_changed(const cluster_state& state, member_id /*self*/) {
  for (const auto& [name, type] : state.get().shards) {
    if (type.users.empty()) {
      unused_since_.try_emplace(name, transport_.boot_time());
    } else {
      unused_since_.erase(name);
    }
  }
}

void dormant_types::record_changed(member_id /*writer*/, const std::string& key,
                                   const std::string* value) {
  if (key == dropped_types_key) {
    for (const auto& [type, last_epoch] : record_value<last_epochs>(value)) {
      note_dropped(type, last_epoch);
    }
  }
}

}  // namespace casty::cluster
