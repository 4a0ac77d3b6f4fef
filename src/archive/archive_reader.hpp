/// @file
/// Reads and checks an archive, or the file of a plain SQLite journal. The file stays as it is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "archive/manifest.hpp"
#include "persistence/sqlite/database.hpp"

namespace casty::archive {

/// The views are valid during the visit.
struct event_row {
  std::uint64_t position;
  std::int64_t entity_id;
  std::string_view entity;
  std::uint64_t sequence;
  stored_type type;
  byte_view bytes;
  commit_time time;
};

struct entity_row {
  std::string name;
  event_range range;
};

/// All functions block, and throw `casty::error` with the path.
class archive_reader {
 public:
  /// The types of the receivers of open deliveries, by the indexes of the deliveries.
  using outbox = std::map<std::uint64_t, std::string>;

  /// @throws  With corrupt for another kind of file, and for an unfinished archive.
  explicit archive_reader(const std::string& path);

  [[nodiscard]] const std::string& path() const noexcept { return file_.path(); }
  /// Null for a plain journal.
  [[nodiscard]] const manifest* content() const noexcept {
    return manifest_ ? &*manifest_ : nullptr;
  }
  /// Of all values in the file, by their ids.
  [[nodiscard]] const std::map<std::int64_t, stored_type>& labels() const noexcept {
    return types_;
  }
  /// The replicated types that have entities in a journal. The reader does not return these.
  [[nodiscard]] const std::vector<std::string>& copied_types() const noexcept {
    return copied_types_;
  }

  /// For each type that has used a plain journal, by "SYSTEM/TYPE": the nodes that have files of
  /// its pinned shards. A file of release 0.7 names none.
  [[nodiscard]] std::map<std::string, std::set<std::string>> pinned_files();

  /// Checks the next few megabytes. False when the whole file is checked.
  ///
  /// @throws  With corrupt.
  [[nodiscard]] bool continue_check();
  /// Checks the structure of the file, and so its indexes.
  ///
  /// @throws  With corrupt.
  void check_pages();
  /// Of all that has been checked.
  [[nodiscard]] const archive_digests& digests() const noexcept { return digests_; }
  /// The entities with a value that is too large for a stream.
  [[nodiscard]] const std::set<std::string>& oversized() const noexcept { return oversized_; }
  /// By entity. None is empty.
  [[nodiscard]] const std::map<std::string, outbox>& outboxes() const noexcept { return outboxes_; }

  /// Visits a few megabytes of events. Returns the last position; `previous` at the end.
  [[nodiscard]] std::uint64_t scan(std::uint64_t previous,
                                   const std::function<void(const event_row&)>& visit);
  /// Entities that have or had events, in the order of their names.
  ///
  /// @param from  The least name. It advances behind the result.
  [[nodiscard]] std::vector<entity_row> entities(std::string& from, std::size_t count_max);
  [[nodiscard]] std::optional<stored_snapshot> snapshot_of(std::string_view entity);
  /// Like `event_journal::load`.
  [[nodiscard]] event_page load(const entity_row& entity, std::uint64_t previous);

 private:
  [[nodiscard]] sqlite::database& checked_file();
  [[noreturn]] void fail(const std::string& reason) const;
  void fail_if(bool is_wrong, const char* reason) const;
  void read_manifest();
  void find_copies();
  [[nodiscard]] const stored_type& type_at(std::int64_t id) const;
  void note_size(std::string_view entity, std::size_t bytes);
  void note_deliveries(const event_row& event);

  sqlite::database file_;
  sqlite::statement snapshot_;
  std::string time_sql_;  // the column of the table `stored`, or NULL for an earlier release
  std::map<std::int64_t, stored_type> types_;
  std::optional<manifest> manifest_;
  std::vector<std::string> copied_types_;

  archive_digests digests_;
  std::set<std::string> oversized_;
  std::map<std::string, outbox> outboxes_;
  std::uint64_t checked_position_ = 0;
  std::string unchecked_from_;
  std::uint64_t ranged_events_ = 0;  // by the ranges of the checked entities
};

}  // namespace casty::archive
