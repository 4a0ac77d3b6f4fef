/// @file
/// A scenario of distributed data: a shard continues with a copy that has claims which have ended.
#pragma once

#include <cstdint>

#include "support/admin_request.hpp"
#include "support/data_cluster.hpp"

namespace support::data {

// Only nodes 3 and 4 keep data, so the session of node 0 survives the loss.
inline void continue_with_older_copy(data_cluster& nodes) {
  simulation::cluster& c = nodes.c;
  const casty::duration failover = casty::duration::seconds(15);
  c.run_for(failover);
  auto lock = nodes[0].lock("lock");
  auto waiter = nodes[1].lock("lock");
  const auto jobs = nodes[0].queue<int>("jobs");
  (void)jobs.enqueue(7).get();
  const auto job = jobs.reserve().get();
  (void)lock.acquire().get();
  auto waiting = waiter.acquire();
  c.run_for(casty::duration::seconds(1));

  c[3].kill();
  c.run_for(failover);
  c.check("the claims end", job && job->nack().get() && lock.release().get() && waiting.wait() &&
                                waiter.release().get());
  c[4].kill();
  c.run_for(failover);
  c[3].start();
  c.run_for(failover);
  (void)admin_request(c, 0, "recover journaled-data");
  c.run_for(failover);

  const auto again = jobs.reserve().get();
  c.check("a reservation returns after a loss", again.has_value());
  c.check("a released lock is free after a loss", lock.try_acquire().get());
  c[3].kill();
  c[3].start();
  c.run_for(failover);
  c.check("later claims survive a restart", !waiter.try_acquire().get() && jobs.size().get() == 0);
}

inline simulation::report run_older_copy(std::uint64_t seed) {
  simulation::options options = data_nodes(5);
  options.seed = seed;
  const auto open = [](simulation::node& node) {
    casty::distributed_data data =
        node.system().distributed({.journal = node.journal("data.db"),
                                   .num_shards = 1,
                                   .replication = {.replicas = 1},
                                   .role = node.number() < 3 ? "absent" : "worker"});
    node.system().started();
    return data;
  };
  with_data(continue_with_older_copy, open, options);
  return {};
}

}  // namespace support::data
