#include "cluster/membership/formation.hpp"

#include <algorithm>
#include <utility>

#include "net/transport/host_and_port.hpp"

namespace casty::cluster {

namespace {

constexpr duration report_current_for = duration::seconds(1);
constexpr duration listening_time_min = duration::milliseconds(50);

// At least one of the founders has restarted since.
bool is_newer(const std::vector<node_description>& founders,
              const std::vector<node_description>& confirmed) {
  return std::ranges::any_of(confirmed, [&](const node_description& old) {
    const auto present = std::ranges::find(founders, old.address, &node_description::address);
    return present != founders.end() && present->incarnation > old.incarnation;
  });
}

}  // namespace

formation::formation(formation_message own, std::uint32_t founders_min, duration now, bool is_local)
    : own_(std::move(own)),
      founders_min_(founders_min),
      started_at_(now),
      changed_at_(now),
      is_local_(is_local) {}

const formation_message* formation::find(const std::string& founder) const noexcept {
  if (founder == own_.node.address) {
    return &own_;
  }
  const auto found = received_.find(founder);
  return found == received_.end() ? nullptr : &found->second.message;
}

std::set<std::string> formation::listed() const {
  std::set<std::string> found;
  std::vector<std::string> open;
  const auto add = [&](const std::string& address) {
    if (found.insert(address).second) {
      open.push_back(address);
    }
  };
  const auto add_list = [&](const formation_message& from) {
    if (from.seed_nodes.empty()) {
      add(from.node.address);
    }
    std::ranges::for_each(from.seed_nodes, add);
  };
  add_list(own_);
  while (!open.empty()) {
    const std::string next = std::move(open.back());
    open.pop_back();
    if (const formation_message* const known = find(next); known != nullptr) {
      add_list(*known);
    }
  }
  return found;
}

std::vector<std::string> formation::founders() const {
  std::set<std::string> found = listed();
  const auto exclude = [&](const formation_message& from) {
    for (const std::string& each : from.excluded) {  // the lists may spell it differently
      std::erase_if(found, [&](const std::string& one) { return net::is_same_address(one, each); });
    }
  };
  exclude(own_);
  // Only founders can exclude others. So the exclusions of nodes that are on no list are ignored.
  for (const std::string& each : listed()) {
    if (const auto from = received_.find(each); from != received_.end()) {
      exclude(from->second.message);
    }
  }
  return {found.begin(), found.end()};
}

bool formation::receive(duration now, const formation_message& received) {
  const std::string& sender = received.node.address;
  const formation_message* const known = find(sender);
  if (known == &own_ || (known != nullptr && known->node.incarnation > received.node.incarnation)) {
    return false;
  }
  if (known == nullptr || known->node != received.node || known->confirmed != received.confirmed) {
    changed_at_ = now;
  }
  received_[sender] = {received, now};
  incarnation_met({sender, received.node.incarnation});
  return !listed().contains(sender);
}

void formation::incarnation_met(const node_incarnation& peer) {
  std::uint64_t& newest = incarnations_[peer.address];
  newest = std::max(newest, peer.incarnation);
}

bool formation::is_current(duration now, const std::string& founder) const noexcept {
  if (founder == own_.node.address) {
    return true;
  }
  const auto found = received_.find(founder);
  const auto newest = incarnations_.find(founder);
  return found != received_.end() && now - found->second.received_at < report_current_for &&
         found->second.message.node.incarnation >= newest->second;
}

std::vector<std::string> formation::missing(duration now) const {
  std::vector<std::string> result = founders();
  std::erase_if(result, [&](const std::string& each) { return is_current(now, each); });
  return result;
}

std::vector<node_description> formation::callers() const {
  const std::set<std::string> founders = listed();
  std::vector<node_description> nodes;
  for (const auto& [address, last] : received_) {
    if (!founders.contains(address)) {
      nodes.push_back(last.message.node);
    }
  }
  return nodes;
}

// A founder first listens for the members of a cluster that has outlived all its founders: see
// `membership::seeks_founders`. With one founder, each restart leads to that case. So this founder
// also waits for members that are far away, or have not noticed its end.
duration formation::listening_time(std::size_t founders) const noexcept {
  return founders > 1 || is_local_
             ? listening_time_min
             : std::max(report_current_for, duration(own_.settings.timing.heartbeat * 2));
}

// Another founder may have started the cluster with a confirmed set of founders. So this node
// replaces the set only when one of its founders has restarted: then no cluster can start with it
// any more.
void formation::confirm(duration now) {
  const std::vector<std::string> addresses = founders();
  const bool has_met_cluster = cluster_met_at_ && now - *cluster_met_at_ < report_current_for;
  if (std::ranges::find(addresses, own_.node.address) == addresses.end() || has_met_cluster ||
      now - started_at_ < listening_time(addresses.size()) || addresses.size() < founders_min_) {
    return;
  }
  std::vector<node_description> nodes;
  std::uint64_t epoch_base = 0;
  for (const std::string& address : addresses) {
    if (!is_current(now, address) || find(address)->has_stored_log) {
      return;
    }
    nodes.push_back(find(address)->node);
    epoch_base = std::max(epoch_base, find(address)->settings.epoch_base);
  }
  if (confirmed_ && !is_newer(nodes, confirmed_->founders)) {
    return;
  }
  const formation_settings& settings = find(nodes.front().address)->settings;
  own_.confirmed = identities(nodes);
  confirmed_ = {.cluster_id = cluster_id_of(nodes),
                .epoch_base = epoch_base,
                .timing = settings.timing,
                .required_quorum = settings.required_quorum,
                .founders = std::move(nodes)};
}

bool formation::have_all_confirmed() const noexcept {
  return confirmed_ &&
         std::ranges::all_of(confirmed_->founders, [&](const node_description& founder) {
           const formation_message* const known = find(founder.address);
           return known != nullptr && known->node.incarnation == founder.incarnation &&
                  known->confirmed == own_.confirmed;
         });
}

// Nodes that are on no list may come and go for ever.
void formation::forget_others(duration now) {
  const std::set<std::string> founders = listed();
  std::erase_if(received_, [&](const auto& each) {
    return !founders.contains(each.first) && now - each.second.received_at >= report_current_for;
  });
  std::erase_if(incarnations_, [&](const auto& each) {
    return !founders.contains(each.first) && !received_.contains(each.first);
  });
}

std::optional<first_state> formation::update(duration now) {
  forget_others(now);
  confirm(now);
  return have_all_confirmed() ? confirmed_ : std::nullopt;
}

}  // namespace casty::cluster
