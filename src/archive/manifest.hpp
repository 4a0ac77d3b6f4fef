/// @file
/// The format of an archive: a SQLite journal whose entities have the names "TYPE:PART/NAME".
///
/// The entity `casty.archive` has three events. The first one is written before all others, and has
/// the format. The `manifest` and its `content_digest` are written last.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/entities/names_check.hpp"
#include "sharding/storage/part_messages.hpp"
#include "sharding/storage/storage_layout.hpp"
#include "wire/fixed_name.hpp"

namespace casty::archive {

using sharding::content_digest;

inline constexpr std::string_view manifest_entity = "casty.archive";
inline constexpr std::uint32_t current_format = 1;

struct archive_head {
  static constexpr fixed_name stored_name{"casty.archive"};

  std::uint32_t format = current_format;
};

struct archived_part {
  std::string type = {};
  std::uint32_t part = 0;
};

/// One stream or journal of the cluster.
struct archived_source {
  std::string label = {};  // "TYPE:PART/" of its first part
  std::vector<archived_part> parts = {};
};

/// Which events an entity has.
struct event_range {
  std::uint64_t deleted = 0;
  std::uint64_t last = 0;
};

struct archive_digests {
  content_digest events = {};
  content_digest snapshots = {};
  content_digest entities = {};

  void add_event(std::uint64_t position, std::string_view entity, std::uint64_t sequence,
                 const stored_type& type, byte_view bytes) {
    events.add(entity, mixed(position, sequence), type, bytes);
  }
  void add_snapshot(std::string_view entity, const stored_snapshot& snapshot) {
    snapshots.add(entity, snapshot.sequence, snapshot.state.type, snapshot.state.bytes);
  }
  void add_entity(std::string_view entity, event_range range) {
    entities.add(entity, mixed(range.deleted, range.last));
  }
  [[nodiscard]] static std::uint64_t mixed(std::uint64_t first, std::uint64_t second) noexcept {
    return (first * 0x9E3779B97F4A7C15U) + second;
  }

  friend bool operator==(const archive_digests&, const archive_digests&) = default;
};

struct manifest {
  static constexpr fixed_name stored_name{"casty.archive_manifest"};

  std::string system = {};
  std::uint64_t epoch = 0;  // the newest one of the cluster
  /// A type that no source lists was dormant. The sources that are not streams have its entities.
  std::vector<sharding::storage_layout> types = {};
  std::vector<archived_source> sources = {};
  /// By type: the projections that had handled all events of a final export.
  std::map<std::string, std::vector<std::string>> finished_projections = {};
  archive_digests digests = {};
  /// By the hosted types of the exporting node. Values of release 0.7 have no other names.
  std::map<std::string, detail::names_record> names = {};
};

[[nodiscard]] inline content_digest digest_of_manifest(const stored_value& stored) {
  content_digest digest;
  digest.add(manifest_entity, 2, stored.type, stored.bytes);
  return digest;
}

}  // namespace casty::archive
