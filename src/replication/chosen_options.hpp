/// @file
/// The replication of one type: from the code, then from `[actors.TYPE]`, then from `[defaults]`.
#pragma once

#include <optional>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/config/settings.hpp"
#include "casty/core/duration.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/replication/options.hpp"
#include "cluster/state/copy_table.hpp"

namespace casty::replication {

struct chosen_options {
  cluster::replication_rules rules = {};
  duration ack_timeout = duration::seconds(5);
  bool serves_alone = false;
  bool names_journal = false;
};

/// Empty if the type has no replicas. `[defaults]` do not apply to a type that is pinned, or whose
/// journal is shared by the nodes.
///
/// @param entry  From `[actors.TYPE]`.
/// @param store  `sharding_options::journal`.
/// @throws       `casty::error` with bad_argument, which names the option.
[[nodiscard]] std::optional<chosen_options> choose_options(const detail::shard_type_options& type,
                                                           const replication_options& code,
                                                           const replication_settings& entry,
                                                           const replication_settings& defaults,
                                                           const std::optional<journal>& store);

}  // namespace casty::replication
