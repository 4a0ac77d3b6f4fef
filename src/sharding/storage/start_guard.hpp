/// @file
/// Keeps a type from beginning empty while its journal has its data in another form, and warns of
/// data under other names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/services/node_services.hpp"

namespace casty::sharding {

/// @thread  Any.
struct start_guard {
  /// Call it once for each journal, before the type writes to it. Only a file can be refused.
  [[nodiscard]] journal_status check(const journal& store) const;
  /// The type has stored its first claim in a shared journal.
  ///
  /// @param claims  See `claim_lister`.
  void check_claims(const std::vector<std::string>& claims) const;

  logger log;
  const cluster::node_services* services;
  std::string system;
  std::string type;
  bool is_replicated;
  bool is_data;  // distributed data
  // As in `sharding_options`.
  bool starts_empty;
  std::optional<std::string> name_prefix;
  bool checks_prefix = false;  // see prefix_check.hpp
};

}  // namespace casty::sharding
