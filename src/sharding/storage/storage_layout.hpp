/// @file
/// The places and the names of the events of a type.
///
/// A **part** of a type has one order of events: the stream of a replicated shard, the journal of a
/// node with pinned shards, or a shared journal. Shard N belongs to part N modulo their number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

/// Stored data contains these numbers.
enum class storage_kind : std::uint8_t { none = 0, shared = 1, pinned = 2, replicated = 3 };

/// Archives store it, so new fields come last.
struct storage_layout {
  std::string system = {};
  std::string type = {};
  storage_kind kind = storage_kind::none;
  std::uint32_t num_shards = 1;
  std::uint32_t parts = 1;
  bool is_in_memory = false;
  bool is_data = false;  // distributed data
  bool is_singleton = false;
  std::optional<std::string> name_prefix = {};
  std::string descendant_separator = {};

  /// False if the type has neither `sharding_options::journal` nor replicas. It then has no parts.
  [[nodiscard]] bool stores_events() const noexcept { return kind != storage_kind::none; }
  [[nodiscard]] bool is_durable() const noexcept { return stores_events() && !is_in_memory; }
  /// Each shard has a stream, which only its owner can use.
  [[nodiscard]] bool has_streams() const noexcept { return kind == storage_kind::replicated; }
  /// Other shards, types and actors may use the same journal, and see the same names there.
  [[nodiscard]] bool shares_names() const noexcept { return !has_streams(); }
  /// Each host can use all events, so an entity may be in any shard.
  [[nodiscard]] bool is_on_each_host() const noexcept { return kind == storage_kind::shared; }

  /// The id of the entity that has this name in the journal, or has a descendant with it. Empty if
  /// the name lacks the prefix.
  [[nodiscard]] std::optional<std::string_view> id_in(std::string_view name) const;
  [[nodiscard]] std::uint32_t part_of(std::string_view id) const;
  /// Whether the projections of a part get the events of this name in the part's journal.
  [[nodiscard]] bool is_in_part(std::string_view name, std::uint32_t part) const;
  /// The entity whose events are the `part_status`.
  [[nodiscard]] std::string status_entity(std::uint32_t part) const;
  [[nodiscard]] std::string wake_entity(std::uint32_t shard) const;
  /// Outside of streams, it exists when any shard has a wake list.
  [[nodiscard]] std::string wake_layout_entity() const;
  /// Its snapshot is the `walk_position` of the shard.
  [[nodiscard]] std::string walk_entity(std::uint32_t shard) const;
  /// See naming_check.hpp.
  [[nodiscard]] std::string naming_entity(std::uint32_t part) const;
  /// The number of this entity's snapshot is the offset of the projection.
  [[nodiscard]] std::string offset_entity(const std::string& projection, std::uint32_t part) const;
  // See projection_marks.hpp.
  [[nodiscard]] std::string projection_list_entity(std::uint32_t part) const;
  [[nodiscard]] std::string retirement_entity(const std::string& projection,
                                              std::uint32_t part) const;
  [[nodiscard]] std::string marker_entity(std::uint32_t part) const;
};

/// Whether a type with this protocol name is distributed data. The name is in the agreed log.
[[nodiscard]] inline bool is_data_protocol(std::string_view name) noexcept {
  return name.starts_with("distributed data ");
}

/// The meaning of a name that casty has given to an entity of its own.
struct own_name {
  enum class content : std::uint8_t {
    data_shard,
    wake_list,
    list,        // of remembered entities
    bookkeeping  // it is only valid in its journal
  };

  content has = content::bookkeeping;
  std::string_view system = {};  // empty if the name lacks it
  std::string_view type = {};
};

/// Whether an entity is one of those that casty keeps about a journal itself. They never move.
[[nodiscard]] bool is_journal_mark(std::string_view name) noexcept;
/// Empty for the name of a user's entity.
[[nodiscard]] std::optional<own_name> parse_own_name(std::string_view name);

/// The last event of `storage_layout::status_entity`. Each new owner of a shard reads it before its
/// entities recover. New fields come last.
struct part_status {
  static constexpr fixed_name stored_name{"casty.status"};

  std::uint64_t export_id = 0;  // random; 0: no export is running
  // The export ends with this member.
  std::uint64_t exporter_cluster = 0;
  std::uint64_t exporter = 0;
  std::uint64_t cut = 0;   // random; the first event with this number ends the exported ones
  bool is_closed = false;  // by a final export

  bool is_importing = false;
  bool is_released = false;                     // an import has ended the wait of `awaits_import`
  std::uint64_t import_id = 0;                  // of the import that has filled this part; 0: none
  std::uint64_t import_end = 0;                 // the position of the last imported event
  std::uint64_t epoch_floor = 0;                // above all epochs of the imported data
  std::optional<std::string> name_prefix = {};  // by which the import has placed the entities
  std::vector<std::string> continued = {};      // projections that had handled all imported events
  std::string descendant_separator = {};        // as `name_prefix`
  std::string id_characters = {};  // of all imported ids; a new separator needs another one
  std::uint32_t former_parts = 0;  // of the type, before the import
  bool lacks_events = false;       // entities of the type had deleted some before the export
  bool is_paused = false;          // see `import_options`

  friend bool operator==(const part_status&, const part_status&) = default;
};

[[nodiscard]] stored_value stored_status(const part_status& status);
/// @throws  `casty::error` with corrupt or schema_mismatch.
[[nodiscard]] part_status status_in_event(const stored_value& event);

/// Decodes a value of casty itself, without the fields that a later release has added.
template <class Value>
[[nodiscard]] Value decode_own(const stored_value& stored) {
  bool has_skipped = false;
  return wire::decode_stored<Value>(stored.type.label(), stored.bytes, &has_skipped);
}

}  // namespace casty::sharding
