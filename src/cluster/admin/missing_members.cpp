#include "cluster/admin/missing_members.hpp"

#include <algorithm>
#include <utility>

namespace casty::cluster {

namespace {

constexpr duration missing_max = duration::seconds(3600);
// A replacement may join between the failure and the removal.
constexpr duration replacement_lead_max = duration::seconds(6);

}  // namespace

void missing_members::state_changed(duration now, const cluster_state& state,
                                    const std::string& own) {
  if (addresses_.empty() &&
      std::ranges::count(state.get().founders, own, &node_description::address) == 0) {
    arrivals_.push_back(now);  // this node may be a replacement itself
  }
  std::set<std::string> present;
  for (const auto& [id, each] : state.members()) {
    const std::string& address = *present.insert(each.node.address).first;
    if (missing_.erase(address) == 0 && !addresses_.empty() && !addresses_.contains(address)) {
      arrivals_.push_back(now);
    }
  }
  addresses_ = std::move(present);
  match(now);
}

void missing_members::removed(duration now, const member& gone, const cluster_state& state) {
  if (gone.status != member_status::leaving && state.find_address(gone.node.address) == nullptr) {
    missing_[gone.node.address] = now;
    match(now);
  }
}

void missing_members::match(duration now) {
  missing_ = read(now);
  std::erase_if(arrivals_, [now](duration each) { return now - each > replacement_lead_max; });
  for (; !arrivals_.empty() && !missing_.empty(); arrivals_.pop_back()) {
    missing_.erase(
        std::ranges::min_element(missing_, {}, [](const auto& each) { return each.second; }));
  }
}

std::map<std::string, duration> missing_members::read(duration now) const {
  std::map<std::string, duration> recent = missing_;
  std::erase_if(recent, [now](const auto& each) { return now - each.second >= missing_max; });
  return recent;
}

}  // namespace casty::cluster
