/// @file
/// Replies to the polls of clients. The leader admits them, and sends them the state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "cluster/clients/client_leases.hpp"
#include "cluster/clients/client_messages.hpp"
#include "cluster/membership/membership.hpp"
#include "cluster/state/cluster_service.hpp"
#include "remote/node.hpp"

namespace casty::cluster {

/// @thread  The network's.
class client_service final : public cluster_service {
 public:
  /// @param core  Like `membership_driver::core`.
  client_service(remote::node& node, net::transport& transport, service_host& host,
                 std::function<const membership*()> core)
      : node_(node), transport_(transport), host_(host), core_(std::move(core)) {}

  /// For the settings of the membership.
  [[nodiscard]] std::shared_ptr<leader_duty> duty() const noexcept { return leases_; }
  /// See `cluster_options::clients_max`.
  void set_limit(std::uint32_t clients_max) noexcept { clients_max_ = clients_max; }
  [[nodiscard]] std::uint64_t refusals() const noexcept { return refusals_; }

  /// @throws  `casty::error` with corrupt.
  void receive(const net::node_identity& from, byte_view message) {
    serve(from, decode_poll(message));
  }

  // cluster_service
  void state_changed(const cluster_state& state, member_id self) override;
  void member_ended(const member_ending& ending) override;

 private:
  void serve(const net::node_identity& from, const client_poll& poll);
  void mark_if_hosted(client_update& update, const std::string& type, state_cursor known);
  void admit(const net::node_identity& from, const client_poll& poll);
  /// Serves the client's newest poll after the change.
  void propose(const net::node_identity& from, const client_poll& poll, const change& wanted);
  void reply(const std::string& address, const client_poll& poll,
             decltype(client_reply::content) content);

  remote::node& node_;
  net::transport& transport_;
  service_host& host_;
  std::function<const membership*()> core_;
  std::shared_ptr<client_leases> leases_ = std::make_shared<client_leases>();
  std::uint32_t clients_max_ = clients_of_a_cluster_max;
  std::uint64_t refusals_ = 0;
  std::map<std::string, client_poll> proposing_;  // by address
  std::map<std::string, duration> hosted_since_;  // when this leader has first marked each type

  // The clients that get a notice when the next three fields change.
  std::map<member_id, std::string> updated_;
  std::map<member_id, member> members_;
  member_id leader_ = 0;
  std::uint64_t types_changed_at_ = 0;
  std::unique_ptr<net::operation> notifying_;
};

}  // namespace casty::cluster
