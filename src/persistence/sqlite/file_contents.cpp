#include "persistence/sqlite/file_contents.hpp"

#include <algorithm>
#include <optional>
#include <string>

#include "core/error_detail.hpp"
#include "persistence/numbers.hpp"
#include "persistence/sqlite/stream_tables.hpp"
#include "persistence/streams/content_rules.hpp"

namespace casty::sqlite {

namespace {

// The first record of an entity may be in the inbox, in the index, or in a chunk behind the index.
bool find_entity_in(database& file, const stream_tables::open_copy& copy,
                    streams::journal_contents::replicated_type& type) {
  const auto add = [&](std::string_view name) {
    return streams::add_replicated_entity(type, name);
  };
  if (std::ranges::any_of(copy.inbox, add, &streams::stream_record::entity)) {
    return true;
  }
  statement names = file.prepare("SELECT name FROM stream_entities WHERE stream = ?");
  for (execution row = names.bind(copy.stream); row.step();) {
    if (add(name_of_bytes(row.bytes(0)))) {
      return true;
    }
  }
  statement chunks = file.prepare(
      "SELECT content, checksum, last FROM stream_chunks WHERE stream = ? AND last > ?");
  for (execution row = chunks.bind(copy.stream, detail::stored_bound(copy.stored.indexed));
       row.step();) {
    const auto last = static_cast<std::uint64_t>(row.number(2));
    const record_chunk chunk =
        record_chunk::decode(last, checked_content({stream_table::chunks, copy.stream, last}, row));
    for (const record_chunk::entry& each : chunk.entries) {
      if (add(record_head::decode(each.bytes).entity)) {
        return true;
      }
    }
  }
  return false;
}

void add_replicated_types(database& file, streams::journal_contents& contents) {
  const stream_tables tables(file, {});
  for (const auto& [name, opened] : tables.stores()) {
    streams::journal_contents::replicated_type type{
        .name = name,
        .num_shards = opened.stored.num_shards,
        .has_peers = opened.stored.list.stores.size() > 1};
    try {
      type.has_entities = std::ranges::any_of(opened.copies, [&](const auto& each) {
        return find_entity_in(file, *each.second, type);
      });
    } catch (const error&) {
      type.has_entities = true;  // a damaged copy is not empty, and its readers report the damage
    }
    contents.replicated.push_back(type);
  }
}

}  // namespace

streams::journal_contents contents_of(database& file) {
  streams::journal_contents contents;
  try {
    statement next = file.prepare(
        "SELECT name FROM entities WHERE name > ? AND (last > 0 OR EXISTS "
        "(SELECT 1 FROM events WHERE entity = id)) ORDER BY name LIMIT 1");
    streams::add_plain_entities(contents, [&](const std::string& previous) {
      execution row = next.bind(std::string_view(previous));
      // A damaged index must not lead back.
      return row.step() && row.text(0) > previous ? std::optional(std::string(row.text(0)))
                                                  : std::nullopt;
    });
    if (stream_catalog::exists_in(file)) {
      add_replicated_types(file, contents);
    }
  } catch (const error& failed) {
    contents.damage = detail::detail_of(failed);
  }
  return contents;
}

}  // namespace casty::sqlite
