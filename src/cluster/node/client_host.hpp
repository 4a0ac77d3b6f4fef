/// @file
/// Makes a node a client of a cluster: runs the services of a member on the state of its session.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "casty/cluster/client.hpp"
#include "cluster/clients/client_session.hpp"
#include "cluster/node/member_events.hpp"
#include "cluster/services/loss_watch.hpp"
#include "cluster/services/node_copies.hpp"
#include "cluster/services/node_services.hpp"
#include "remote/node_platform.hpp"

namespace casty::cluster {

/// @thread  The network's, except where noted. It is made and ended while that thread does not run.
class client_host final : private service_host,
                          private remote_types,
                          private client_session::listener {
 public:
  client_host(actor_system& system, remote::node& node, remote::node_platform& platform,
              const client_options& options);

  [[nodiscard]] const client_session& session() const noexcept { return session_; }

  // Like the functions of `node_membership`, from any thread.
  [[nodiscard]] const node_services& services() const noexcept { return named_services_; }
  [[nodiscard]] member_events& events() noexcept { return events_; }

  // The next two functions wait, on a thread of the program.

  /// @throws  `casty::error`, like the constructor of `cluster_client`.
  void await_session(duration timeout);
  /// Ends the session, after the messages of this node have reached their shards.
  void leave();

 private:
  // service_host
  [[nodiscard]] const cluster_state* state() const override { return session_.state(); }
  [[nodiscard]] member_id self() const override { return session_.id(); }
  [[nodiscard]] bool is_client() const noexcept override { return true; }
  [[nodiscard]] bool has_left() const override { return session_.is_leaving(); }
  [[nodiscard]] std::uint64_t applied_by_all() const override { return 0; }
  void propose(const change& wanted, result_handler on_result) override;
  void write_record(const std::string& /*key*/, std::optional<std::string> /*value*/) override {}
  void call_roll(result_handler on_result) override { on_result(change_result::none); }
  void delay_leaving(duration /*span*/) override {}
  [[nodiscard]] std::vector<node_description> callers() const override { return {}; }

  // remote_types
  void find(type_lookup lookup) override;

  // client_session::listener
  void state_changed(const std::vector<cluster_event>& events) override;
  void type_hosted(const std::string& type) override { *shards_.hosted().flag_of(type) = true; }
  void lease_extended(duration until) override;
  void lease_changed(bool is_valid) override;
  void session_ended(const cluster_state& last, const std::string& reason) override;

  void disconnect(const member& gone, bool at_once);

  actor_system& system_;
  remote::node& node_;
  remote::node_platform& platform_;
  net::transport& transport_;
  member_events events_;
  client_session session_;
  node_copies copies_;
  loss_watch losses_;
  node_journals journals_;
  node_sessions sessions_;
  data_objects data_;
  node_transfers transfers_;
  node_hosting hosting_;
  node_shards shards_;
  // In the order of a member.
  std::array<cluster_service*, 4> services_{&copies_, &losses_, &sessions_, &shards_};
  node_services named_services_{shards_, copies_,    sessions_, journals_,
                                data_,   transfers_, hosting_,  this};
};

}  // namespace casty::cluster
