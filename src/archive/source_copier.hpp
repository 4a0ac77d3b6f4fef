/// @file
/// Copies the journals and streams of a cluster into an archive, up to their cuts.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "archive/archive_writer.hpp"
#include "archive/cluster_parts.hpp"
#include "casty/cluster/archive.hpp"

namespace casty::archive {

using progress_hook = std::function<void(const archive_progress&)>;

/// One journal or stream.
struct export_source {
  part_ref part;
  std::string label;
  std::uint64_t position = 0;    // up to which it has been read
  std::uint64_t last_event = 0;  // the position of the last copied event
  bool has_reached_cut = false;
  bool has_entities = false;
  bool lacks_events = false;  // an entity has deleted some behind its snapshots
};

/// Shards postpone their snapshots and deletions during an export. Other actors in a journal do
/// not. If one of them deletes events that have not been copied, the archive gets its later state.
class source_copier {
 public:
  source_copier(part_client& client, archive_writer& to, progress_hook on_progress)
      : client_(&client), archive_(&to), on_progress_(std::move(on_progress)) {}

  [[nodiscard]] task<void> copy_events(std::span<export_source> sources, std::uint64_t cut);
  /// Adds the snapshots, and the entities whose events are all deleted. Sets `has_entities` and
  /// `lacks_events`.
  [[nodiscard]] task<void> copy_entities(export_source& source);
  /// The first entity that has a state from after the cut.
  [[nodiscard]] const std::optional<std::string>& late_entity() const noexcept { return late_; }

 private:
  void take_event(export_source& source, const streams::stream_record& event, std::uint64_t cut);
  [[nodiscard]] task<void> copy_named(export_source& source, std::vector<std::string> names);
  void take_entity(export_source& source, const std::string& name,
                   std::optional<stored_snapshot> snapshot, std::uint64_t deleted);

  part_client* client_;
  archive_writer* archive_;
  progress_hook on_progress_;
  std::string name_;  // keeps its memory
  std::optional<std::string> late_;
};

}  // namespace casty::archive
