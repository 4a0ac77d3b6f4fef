// Saves, restores and describes a `feed`.
#include <algorithm>

#include "ddata/shard/feed.hpp"

namespace casty::ddata {

// An unused feed adds no record.
void feed::save(std::string& to) const {
  if (revision_ != 0) {
    append(to, {code_of(state_code::revision), revision_});
  }
  for (const auto& [name, each] : channels_) {
    append(to, {code_of(state_code::channel), each.dropped, undelivered_.count(name.first), 0,
                name.first, name.second, each.type_name});
    for (const auto& [entity, since] : each.entities) {
      append(to,
             {.code = code_of(state_code::entity), .key = entity.first, .value = entity.second});
    }
    for (const std::uint64_t number : each.revisions) {
      const entry& saved = entries_.at(number);
      append(to, {code_of(state_code::feed_entry),
                  saved.value.label,
                  number,
                  flags_of(saved.is_erased),
                  {},
                  saved.value.bytes});
    }
  }
  for (const auto& [id, target] : claims_) {
    append(to, {code_of(state_code::subscription), id.first.cluster_id, id.first.member, id.second,
                target->first.first, target->first.second});
  }
}

void feed::restore(const record& saved) {
  const auto code = static_cast<state_code>(saved.code);
  const channel_view name(saved.key, saved.value);
  const auto last = channels_.empty() ? channels_.end() : std::prev(channels_.end());
  if (code == state_code::revision && channels_.empty()) {
    revision_ = saved.number;
  } else if (code == state_code::channel) {
    channels_.emplace(name,
                      channel{.type_name = std::string(saved.other), .dropped = saved.number});
    last_dropped_ = std::max(last_dropped_, saved.number);
    if (saved.count != 0) {
      undelivered_.emplace(saved.key);
    }
  } else if (code == state_code::subscription && channels_.contains(name)) {
    add_claim({{saved.number, saved.count}, saved.mark}, channels_.find(name));
  } else if (code == state_code::entity && !channels_.empty()) {
    last->second.entities.emplace(name, 0);
  } else if (code == state_code::feed_entry && !channels_.empty() && saved.count <= revision_ &&
             saved.count > last->second.last_revision() && !entries_.contains(saved.count)) {
    add(saved.count,
        {last, saved.mark == 0 ? labels_->restored(saved) : data_value(), saved.mark != 0});
  } else {
    throw error(errc::corrupt, "a record in a checkpoint does not fit its topic or watched key");
  }
}

void feed::list(std::vector<listed_structure>& to, const list_range& range) const {
  const std::string topics(1, static_cast<char>(data_kind::topic));
  const channel_view start(std::max<std::string_view>(range.after_id, topics), {});
  for (auto each = channels_.upper_bound(start);
       each != channels_.end() && to.size() < range.rows_max; ++each) {
    to.push_back({each->first.first, static_cast<std::int64_t>(each->second.subscribers())});
  }
}

void feed::describe(shard_summary& to) const {
  std::vector<listed_structure> topics;
  list(topics, {.rows_max = listed_structures_max + 1});
  if (topics.size() > listed_structures_max) {
    topics.pop_back();
    to.cut_kinds.push_back(code_of(data_kind::topic));
  }
  for (const listed_structure& each : topics) {
    to.structures.push_back({each.id, each.size});
  }
}

}  // namespace casty::ddata
