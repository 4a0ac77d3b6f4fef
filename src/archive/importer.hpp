/// @file
/// The steps of an import. It writes nothing until it has checked the files and the cluster.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "archive/import_writer.hpp"

namespace casty::archive {

/// All functions throw `casty::error`.
class importer {
 public:
  /// @param options  With a progress hook.
  importer(part_client& client, import_options options)
      : client_(&client), options_(std::move(options)), parts_(client) {}

  [[nodiscard]] task<archive_summary> run(std::vector<std::string> paths);
  /// Whether all parts have replied once.
  [[nodiscard]] bool has_reached_parts() const noexcept { return has_reached_parts_; }

 private:
  [[nodiscard]] task<void> check_files(std::vector<std::string> paths);
  [[nodiscard]] task<void> await_copies();
  void note_projections();
  /// See the constructor of `import_routes`.
  [[nodiscard]] task<std::vector<std::size_t>> find_journals();
  void check_types() const;
  void check_names(const archive_reader& file) const;
  /// The same for a repetition of the command.
  [[nodiscard]] std::uint64_t choose_id() const;
  [[nodiscard]] task<void> check_empty();
  [[nodiscard]] task<void> copy();
  [[nodiscard]] std::vector<std::string> finished_projections(const std::string& type) const;
  void open(std::size_t part, part_status& status) const;
  [[nodiscard]] bool is_filled(std::size_t part) const {
    return plan_->fills(*parts_.parts()[part].layout);
  }

  part_client* client_;
  import_options options_;
  cluster_parts parts_;
  std::deque<archive_reader> files_;
  std::unique_ptr<import_routes> routes_;
  std::unique_ptr<import_plan> plan_;
  std::uint64_t id_ = 0;
  bool has_reached_parts_ = false;
  archive_summary summary_;
};

}  // namespace casty::archive
