/// @file
/// The part of the service in sharded_updates.py that differs between its builds.
#pragma once

#include <functional>
#include <string>

#include "casty/cluster.hpp"

namespace updates {

struct bank {
  /// `action` is "deposit", "state", or "replayed" for the sum of all stored events. The reply is
  /// "DEPOSITS FEES", or the text of an error. `done` runs on any thread.
  std::function<void(const std::string& action, const std::string& account,
                     std::function<void(std::string reply)> done)>
      serve;
};

[[nodiscard]] std::string version_of_build();
[[nodiscard]] bank open_bank(casty::clustered_actor_system& node, const std::string& file);

}  // namespace updates
