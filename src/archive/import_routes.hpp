/// @file
/// Decides which part of the cluster gets each entity of an import.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/archive_reader.hpp"
#include "archive/cluster_parts.hpp"
#include "casty/cluster/archive.hpp"

namespace casty::archive {

/// One journal or stream in an archive, or a plain journal.
struct import_source {
  struct stored_part {
    const storage_layout* former;  // null in a plain journal, which may have any type
    std::uint32_t part;
    const storage_layout* target;  // null: skipped
  };

  archive_reader* file;
  std::string label;
  std::vector<stored_part> parts;

  [[nodiscard]] bool is_stream() const noexcept {
    return !parts.empty() && parts[0].former != nullptr && parts[0].former->has_streams();
  }
};

struct import_route {
  enum class action : std::uint8_t { drop, copy, merge_list, merge_wakes, convert_data };

  action next = action::drop;
  const storage_layout* type = nullptr;  // of the cluster
  std::size_t part = 0;                  // for `copy`: the result of `journal_of`
  bool is_untyped = false;               // it may belong to any type in that journal
};

/// All functions throw `casty::error` with bad_argument if the data does not fit the cluster.
class import_routes {
 public:
  /// @param journals  For each part, the first one that is known to have the same journal.
  import_routes(const cluster_parts& target, std::vector<std::size_t> journals,
                const import_options& options);

  void add_file(archive_reader& file);
  /// Refuses plain journals of pinned shards if one is missing. Call it after the last `add_file`.
  void check_pinned_files() const;
  [[nodiscard]] const std::deque<import_source>& sources() const noexcept { return sources_; }
  /// @param stored_name  As the file has it, with the label.
  [[nodiscard]] const import_source& source_of(const archive_reader& file,
                                               std::string_view stored_name) const;

  [[nodiscard]] import_route route(const import_source& source, std::string_view name) const;
  /// The index of the part through which a shard is written.
  [[nodiscard]] std::size_t journal_of(const storage_layout& type, std::uint32_t shard) const {
    return journals_[first_parts_.at(&type) + (shard % type.parts)];
  }
  /// Each plain journal counts as one.
  [[nodiscard]] std::uint32_t former_parts(const storage_layout& type) const;
  /// The values of `skip` and `renamed` that neither the archives nor the cluster have. Call it
  /// after all names were routed.
  [[nodiscard]] std::set<std::string> unknown_names() const;
  [[nodiscard]] bool is_skipped(std::string_view type) const;
  [[nodiscard]] std::string new_name(std::string_view former) const;
  /// The new type and id of an entity. The id of a singleton is its name.
  [[nodiscard]] std::pair<std::string, std::string> new_address(std::string_view type,
                                                                std::string_view id) const;
  /// Gives the receivers of the deliveries in an event their new types.
  [[nodiscard]] stored_value with_new_names(stored_value event) const;
  /// Checks an entity that has open deliveries.
  void check_sender(const import_source& source, const import_route& route,
                    const std::string& name) const;
  /// Checks the type of the receiver of an open delivery. Returns a note for the user.
  [[nodiscard]] std::optional<std::string> check_receiver(const std::string& sender,
                                                          const std::string& former) const;

 private:
  void add_dormant_types(const manifest& content, std::size_t first_source);
  [[nodiscard]] const storage_layout* target_of(const storage_layout& former) const;
  [[nodiscard]] std::optional<import_route> route_own(const import_source& source,
                                                      const sharding::own_name& name) const;
  [[nodiscard]] import_route route_typed(const import_source& source,
                                         const import_source::stored_part& stored,
                                         std::string_view name) const;
  void note_skipped_types(std::string_view name) const;
  [[nodiscard]] import_route route_untyped(const import_source& source,
                                           std::string_view name) const;

  const cluster_parts* target_;
  std::vector<std::size_t> journals_;
  const import_options* options_;
  std::string system_;
  // Values of `skip` of which `route` has seen a record, although no manifest lists them.
  mutable std::set<std::string> unlisted_types_;
  std::map<const storage_layout*, std::size_t> first_parts_;
  std::deque<import_source> sources_;
  std::map<std::pair<const archive_reader*, std::string_view>, const import_source*> by_label_;
};

}  // namespace casty::archive
