/// @file
/// Reads the events or the states of a type as JSON lines, for `casty dump`. The folder archive
/// implements it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::cluster {

struct dump_page {
  /// After a failure, the page is empty. Only bad_argument is final.
  journal_status status = {};
  std::string lines = {};
  std::vector<std::string> problems = {};  // each names data that the dump lacks
  std::vector<std::string> notes = {};     // later pages may repeat them
  std::string progress = {};               // "part 3 of 100", or empty for a single part
  bool has_names = false;                  // this node hosts the type
  std::string next_cursor = {};            // empty at the end
};

/// The node keeps nothing between two pages. So a reader may pause, stop, or repeat a request.
struct dump_request {
  std::string type;
  bool wants_states;
  std::string cursor;  // empty at the beginning; it has only letters, digits and hyphens
  std::function<void(dump_page page)> done;
};

/// Returns at once. Calls `done` once, from any thread, unless the node terminates.
///
/// @throws  `casty::error` with system_terminated.
void start_dump(clustered_actor_system& node, dump_request request);

}  // namespace casty::cluster
