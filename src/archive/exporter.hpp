/// @file
/// The steps of an export. Decision 84 explains why its result is consistent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "archive/source_copier.hpp"

namespace casty::archive {

/// All functions throw `casty::error`.
class exporter {
 public:
  /// @param options  With a progress hook.
  exporter(part_client& client, export_options options)
      : client_(&client), options_(std::move(options)), parts_(client), id_(client.random_id()) {}

  [[nodiscard]] task<archive_summary> run(std::string path, std::function<bool()> is_cancelled);
  /// Ends the limits of the export. If a final one has failed, its shards open again. Call it after
  /// `run` in any case, until it succeeds.
  [[nodiscard]] task<void> clean_up();

 private:
  [[nodiscard]] bool is_skipped(const std::string& type) const;
  void note_omission(std::string note);
  [[nodiscard]] task<void> drop_data_history();
  [[nodiscard]] bool stores_nothing(const type_description& described) const;
  void check_types();
  [[nodiscard]] task<void> check_dormant_types();
  [[nodiscard]] task<void> add_names();
  void omit_dormant_type(const std::string& type, const std::string& reason);
  void begin_in(std::size_t part, part_status& status);
  [[nodiscard]] task<void> drain_projections();
  /// Also reads the last status of each part.
  [[nodiscard]] task<void> check_unbroken();
  [[nodiscard]] task<void> cut();
  [[nodiscard]] task<part_reply> try_cut();
  [[nodiscard]] task<void> copy_to(archive_writer& archive);
  void note_unfinished(const std::string& type, const std::string& projection);
  [[nodiscard]] task<void> finish_move();
  [[nodiscard]] task<bool> await_projection(const storage_layout* layout, std::string name);

  part_client* client_;
  export_options options_;
  cluster_parts parts_;
  std::uint64_t id_;
  std::uint64_t cut_ = 0;
  cluster::claimant self_;              // its member is 0 until a status may have been changed
  std::set<std::size_t> closed_parts_;  // to open again
  bool closes_data_ = true;
  std::set<std::pair<std::string, std::string>> stalled_;  // types with their projections
  std::vector<export_source> sources_;                     // as in the manifest
  manifest manifest_;
  archive_summary summary_;
};

/// Opens the shards that a final export has closed.
[[nodiscard]] task<void> resume_shards(part_client& client);

}  // namespace casty::archive
