/// @file
/// Two nodes of a cluster in two processes, connected over the loopback.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "casty/cluster.hpp"
#include "support/chosen_tls.hpp"
#include "support/meter.hpp"
#include "support/other_process.hpp"

namespace bench {

/// The size of a frame that contains one number: 5 bytes for the frame, 8 for its number, 18 for
/// the header of the message, 3 for the message before the number, and 8 for the number.
inline constexpr std::size_t frame_bytes = 42;

[[nodiscard]] inline casty::cluster_options node_options(const benchmark::State& state) {
  casty::cluster_options options;
  options.name = "bench";
  options.secret = "sesame";
  options.tls = chosen_tls();
  options.workers = static_cast<unsigned>(state.range(0));
  options.log = casty::log_level::warning;
  return options;
}

/// A node in this process, and one in another process that spawns `first()` as "/user/other".
class two_nodes {
 public:
  template <class First>
  two_nodes(const benchmark::State& state, First first)
      : process_([&](const auto& say) {
          static casty::clustered_actor_system remote(node_options(state));
          remote.spawn(first(), "other");
          say(remote.address());
        }),
        address_(process_.hear()),
        local(node_options(state)) {
    require(!address_.empty(), "the other process does not say its address");
  }

  template <class Protocol>
  [[nodiscard]] casty::actor_ref<Protocol> other() {
    return local.lookup<Protocol>("/user/other", address_).within(timeout_max).get();
  }

 private:
  other_process process_;
  std::string address_;

 public:
  casty::clustered_actor_system local;
};

}  // namespace bench
