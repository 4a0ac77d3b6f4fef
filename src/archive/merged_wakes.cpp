#include "archive/merged_wakes.hpp"

#include <algorithm>
#include <cstdint>

#include "casty/sharding/detail/shard_number.hpp"

namespace casty::archive {

void merged_wakes::replay(const stored_value& event) {
  auto record = sharding::decode_own<sharding::wake_record>(event);
  latest_time_ = record.latest_time;
  for (auto& [id, work] : record.entries) {
    work.open_ticket = {};
    if (work.due == detail::never_due) {
      entries_.erase(id);
    } else {
      entries_[id] = work;
    }
  }
}

void merged_wakes::merge(const merged_wakes& list) {
  latest_time_ = std::max(latest_time_, list.latest_time_);
  for (const auto& [id, work] : list.entries_) {
    if (detail::entity_work& known = entries_[id]; work.due < known.due) {
      known = work;
    }
  }
}

// The id of a singleton is its name, which the import may change.
std::vector<cluster::converted_data::entity> merged_wakes::split(
    const storage_layout& layout) const {
  using sharding::wake_record;
  std::map<std::uint32_t, std::vector<wake_record>> lists;
  for (const auto& [id, work] : entries_) {
    std::vector<wake_record>& records = lists[detail::shard_number(id, layout.num_shards)];
    if (records.empty() || records.back().entries.size() == wake_record::entries_max) {
      records.push_back({.latest_time = latest_time_});
    }
    records.back().entries.emplace_back(layout.is_singleton ? layout.type : id, work);
  }
  std::vector<cluster::converted_data::entity> entities;
  for (const auto& [shard, records] : lists) {
    entities.push_back({shard, layout.wake_entity(shard)});
    for (const wake_record& each : records) {
      entities.back().events.push_back(stored_value::of(each));
    }
  }
  if (!lists.empty() && !layout.has_streams()) {
    const stored_value event = stored_value::of(sharding::wake_layout{layout.num_shards});
    for (std::uint32_t part = 0; part < layout.parts; ++part) {
      entities.push_back({part, layout.wake_layout_entity(), 0, {event}});
    }
  }
  return entities;
}

}  // namespace casty::archive
