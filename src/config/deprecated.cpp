#include "casty/config/deprecated.hpp"

#include "casty/config/settings.hpp"

namespace casty::detail {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

void join_names(actor_settings& settings) noexcept {
  settings.mailbox.strategy.join(settings.mailbox.overflow);
  settings.replication.ack_timeout.join(settings.replication.ack_timeout_seconds);
}

void join_names(configuration& config) noexcept {
  join_names(config.defaults);
  for (named_actor_settings& each : config.actors) {
    join_names(each.settings);
  }
  cluster_settings& cluster = config.cluster;
  cluster.unreachable_seconds.join(cluster.unreachable_timeout_seconds);
  cluster.gossip.interval.join(cluster.gossip.interval_seconds);
  cluster.heartbeat.interval.join(cluster.heartbeat.interval_seconds);
}

#pragma GCC diagnostic pop

}  // namespace casty::detail
