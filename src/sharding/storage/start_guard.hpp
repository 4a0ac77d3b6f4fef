/// @file
/// Keeps a type from beginning empty while its journal has its data in another form, or under
/// another name.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/services/node_services.hpp"
#include "persistence/streams/stream_store.hpp"
#include "sharding/storage/rename_guard.hpp"

namespace casty::sharding {

/// @thread  Any.
struct start_guard {
  /// Call it once for each journal, before the type writes to it. Only a file can be refused.
  [[nodiscard]] journal_status check(const journal& store) const;
  /// The part of `check` that compares the forms of the type's data in a file.
  [[nodiscard]] journal_status check_forms(const streams::journal_contents& contents) const;

  logger log;
  const cluster::node_services* services;
  std::string system;
  std::string type;
  bool is_replicated;
  bool is_data;  // distributed data
  // As in `sharding_options`.
  bool starts_empty;
  std::optional<std::string> name_prefix;
  // See prefix_check.hpp.
  bool records_prefix = false;
  bool searches_for_prefix = false;
  std::shared_ptr<rename_guard> renaming = {};  // null if the type may begin empty
};

}  // namespace casty::sharding
