#include "cluster/driver/seed_names.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include <boost/asio/ip/address.hpp>

#include "cluster/state/list_text.hpp"
#include "net/transport/host_and_port.hpp"

namespace casty::cluster {

namespace {

enum class ip_version : std::uint8_t { four, six };

// Nothing if the host is a name.
std::optional<ip_version> version_of(const std::string& address) {
  boost::system::error_code is_name;
  const auto ip = boost::asio::ip::make_address(net::parts_of(address).host, is_name);
  if (is_name) {
    return std::nullopt;
  }
  return ip.is_v6() ? ip_version::six : ip_version::four;
}

}  // namespace

seed_names::seed_names(std::string self, std::vector<std::string> seed_nodes,
                       std::uint32_t required_quorum)
    : self_(std::move(self)),
      seed_nodes_(std::move(seed_nodes)),
      required_quorum_(required_quorum),
      advertised_{{net::canonical_address(self_), self_}} {
  if (!version_of(self_)) {
    return;
  }
  for (const std::string& each : seed_nodes_) {
    if (!version_of(each) && std::ranges::find(names_, each) == names_.end()) {
      names_.push_back(each);
    }
  }
}

void seed_names::resolved(const std::string& name, std::vector<std::string> addresses,
                          std::string_view reason) {
  reply& known = replies_[name];
  known.reason = reason;
  std::erase_if(addresses,
                [&](const std::string& each) { return version_of(each) != version_of(self_); });
  std::ranges::replace_if(
      addresses, [&](const std::string& each) { return net::is_same_address(each, self_); }, self_);
  std::ranges::sort(addresses);
  addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
  if (!addresses.empty()) {
    known.addresses = std::move(addresses);
  }
}

// Only founders are remembered, because any number of other nodes may come and go.
bool seed_names::node_met(const std::string& advertised) {
  const std::string canonical = net::canonical_address(advertised);
  const auto is_it = [&](const std::string& each) {
    return net::canonical_address(each) == canonical;
  };
  const auto known = advertised_.find(canonical);
  if (known == advertised_.end() ? std::ranges::none_of(seed_nodes_, is_it) &&
                                       std::ranges::none_of(founders().addresses, is_it)
                                 : known->second == advertised || known->second == self_) {
    return false;
  }
  advertised_[canonical] = advertised;
  return true;
}

std::string seed_names::as_advertised(const std::string& address) const {
  const auto known = advertised_.find(net::canonical_address(address));
  return known == advertised_.end() ? address : known->second;
}

// The only address may belong to a node that advertises the name. This node does not.
bool seed_names::is_replaced(const reply& known) const noexcept {
  return required_quorum_ != 0 &&
         (known.addresses.size() > 1 ||
          (known.addresses.size() == 1 && known.addresses.front() == self_));
}

founder_list seed_names::founders() const {
  if (!is_complete()) {
    return {.founders_min = UINT32_MAX};
  }
  founder_list list;
  for (const std::string& each : seed_nodes_) {
    const auto known = replies_.find(each);
    if (known != replies_.end() && is_replaced(known->second)) {
      const std::vector<std::string>& found = known->second.addresses;
      list.addresses.insert(list.addresses.end(), found.begin(), found.end());
      list.founders_min = required_quorum_;
    } else {
      list.addresses.push_back(each);
    }
  }
  for (std::string& each : list.addresses) {
    each = as_advertised(each);
  }
  return list;
}

std::string seed_names::missing_quorum() const {
  for (const auto& [name, known] : replies_) {
    if (required_quorum_ == 0 && known.addresses.size() > 1) {
      return name + " in seed_nodes has " + std::to_string(known.addresses.size()) +
             " addresses. If it stands for several nodes, set required_quorum to more than half of "
             "them; else use one address of the node";
    }
  }
  return {};
}

std::string seed_names::problem_of(const std::string& name, const reply& known) const {
  const std::vector<std::string>& found = known.addresses;
  if (found.empty()) {
    return name + " in seed_nodes has no address: " +
           (known.reason.empty() ? "none has the IP version of " + self_ : known.reason);
  }
  if (required_quorum_ == 0 && found.front() == self_) {
    return name + " in seed_nodes is this node, which advertises " + self_ +
           ". Use the same address in both places";
  }
  if (is_replaced(known) && std::ranges::find(found, self_) == found.end()) {
    return name + " in seed_nodes does not resolve to this node, " + self_ + ", but to " +
           list_text(found);
  }
  return {};
}

std::string seed_names::loopback_problem(bool is_certain) const {
  const net::host_and_port own = net::parts_of(net::canonical_address(self_));
  for (const std::string& each : seed_nodes_) {
    const std::string canonical = net::canonical_address(each);
    const net::host_and_port seed = net::parts_of(canonical);
    const auto known = replies_.find(each);
    // With `required_quorum`, the addresses behind a name may replace it.
    const bool stays = known == replies_.end()
                           ? required_quorum_ == 0 || !version_of(self_) || version_of(each)
                           : !is_replaced(known->second);
    if ((seed.host == "localhost") != (own.host == "localhost") && net::is_loopback(seed.host) &&
        net::is_loopback(own.host) && stays && !advertised_.contains(canonical) &&
        (!is_certain || seed.port == own.port)) {
      return "seed_nodes contains " + each + ", but this node advertises " + self_ +
             ", and nodes know each other by their advertised addresses. Write " + own.host +
             " in seed_nodes, or set host to " + seed.host + ", on all nodes";
    }
  }
  return {};
}

std::string seed_names::problem() const {
  if (!is_complete()) {
    return {};
  }
  std::string text = missing_quorum();
  for (auto each = replies_.begin(); text.empty() && each != replies_.end(); ++each) {
    text = problem_of(each->first, each->second);
  }
  if (text.empty()) {
    text = loopback_problem(false);
  }
  const founder_list known = founders();
  const std::size_t count = known.addresses.size();
  if (!text.empty() || known.founders_min == 0) {
    return text;
  }
  if (count < known.founders_min) {
    return "seed_nodes resolves to " + list_text(known.addresses) +
           ", and no cluster forms with fewer nodes than required_quorum = " +
           std::to_string(required_quorum_);
  }
  if (count >= std::size_t{2} * known.founders_min) {
    return "seed_nodes resolves to " + std::to_string(count) +
           " nodes. Two clusters may form, because required_quorum = " +
           std::to_string(required_quorum_) + " is not more than half of them";
  }
  return text;
}

}  // namespace casty::cluster
