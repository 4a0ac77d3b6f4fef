/// @file
/// Writes the entities of an import to their parts, and reads them back.
///
/// The same files always give the same appends. So in a repeated import, each append either is new,
/// or conflicts as a whole because it is stored already.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/import_plan.hpp"
#include "archive/source_copier.hpp"

namespace casty::archive {

/// All functions throw `casty::error`.
class import_writer {
 public:
  import_writer(part_client& client, const cluster_parts& target, const import_routes& routes,
                progress_hook on_progress)
      : client_(&client),
        target_(&target),
        routes_(&routes),
        on_progress_(std::move(on_progress)) {}

  /// Writes the snapshots, and lets the entities begin behind their deleted events.
  [[nodiscard]] task<void> write_entities(archive_reader* file);
  [[nodiscard]] task<void> write_events(archive_reader* file);
  /// @param journals  For each part, a number that is equal for those with the same journal.
  [[nodiscard]] task<void> write_converted(import_plan* plan,
                                           const std::map<std::size_t, std::size_t>* journals);

  /// Reads these parts back, which all have different journals. Returns their last positions.
  ///
  /// @throws  With corrupt if they differ from what was written.
  [[nodiscard]] task<std::vector<std::uint64_t>> verify(std::vector<part_ref> journals);
  [[nodiscard]] const archive_digests& written() const noexcept { return written_; }

 private:
  /// The record that takes the next events of an entity.
  struct open_append {
    std::size_t part = 0;
    bool keeps_order = false;  // among all entities
    streams::stream_record* record = nullptr;
    std::size_t bytes = 0;
  };

  void add_entity(std::size_t part, const std::string& name, std::uint64_t deleted);
  void add_event(open_append& append, std::string_view name, std::uint64_t sequence,
                 stored_value event);
  [[nodiscard]] bool is_full() const noexcept;
  /// Ends each `open_append`.
  [[nodiscard]] task<void> flush();
  [[nodiscard]] task<void> read_entities(part_ref journal, archive_digests* found);

  part_client* client_;
  const cluster_parts* target_;
  const import_routes* routes_;
  progress_hook on_progress_;
  std::map<std::size_t, std::deque<streams::stream_record>> records_;  // by part
  std::size_t bytes_ = 0;
  archive_digests written_;  // without positions and ranges
};

}  // namespace casty::archive
