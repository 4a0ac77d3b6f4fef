#include "persistence/sqlite/inbox_repair.hpp"

#include <map>
#include <variant>
#include <vector>

namespace casty::sqlite {

namespace {

struct followed_stream {
  std::int64_t first_row = 0;  // that may concern it
  streams::copy_state state = {};
  bool has_gap = false;
  bool may_lack_end = false;
};

struct inbox_row {
  std::vector<inbox_entry> entries = {};  // of a damaged row: as far as they can be decoded
  bool is_intact = false;
};

inbox_row read_inbox_row(database& file, std::int64_t id, streams::record_decoder& decoder) {
  try {
    statement query = file.prepare("SELECT content, checksum FROM stream_inbox WHERE id = ?");
    if (execution row = query.bind(id); row.step()) {
      return {decode_inbox_row(row.bytes(0), decoder),
              row.number(1) == row_checksum({stream_table::inbox, id}, row.bytes(0))};
    }
  } catch (const error& failed) {
    if (failed.code() != errc::corrupt) {
      throw;
    }
  }
  return {};
}

// Without its epochs, the damaged copy would not be recognized as a part of the intact stream.
void keep_only_epochs(streams::stream_change& change, const streams::copy_state& state) {
  std::erase_if(change.records, [](const streams::record_ptr& each) {
    return each->kind != streams::record_kind::epoch;
  });
  change.end = change.records.empty() ? change.previous : change.records.back()->index;
  change.confirmed = state.confirmed;
}

}  // namespace

std::set<std::int64_t> repair_inbox(database& damaged, database& made, const head_row& head,
                                    std::span<const std::pair<std::int64_t, catalog_row>> catalog) {
  streams::record_encoder encoder;
  streams::record_decoder decoder;
  std::map<std::int64_t, followed_stream> followed;
  for (const auto& [id, row] : catalog) {
    if (const auto* const type = std::get_if<stored_type>(&row)) {
      (void)encoder.add_type(*type);
      decoder.add_type(*type);
    } else if (const auto* const copy = std::get_if<copy_row>(&row)) {
      followed[id] = {copy->next_inbox_row, copy->state};
    }
  }
  made.execute("DELETE FROM stream_inbox");
  statement insert = made.prepare("INSERT INTO stream_inbox VALUES(?, ?, ?)");
  for (std::int64_t id = head.first_inbox_row; id < head.next_inbox_row; ++id) {
    inbox_row row = read_inbox_row(damaged, id, decoder);
    for (auto& [number, stream] : followed) {
      stream.may_lack_end = stream.may_lack_end || (!row.is_intact && id >= stream.first_row);
    }
    wire::byte_buffer content;
    for (auto& [number, change] : row.entries) {
      const auto found = followed.find(number);
      if (found == followed.end() || id < found->second.first_row) {
        continue;
      }
      followed_stream& stream = found->second;
      if (!row.is_intact) {
        keep_only_epochs(change, stream.state);
      }
      const std::uint64_t previous = stream.state.end;
      stream.has_gap = stream.has_gap || change.previous != previous ||
                       (!row.is_intact && !change.records.empty());
      stream.may_lack_end = !row.is_intact;
      if (row.is_intact ? change.previous >= previous : change.previous == previous) {
        stream.state.end = change.end;
        stream.state.confirmed = change.confirmed;
        encode_inbox_entry(content, encoder, number, previous, stream.state, change.records);
      }
    }
    insert.bind(id, row_checksum({stream_table::inbox, id}, content.view()), content.view()).step();
  }
  std::set<std::int64_t> uncertain;
  for (const auto& [number, stream] : followed) {
    if (stream.has_gap || stream.may_lack_end) {
      uncertain.insert(number);
    }
  }
  return uncertain;
}

}  // namespace casty::sqlite
