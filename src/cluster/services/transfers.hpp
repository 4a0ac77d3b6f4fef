/// @file
/// Starts exports and imports, for the functions of a node and for the program `casty`. The folder
/// archive implements it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "casty/cluster/archive.hpp"
#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::cluster {

struct transfer_order {
  enum class verb : std::uint8_t { export_archive, import_archive, resume, retire, drop };

  verb action = verb::resume;
  std::vector<std::string> paths = {};
  export_options exporting = {};
  import_options importing = {};
  // For `retire`.
  std::string type = {};
  std::string projection = {};
  // For `drop`, with `type`.
  std::vector<std::string> excluded = {};  // addresses of nodes that need not take part
  bool only_plans = false;                 // the notes of the summary describe the effect
};

using transfer_callback =
    std::function<void(const journal_status& status, archive_summary summary)>;

/// Returns at once. Calls `done` once, from any thread, unless the node terminates.
///
/// @thread  Any, if the node is a member or tries to become one.
void start_transfer(clustered_actor_system& node, transfer_order order, transfer_callback done);

}  // namespace casty::cluster
