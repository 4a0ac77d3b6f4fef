#include "simulation/store_server.hpp"

#include <utility>

namespace casty::simulation {

duration store_connection::step_time() {
  return world_.below(duration::milliseconds(is_in(database_state::slow) ? 100 : 1));
}

// A server that is down refuses at once, or stays silent until the timeout.
void store_connection::send(consensus::store_request request,
                            std::function<void(const consensus::store_reply&)> done) {
  const bool has_left = !is_in(database_state::down);
  world_.at(world_.now() + step_time(),
            [this, has_left, request = std::move(request), done = std::move(done)] {
              const consensus::store_reply reply = execute(request, has_left);
              const bool is_silent = !reply.failure.empty() && world_.below(2) == 0;
              world_.at(world_.now() + (is_silent ? consensus::store_timeout : step_time()),
                        [this, done, reply] { transport_.post([done, reply] { done(reply); }); });
            });
}

// After a restart, a client gets an error. Behind a pooler, it only sees another server.
consensus::store_reply store_connection::execute(const consensus::store_request& request,
                                                 bool has_left) {
  if (!has_left || is_in(database_state::down)) {
    if (has_left && world_.below(2) == 0) {
      (void)server_.content.execute(request);
    }
    return {.failure = "the simulated store is down"};
  }
  if (std::exchange(known_restarts_, server_.restarts) != server_.restarts) {
    ++session_;
    if (world_.below(2) == 0) {
      return {.failure = "the simulated store has restarted"};
    }
  }
  consensus::store_reply reply = server_.content.execute(request);
  reply.server = session_;
  return reply;
}

}  // namespace casty::simulation
