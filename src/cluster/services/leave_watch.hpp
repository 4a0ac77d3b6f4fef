/// @file
/// Keeps a leaving member in its cluster while other nodes need its copies, it owns a shard that
/// can move, or its entities have a backlog. Announces a termination to the members that leave: see
/// joint_stop.hpp.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "casty/runtime/log.hpp"
#include "cluster/services/node_copies.hpp"
#include "cluster/services/node_shards.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The member gives up after 20 s. Only the last copy in memory stays longer, while its transfer
/// advances: to kill the process would lose no more.
///
/// @thread  The network's.
class leave_watch final : public cluster_service {
 public:
  /// @param finishing_time  The limit for the hooks and the jobs of a node that terminates.
  leave_watch(logger log, net::transport& transport, service_host& host, const node_copies& copies,
              node_shards& shards, const std::atomic<bool>& is_terminating, duration finishing_time)
      : log_(std::move(log)),
        transport_(transport),
        host_(host),
        copies_(copies),
        shards_(shards),
        is_terminating_(is_terminating),
        finishing_time_(finishing_time) {}

  /// This member has proposed to leave.
  ///
  /// @param since  The beginning of the termination.
  void begin(duration since);
  [[nodiscard]] bool delays_leaving() const { return transport_.now() < delayed_until_; }
  /// After the member has ended: it had the last copy of a shard, in memory, and others stay.
  [[nodiscard]] bool has_lost_copies() const noexcept { return !last_copy_of_.empty(); }

  void state_changed(const cluster_state& state, member_id self) override;
  void record_changed(member_id writer, const std::string& key, const std::string* value) override;
  void member_ended(const member_ending& ending) override;

 private:
  void review();
  void announce_termination();
  [[nodiscard]] bool awaits_joint_stop() const;

  logger log_;
  net::transport& transport_;
  service_host& host_;
  const node_copies& copies_;
  node_shards& shards_;
  const std::atomic<bool>& is_terminating_;  // the actor system
  duration finishing_time_;
  std::set<member_id> announced_;  // they terminate, too
  std::optional<duration> since_;
  duration delayed_until_ = {};
  std::uint64_t copied_ = 0;  // see `copy_report`
  duration advanced_at_ = {};
  std::string needed_by_;     // a type
  std::string last_copy_of_;  // likewise
  bool has_logged_wait_ = false;
  bool has_logged_joint_stop_ = false;
  std::unique_ptr<net::operation> timer_;
  std::unique_ptr<net::operation> announcement_timer_;
};

}  // namespace casty::cluster
