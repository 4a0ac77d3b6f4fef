/// @file
/// Tells programs and operators about replicated shards that are lost, or have no copy left.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "casty/cluster/members.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// Each member publishes and logs the losses since its admission. The leader also logs, once a
/// minute, the shards whose in-sync stores are all absent.
///
/// @thread  The network's.
class loss_watch final : public cluster_service {
 public:
  using loss_handler = std::function<void(const shard_lost& event)>;

  loss_watch(logger log, net::transport& transport, service_host& host, loss_handler publish)
      : log_(std::move(log)), transport_(transport), host_(host), publish_(std::move(publish)) {}

  void state_changed(const cluster_state& state, member_id self) override;
  void member_ended(const member_ending& ending) override;

 private:
  void report_losses(const std::string& name, const replicated_type& type);
  void log_absent_stores();

  logger log_;
  net::transport& transport_;
  service_host& host_;
  loss_handler publish_;
  std::uint64_t seen_ = 0;                 // a log index
  std::unique_ptr<net::operation> timer_;  // while some shard may have no store
};

}  // namespace casty::cluster
