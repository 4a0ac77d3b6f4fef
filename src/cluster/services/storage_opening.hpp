/// @file
/// Opens the `storage` of a real node, unless it is another journal than at the previous start.
///
/// A name may lead to an empty database, and several names to one journal. So the `data_dir`
/// records the identity of the journal, and that decides. The name counts only while the record or
/// the journal has no identity, as after release 0.7.
#pragma once

#include <string>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/services/storage_findings.hpp"

namespace casty::cluster {

struct storage_request {
  storage_engine engine;
  std::string place;        // the path, or the connection string
  std::string data_dir;     // may be empty
  std::string config_file;  // likewise
  bool has_seeds;           // so replicas may fill a file that is gone
  bool starts_empty;        // accepts another journal
};

/// @throws  See `clustered_actor_system::storage`.
[[nodiscard]] journal open_real_storage(const storage_request& request, storage_findings& findings,
                                        const logger& log);

}  // namespace casty::cluster
