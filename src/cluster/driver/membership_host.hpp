/// @file
/// The node, as the driver of its membership sees it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cluster/membership/membership.hpp"
#include "consensus/raft_host.hpp"
#include "consensus/raft_storage.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The functions that membership needs from its node, and the events that it reports.
///
/// @thread  The event loop.
class membership_host {
 public:
  /// A clock that also counts while the machine is suspended.
  [[nodiscard]] virtual duration now() const = 0;
  [[nodiscard]] virtual std::unique_ptr<net::operation> after(duration span,
                                                              std::function<void()> then) = 0;
  [[nodiscard]] virtual std::uint64_t random() = 0;
  /// Best effort: the message may be lost, and must not be kept for a later connection.
  virtual void send(const std::string& address, consensus::message_lane lane,
                    byte_view message) = 0;
  /// Opens the storage of the agreed log. The driver has closed the last one, whose writes may not
  /// have ended yet.
  ///
  /// @throws  `casty::error` with unavailable: the driver tries again.
  [[nodiscard]] virtual std::unique_ptr<consensus::raft_storage> open_storage() = 0;

  /// The state of the cluster has changed. Before the events that follow from it.
  virtual void state_changed() = 0;
  /// Begins with the events that lead to the state in which this node has become a member.
  virtual void happened(const cluster_event& event) = 0;
  virtual void lease_changed(local_event changed) = 0;
  /// After each step: the end of the member lease, until which this node may serve its shards.
  virtual void lease_extended(duration until) = 0;
  /// A message from a duty of the leader, which may repeat it.
  virtual void service_message_received(const service_message& message) = 0;
  /// A change of `request_change` has been applied, or never will be.
  virtual void change_ended(const change_ended& ended) = 0;
  /// A gossip record of another member has changed, or has ended with it. See
  /// `membership::records`.
  virtual void record_changed(member_id writer, const std::string& key) = 0;
  /// A record of this node is too large.
  virtual void record_refused(const std::string& reason) = 0;
  /// The agreed log cannot store a command or a snapshot.
  virtual void too_large(const char* /*content*/, std::size_t /*bytes*/,
                         std::size_t /*bytes_max*/) {}
  /// `membership_driver::disk_failure` may have changed, outside of a write.
  virtual void disk_changed() {}
  /// Requests to the store fail for this reason. Empty: they succeed again.
  virtual void store_changed(const std::string& /*failure*/) {}
  virtual void clock_message_received(const clock_message& /*message*/) {}
  /// These nodes are a second cluster with the same id.
  virtual void split_found(const std::vector<std::string>& /*rivals*/) {}
  virtual void ended(const ending& reason) = 0;

 protected:
  ~membership_host() = default;
};

}  // namespace casty::cluster
