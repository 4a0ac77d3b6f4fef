/// @file
/// Options and results of exports and imports: see `clustered_actor_system::export_archive`.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "casty/core/duration.hpp"

namespace casty {

struct archive_progress {
  std::string activity = {};  ///< a text for people, such as "copying events"
  std::uint64_t done = 0;     ///< the events or entities that this activity has handled
  std::uint64_t total = 0;    ///< 0: not known
};

struct export_options {
  /// For a move: the shards close before the export, so the archive has each acknowledged write.
  /// They stay closed until `resume_after_export`, also after a restart.
  bool is_final = false;
  /// Types that are left out. A type without a journal and replicas must be among them.
  std::vector<std::string> skip = {};
  /// Called on the thread of the export.
  std::function<void(const archive_progress&)> on_progress = {};
  /// An export whose archive may lack data fails after it has written the file. This option
  /// accepts such `archive_summary::omissions`.
  bool allows_omissions = false;
};

struct import_options {
  /// Types of the archive that are left out, and types of the cluster that open without an import.
  std::vector<std::string> skip = {};
  /// Entities whose `entity_id` begins with one of these texts are left out.
  std::vector<std::string> skip_names = {};
  /// The new names of types, and of the cluster, by their names in the archive.
  std::map<std::string, std::string> renamed = {};
  /// Called on the thread of the import.
  std::function<void(const archive_progress&)> on_progress = {};
  /// For the test of a backup: entities handle commands, but reminders, deliveries, calls and
  /// projections wait until `resume_after_export`, also after a restart. An import that renames
  /// the cluster is always paused.
  bool is_paused = false;
  /// Accepts the journal files of pinned shards although the file of a node is missing.
  bool allows_omissions = false;
};

/// The counts include the entities in which casty keeps distributed data and remembered ids.
struct archive_summary {
  std::uint64_t entities = 0;
  std::uint64_t events = 0;
  std::uint64_t snapshots = 0;
  duration pause = {};                  ///< the longest time for which an export has held writes
  std::vector<std::string> notes = {};  ///< for people: data that was left out, and similar facts
  /// The first notes of an export, so many of them, name data that the archive lacks or may lack.
  std::uint32_t omissions = 0;
};

/// The result of `clustered_actor_system::resume_after_export`.
struct shards_resumed {};

}  // namespace casty
