/// @file
/// The simulated service that keeps the agreed log, for the engines `postgres` and `etcd`.
#pragma once

#include <cstdint>
#include <functional>

#include "casty/simulation/cluster.hpp"
#include "consensus/log_store.hpp"
#include "net/transport/transport.hpp"
#include "simulation/memory_store.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

struct store_server {
  /// Goes back to an earlier content, which ends all connections.
  void restore(const memory_store& backup) {
    content = backup;
    ++restarts;
  }

  memory_store content;
  database_state state = database_state::good;
  std::uint64_t restarts = 0;
};

/// The connection of one process. A request that has left the process may be executed although the
/// process has ended, or although it has got an error.
///
/// @thread  The thread of the world.
class store_connection final : public consensus::log_store {
 public:
  /// @param link  The state of the way from this machine to the server. All outlive this object.
  store_connection(world& world, store_server& server, const database_state& link,
                   net::transport& transport)
      : world_(world),
        server_(server),
        link_(link),
        transport_(transport),
        known_restarts_(server.restarts) {}

  void send(consensus::store_request request,
            std::function<void(const consensus::store_reply&)> done) override;

 private:
  [[nodiscard]] bool is_in(database_state state) const noexcept {
    return link_ == state || server_.state == state;
  }
  [[nodiscard]] duration step_time();
  [[nodiscard]] consensus::store_reply execute(const consensus::store_request& request,
                                               bool has_left);

  world& world_;
  store_server& server_;
  const database_state& link_;
  net::transport& transport_;
  std::uint64_t known_restarts_;
  std::uint64_t session_ = 0;
};

}  // namespace casty::simulation
