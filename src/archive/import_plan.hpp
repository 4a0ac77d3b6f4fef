/// @file
/// The part of an import that only reads: it checks all names, and converts the entities of casty
/// itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "archive/import_routes.hpp"
#include "archive/merged_wakes.hpp"

namespace casty::archive {

/// All functions block, and throw `casty::error`.
class import_plan {
 public:
  explicit import_plan(const import_routes& routes);

  /// Routes the next names. False when all are done.
  [[nodiscard]] bool continue_routing();
  [[nodiscard]] std::uint64_t routed() const noexcept { return routed_; }
  /// Splits the remembered ids, the wake lists and the distributed data by the shards of the
  /// cluster.
  void convert(cluster::data_objects& objects);

  /// The types for which the files have data, also if it is empty.
  [[nodiscard]] bool fills(const storage_layout& type) const { return filled_.contains(type.type); }
  /// See `part_status::lacks_events`.
  [[nodiscard]] bool lacks_events(const std::string& type) const { return gapped_.contains(type); }
  /// With the indexes of their parts.
  [[nodiscard]] std::vector<std::pair<std::size_t, cluster::converted_data::entity>>
  take_converted() {
    return std::move(converted_);
  }
  /// See `part_status::id_characters`.
  [[nodiscard]] const std::string& id_characters(const std::string& type) {
    return id_characters_[type];
  }
  /// No epoch in the files is greater.
  [[nodiscard]] std::uint64_t epoch() const noexcept { return epoch_; }
  [[nodiscard]] const std::set<std::string>& notes() const noexcept { return notes_; }

 private:
  struct cursor {
    const import_source* source;
    std::string from;
    std::deque<entity_row> rows = {};
  };
  struct gathered_type {
    const storage_layout* layout = nullptr;
    std::set<std::string> remembered = {};
    merged_wakes wakes = {};
    std::vector<cluster::archived_shard> shards = {};
    const archive_reader* file = nullptr;  // of these shards
  };

  void note_empty_shards();
  void enqueue(cursor&& next);
  void take(const import_source& source, const entity_row& row);
  void take_copied(const import_source& source, const entity_row& row, const import_route& route);

  const import_routes* routes_;
  // The sources are merged by their next names, so equal names meet, and need no table of all.
  std::multimap<std::string, cursor> cursors_;
  std::string last_name_;
  std::map<std::size_t, const import_source*> users_of_name_;  // by part
  std::uint64_t routed_ = 0;

  std::set<std::string> filled_;
  std::set<std::string> gapped_;
  std::set<std::string> notes_;
  std::map<std::string, std::string> id_characters_;
  std::map<std::string, std::vector<std::uint64_t>> plain_entities_;  // by type and shard
  std::map<std::string, gathered_type> gathered_;
  std::vector<std::pair<std::size_t, cluster::converted_data::entity>> converted_;
  std::uint64_t epoch_ = 0;
};

}  // namespace casty::archive
