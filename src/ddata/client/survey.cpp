#include "ddata/client/survey.hpp"

#include <algorithm>
#include <vector>

#include "cluster/state/shard_ranges.hpp"
#include "ddata/client/structure.hpp"
#include "observe/json_text.hpp"

namespace casty::ddata {

namespace {

using observe::json_array, observe::json_object, observe::json_string;

// Tokens are strings, because many readers of JSON round numbers above 2^53.
std::string claims_json(const std::vector<claim_summary>& claims,
                        const cluster::session_view& members) {
  return json_array(claims, [&](const claim_summary& each) {
    const auto found = members.members.find(each.session.member);
    const bool is_member =
        each.session.cluster_id == members.cluster_id && found != members.members.end();
    return json_object(
        {{"node", is_member ? json_string(found->second) : "null"},
         {"token", each.token == 0 ? "null" : json_string(std::to_string(each.token))},
         {"party", each.party.empty() ? "null" : json_string(each.party)}});
  });
}

}  // namespace

void survey::add(std::uint32_t shard, request_kind kind, const data_replies& replies) {
  --missing_;
  try {
    if (kind == request_kind::survey) {
      add_summary(wire::decode<shard_summary>(bytes_of(replies.bytes)));
    } else {
      add_queues(wire::decode<shard_list>(bytes_of(replies.bytes)));
    }
  } catch (const error&) {
    silent_.insert(shard);
  }
}

void survey::add_summary(shard_summary summary) {
  std::map<std::uint8_t, std::string> last_ids;
  for (structure_summary& each : summary.structures) {
    if (kind_in(each.id) != data_kind::failed_queue) {
      last_ids[code_of(kind_in(each.id))] = each.id;
      structure_summary& known = structures_[each.id];
      each.size += known.size;
      known = std::move(each);
    }
  }
  for (const std::uint8_t kind : summary.cut_kinds) {
    if (last_ids.contains(kind)) {
      cut_after(last_ids[kind]);
    }
  }
}

void survey::add_queues(const shard_list& list) {
  for (const listed_structure& each : list.structures) {
    if (kind_in(each.id) != data_kind::queue) {
      return;
    }
    structures_.try_emplace(each.id);  // it may have only failed elements
    queues_[each.id] = each;
  }
  if (list.has_more && !list.structures.empty()) {
    cut_after(list.structures.back().id);
  }
}

void survey::cut_after(const std::string& id) {
  std::string& known = last_complete_.try_emplace(kind_in(id), id).first->second;
  known = std::min(known, id);
}

std::string survey::json(const cluster::session_view& members) const {
  std::vector<std::string> described;
  for (const auto& [id, each] : structures_) {
    const auto cut = last_complete_.find(kind_in(id));
    if (id.empty() || (cut != last_complete_.end() && id > cut->second)) {
      continue;
    }
    const listed_structure queue = queues_.contains(id) ? queues_.at(id) : listed_structure();
    described.push_back(json_object({{"kind", json_string(name_of(kind_in(id)))},
                                     {"name", json_string(id.substr(1))},
                                     {"size", std::to_string(each.size)},
                                     {"count", std::to_string(each.count)},
                                     {"holder_count", std::to_string(each.holder_count)},
                                     {"waiter_count", std::to_string(each.waiter_count)},
                                     {"delayed", std::to_string(queue.delayed)},
                                     {"failed", std::to_string(queue.failed)},
                                     {"holders", claims_json(each.holders, members)},
                                     {"waiters", claims_json(each.waiters, members)}}));
  }
  const std::string cut_kinds =
      json_array(last_complete_, [](const auto& each) { return json_string(name_of(each.first)); });
  return json_object({{"name", json_string(type_)},
                      {"structures", json_array(described)},
                      {"kinds_with_more", cut_kinds},
                      {"silent_shards", json_string(cluster::ranges_text(
                                            std::vector(silent_.begin(), silent_.end())))}});
}

}  // namespace casty::ddata
