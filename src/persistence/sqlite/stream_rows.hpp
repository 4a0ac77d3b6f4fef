/// @file
/// The content and the checksums of the rows that keep replication streams in a SQLite file.
/// docs/internals/stored-formats.md describes the format.
///
/// Each `decode` function throws `casty::error` with corrupt for bytes that `encode` cannot write.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "persistence/sqlite/database.hpp"
#include "persistence/streams/record_codec.hpp"
#include "persistence/streams/stream_store.hpp"

namespace casty::sqlite {

/// Checksums contain these numbers.
enum class stream_table : std::uint8_t { catalog = 1, inbox, chunks, entities, runs };

struct row_key {
  stream_table table;
  std::int64_t id;  // of the row, or of its stream
  std::uint64_t last = 0;
  std::string_view name = {};
};

[[nodiscard]] inline byte_view bytes_of_name(std::string_view name) noexcept {
  return std::as_bytes(std::span(name));
}
[[nodiscard]] inline std::string_view name_of_bytes(byte_view bytes) noexcept {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// It covers the key, which reveals a row in the wrong place.
[[nodiscard]] std::int64_t row_checksum(const row_key& key, byte_view content) noexcept;
/// Returns column 0, if column 1 is its checksum.
///
/// @throws  `casty::error` with corrupt; for a row of one stream, `stream_damage`.
[[nodiscard]] byte_view checked_content(const row_key& key, const execution& row);
/// For the catalog and the inbox, which all streams share.
[[noreturn]] void throw_damaged(stream_table table, std::string_view problem);

/// Damage that concerns one stream only.
class stream_damage : public error {
 public:
  stream_damage(stream_table table, std::int64_t stream, std::string_view problem);
  [[nodiscard]] std::int64_t stream() const noexcept { return stream_; }

 private:
  std::int64_t stream_;
};

inline constexpr std::uint64_t stream_format = 1;

/// Row 0 of the catalog. Each commit that changes streams writes it.
struct head_row {
  std::uint64_t format = stream_format;
  std::int64_t next_id = 1;  // in the catalog
  std::int64_t first_inbox_row = 1;
  std::int64_t next_inbox_row = 1;
  std::uint64_t digest = 0;  // the sum of the checksums of the other rows of the catalog
};
void encode(wire::byte_buffer& to, const head_row& head);
/// Reads only the format if it is another one.
[[nodiscard]] head_row decode_head(byte_view content);

struct store_row {
  std::string type;
  streams::store_id id = 0;
  std::uint32_t num_shards = 0;
  streams::store_list list = {};  // its details are stored in a `details_row`
};
/// A copy without its changes in the inbox. The id of this row is the number of its stream.
struct copy_row {
  std::int64_t store = 0;  // the id of its row
  std::uint32_t shard = 0;
  streams::copy_state state = {};
  std::uint64_t indexed = 0;        // the entities and the compaction reflect records up to here
  std::int64_t next_inbox_row = 0;  // earlier rows have nothing new for this copy
};
/// Replaces the row of an erased copy, until the rows of its stream are deleted.
struct erased_row {};
/// Replaces the row of a copy that is set aside. The inbox has nothing new for its stream.
struct history_row {
  std::uint64_t number = 0;
  copy_row copy = {};
};
struct details_row {
  std::int64_t store = 0;  // the id of its row
  std::string details = {};
};
/// Stored data contains the index of the alternative. Each one after `erased_row` is wrapped in
/// the name of a store without shards.
using catalog_row =
    std::variant<stored_type, store_row, copy_row, erased_row, history_row, details_row>;
void encode(wire::byte_buffer& to, const catalog_row& row);
[[nodiscard]] catalog_row decode_catalog_row(byte_view content);

/// The appends of one commit to one stream. A row of the inbox is a sequence of them.
struct inbox_entry {
  std::int64_t stream = 0;
  streams::stream_change change = {};  // without its shard
};
void encode_inbox_entry(wire::byte_buffer& to, streams::record_encoder& encoder,
                        std::int64_t stream, std::uint64_t previous,
                        const streams::copy_state& state,
                        std::span<const streams::record_ptr> records);
[[nodiscard]] std::vector<inbox_entry> decode_inbox_row(byte_view content,
                                                        streams::record_decoder& decoder);

/// The records of a stream with an index above `previous`, and up to `last`.
struct record_chunk {
  struct entry {
    std::uint64_t index;
    byte_view bytes;  // in the `content` of this chunk or another one
  };

  std::uint64_t previous = 0;
  std::uint64_t last = 0;
  std::vector<entry> entries = {};
  std::vector<std::byte> content = {};

  /// @throws  `casty::error` with corrupt.
  [[nodiscard]] static record_chunk decode(std::uint64_t last, byte_view content);
};

/// The part of a record that the rows of entities need. It refers to the record, or to its bytes.
struct record_head {
  streams::record_kind kind = {};
  std::uint32_t keep = 0;
  std::uint64_t index = 0;
  std::uint64_t number = 0;  // as in the record; but with events, the last sequence number
  std::string_view entity = {};

  [[nodiscard]] static record_head of(const streams::stream_record& record) noexcept;
  /// Does not read the values, and so does not allocate.
  [[nodiscard]] static record_head decode(byte_view record);
};

struct record_place {
  std::uint64_t sequence = 0;  // of a record with events: of the last one
  std::uint64_t index = 0;
};
/// Consecutive records with events of one entity.
struct event_run {
  std::uint64_t previous = 0;  // the sequence number with which the preceding run ends
  std::vector<record_place> places = {};
};
void encode(wire::byte_buffer& to, const event_run& run);
[[nodiscard]] event_run decode_run(byte_view content);

struct entity_row {
  std::string next = {};  // the next name in the stream; empty for the last one
  std::uint64_t last = 0;
  record_place deletion = {};                // index 0: none
  std::vector<record_place> snapshots = {};  // by sequence number
  event_run newest = {};
};
void encode(wire::byte_buffer& to, const entity_row& entity);
[[nodiscard]] entity_row decode_entity(byte_view content);

}  // namespace casty::sqlite
