/// @file
/// Writes an archive, without a log: an unfinished one has no value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "archive/manifest.hpp"
#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/unfinished_file.hpp"

namespace casty::archive {

/// All functions block, and throw `casty::error`. Destruction removes an unfinished archive.
class archive_writer {
 public:
  /// @throws  With bad_argument if `path` exists.
  explicit archive_writer(const std::string& path);

  /// False, without an effect, if the entity has events, and this is not the next one.
  [[nodiscard]] bool append(const std::string& entity, std::uint64_t sequence,
                            const stored_value& event);
  /// Deletes all events of the entity. Its next one follows `sequence`.
  void restart_at(const std::string& entity, std::uint64_t sequence);
  [[nodiscard]] event_range range_of(const std::string& entity);
  /// Each entity needs one call, after its last event.
  void finish_entity(const std::string& entity, const std::optional<stored_snapshot>& snapshot);

  [[nodiscard]] const archive_digests& digests() const noexcept { return digests_; }
  /// Adds the digests to the manifest, and gives the archive its name.
  void publish(manifest content);

 private:
  struct known_entity {
    std::int64_t id = 0;
    event_range range = {};
  };
  struct open_file {
    explicit open_file(const std::string& path);

    sqlite::database file;
    sqlite::statement find_entity;
    sqlite::statement add_entity;
    sqlite::statement add_event;
    sqlite::statement add_snapshot;
  };

  [[nodiscard]] known_entity& find(const std::string& entity);
  [[nodiscard]] known_entity& find_or_add(const std::string& entity, std::uint64_t deleted = 0);
  [[nodiscard]] std::int64_t id_of(const stored_type& type);
  void insert(sqlite::statement& to, std::int64_t entity, std::uint64_t sequence,
              const stored_value& value);

  sqlite::unfinished_file unfinished_;
  std::unique_ptr<open_file> open_;
  std::unordered_map<std::string, known_entity> entities_;  // a cache
  std::vector<stored_type> types_;                          // by their id, from 1
  std::uint64_t added_entities_ = 0;
  std::size_t unsynced_bytes_ = 0;
  archive_digests digests_;
};

}  // namespace casty::archive
