#include "cluster/membership/stopped_members.hpp"

#include <cstddef>
#include <utility>

#include "cluster/membership/record_text.hpp"

namespace casty::cluster {

namespace {

constexpr const char* stopped_members_key = "casty\nstopped";
// The list keeps earlier members, too: a type that the last runs have not hosted still has one of
// them as the former owner of its shards.
constexpr std::size_t stopped_members_max = 64;

}  // namespace

stopped_members::stopped_members(std::vector<member_id> own, gossip& records)
    : own_(std::move(own)), known_(own_.begin(), own_.end()) {
  if (!own_.empty()) {
    records.write(stopped_members_key, record_text(own_));
  }
}

void stopped_members::read(const gossip& records, member_id writer, const std::string& key) {
  if (key == stopped_members_key) {
    const auto members = record_value<std::vector<member_id>>(records.find(writer, key));
    known_.insert(members.begin(), members.end());
  }
}

std::vector<member_id> stopped_members::own_with(member_id present) const {
  std::vector<member_id> members = own_;
  members.push_back(present);
  if (members.size() > stopped_members_max) {
    members.erase(members.begin());
  }
  return members;
}

}  // namespace casty::cluster
