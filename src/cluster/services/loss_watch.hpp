/// @file
/// Tells programs and operators about replicated shards that are lost, forked or without a copy.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "casty/cluster/members.hpp"
#include "casty/runtime/events.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/services/node_copies.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// Each member publishes and logs the losses since its admission. The leader also logs, once a
/// minute, the shards whose in-sync stores are all absent.
///
/// @thread  The network's.
class loss_watch final : public cluster_service {
 public:
  loss_watch(logger log, net::transport& transport, service_host& host, const node_copies& copies,
             event_stream events)
      : log_(std::move(log)),
        transport_(transport),
        host_(host),
        copies_(copies),
        events_(events) {}

  /// Call it when the records of stores have changed.
  void report_forks();

  void state_changed(const cluster_state& state, member_id self) override;
  void member_ended(const member_ending& ending) override;

  /// Nothing waits for the stores of a dormant type, so their absence is not reported.
  std::function<bool(const std::string& type)> is_dormant = [](const auto&) { return false; };

 private:
  void report_losses(const std::string& name, const replicated_type& type);
  void log_absent_stores();

  logger log_;
  net::transport& transport_;
  service_host& host_;
  const node_copies& copies_;
  event_stream events_;
  std::map<std::pair<std::string, std::uint64_t>, shard_bits> forks_;  // by type and history
  std::uint64_t seen_ = 0;                                             // a log index
  std::unique_ptr<net::operation> timer_;  // while some shard may have no store
};

}  // namespace casty::cluster
