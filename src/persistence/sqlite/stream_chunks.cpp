#include "persistence/sqlite/stream_chunks.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "persistence/numbers.hpp"
#include "persistence/sqlite/stream_rows.hpp"

namespace casty::sqlite {

namespace {

constexpr std::size_t spare_bytes_max = std::size_t{1} << 20U;

// With the usual size of the two numbers before the record.
std::size_t stored_size(const record_chunk::entry& entry) noexcept {
  return entry.bytes.size() + 2;
}

std::size_t stored_size(const std::vector<record_chunk::entry>& entries) noexcept {
  std::size_t bytes = 0;
  for (const record_chunk::entry& each : entries) {
    bytes += stored_size(each);
  }
  return bytes;
}

const record_chunk::entry& entry_at(std::int64_t stream, const record_chunk& chunk,
                                    std::uint64_t index) {
  const auto found =
      std::ranges::lower_bound(chunk.entries, index, {}, &record_chunk::entry::index);
  if (found == chunk.entries.end() || found->index != index) {
    throw stream_damage(stream_table::chunks, stream, "lost a record");
  }
  return *found;
}

}  // namespace

stream_chunks::stream_chunks(database& file, streams::record_encoder& encoder,
                             streams::record_decoder& decoder, const stream_limits& limits)
    : encoder_(encoder),
      decoder_(decoder),
      chunk_bytes_(limits.chunk_bytes),
      cache_(limits.cache_bytes),
      find_(file.prepare("SELECT content, checksum, last FROM stream_chunks "
                         "WHERE stream = ? AND last >= ? ORDER BY last")),
      sizes_(file.prepare("SELECT length(content), last FROM stream_chunks "
                          "WHERE stream = ? AND last >= ? ORDER BY last")),
      put_(file.prepare("INSERT INTO stream_chunks VALUES(?1, ?2, ?3, ?4) "
                        "ON CONFLICT DO UPDATE SET checksum = ?3, content = ?4")),
      delete_(file.prepare("DELETE FROM stream_chunks WHERE stream = ? AND last BETWEEN ? AND ?")) {
}

void stream_chunks::append(std::int64_t stream, std::uint64_t previous, std::uint64_t end,
                           std::span<const streams::record_ptr> records, bool may_read) {
  if (end == previous) {
    return;
  }
  wire::byte_buffer encoded = std::move(spare_);
  encoded.clear();
  std::vector<std::size_t> offsets = {0};
  offsets.reserve(records.size() + 1);
  for (const streams::record_ptr& record : records) {
    encoder_.append(encoded, *record);
    offsets.push_back(encoded.size());
  }
  // A full chunk is cheaper to leave alone.
  record_chunk tail = previous == 0 || !may_read
                          ? record_chunk()
                          : take_if_small(stream, previous, chunk_bytes_ / 2);
  std::uint64_t first = tail.last == 0 ? previous : tail.previous;
  std::size_t bytes = stored_size(tail.entries);
  for (std::size_t at = 0; at < records.size(); ++at) {
    const record_chunk::entry next{
        records[at]->index, encoded.view().subspan(offsets[at], offsets[at + 1] - offsets[at])};
    if (bytes != 0 && bytes + stored_size(next) > chunk_bytes_) {
      write(stream, first, tail.entries.back().index, tail.entries);
      first = tail.entries.back().index;
      tail.entries.clear();
      bytes = 0;
    }
    tail.entries.push_back(next);
    bytes += stored_size(next);
  }
  write(stream, first, end, tail.entries);
  if (encoded.size() <= spare_bytes_max) {
    spare_ = std::move(encoded);
  }
}

// A gap looks like compaction. Other copies derive the epochs from their records, so these return.
void stream_chunks::copy_readable(std::int64_t from, std::int64_t to,
                                  const streams::copy_state& state) {
  const std::uint64_t first_epoch = state.epochs.empty() ? 0 : state.epochs.front().index;
  std::uint64_t copied = 0;
  const auto fill_gap = [&](std::uint64_t end) {
    streams::record_list epochs;
    for (const streams::stream_position& each : state.epochs) {
      if (copied < each.index && each.index <= end) {
        epochs.push_back(std::make_shared<const streams::stream_record>(
            streams::stream_record{streams::record_kind::epoch, each.index, each.epoch}));
      }
    }
    append(to, copied, end, epochs);
  };
  std::vector<std::uint64_t> ends;
  for (execution row = sizes_.bind(from, std::int64_t{0}); row.step();) {
    ends.push_back(static_cast<std::uint64_t>(row.number(1)));
  }
  for (const std::uint64_t last : ends) {
    record_chunk chunk;
    try {
      chunk = chunk_at(from, last);
    } catch (const stream_damage&) {
      continue;
    }
    if (chunk.previous < first_epoch) {  // its record gets the number in `state`
      std::erase_if(chunk.entries, [&](const auto& each) { return each.index <= first_epoch; });
      chunk.previous = first_epoch;
    }
    if (copied <= chunk.previous && chunk.previous < chunk.last && chunk.last <= state.end) {
      fill_gap(chunk.previous);
      write(to, chunk.previous, chunk.last, chunk.entries);
      copied = chunk.last;
    }
  }
  fill_gap(state.end);
}

void stream_chunks::truncate(std::int64_t stream, std::uint64_t end) {
  record_chunk tail = end == 0 ? record_chunk() : chunk_at(stream, end);
  delete_rows(stream, end, UINT64_MAX);
  if (end != 0) {
    std::erase_if(tail.entries, [end](const auto& each) { return each.index > end; });
    write(stream, tail.previous, end, tail.entries);
  }
}

void stream_chunks::remove(std::int64_t stream, std::vector<std::uint64_t>& indexes) {
  std::ranges::sort(indexes);
  for (auto next = indexes.begin(); next != indexes.end();) {
    record_chunk chunk = chunk_at(stream, *next);
    const std::span removed(next, std::upper_bound(next, indexes.end(), chunk.last));
    const std::size_t count = std::erase_if(chunk.entries, [removed](const auto& each) {
      return std::ranges::binary_search(removed, each.index);
    });
    if (count != removed.size()) {
      throw stream_damage(stream_table::chunks, stream, "lost a record");
    }
    write_merged(stream, chunk);
    next += static_cast<std::ptrdiff_t>(count);
  }
  indexes.clear();
}

// The index of a record belongs to its last event, so the other events keep their positions.
void stream_chunks::remove_events(std::int64_t stream, std::uint64_t index,
                                  std::uint64_t sequence) {
  record_chunk chunk = chunk_at(stream, index);
  streams::stream_record record = *decode(entry_at(stream, chunk, index));
  if (sequence <= record.number) {
    return;
  }
  const std::uint64_t count = sequence - std::exchange(record.number, sequence);
  if (count >= record.values.size()) {
    throw stream_damage(stream_table::chunks, stream, "an outdated row");
  }
  record.values.erase(record.values.begin(),
                      record.values.begin() + static_cast<std::ptrdiff_t>(count));
  wire::byte_buffer encoded;
  encoder_.append(encoded, record);
  std::ranges::find(chunk.entries, index, &record_chunk::entry::index)->bytes = encoded.view();
  write(stream, chunk.previous, chunk.last, chunk.entries);
}

// Merging keeps the number of rows proportional to the records that compaction has left.
void stream_chunks::write_merged(std::int64_t stream, record_chunk& chunk) {
  const auto spare_bytes = [&] {
    const std::size_t bytes = stored_size(chunk.entries);
    return bytes < chunk_bytes_ / 2 ? chunk_bytes_ - bytes : 0;
  };
  const record_chunk earlier =
      chunk.previous == 0 ? record_chunk() : take_if_small(stream, chunk.previous, spare_bytes());
  if (earlier.last != 0) {
    chunk.previous = earlier.previous;
    chunk.entries.insert(chunk.entries.begin(), earlier.entries.begin(), earlier.entries.end());
  }
  const record_chunk later = take_if_small(stream, chunk.last + 1, spare_bytes());
  if (later.last != 0) {
    delete_rows(stream, chunk.last, chunk.last);
    chunk.last = later.last;
    chunk.entries.insert(chunk.entries.end(), later.entries.begin(), later.entries.end());
  }
  write(stream, chunk.previous, chunk.last, chunk.entries);
}

bool stream_chunks::delete_some(std::int64_t stream, std::size_t bytes) {
  constexpr std::size_t row_bytes = 256;  // so that empty chunks count, too
  std::int64_t last = 0;
  std::size_t found = 0;
  for (execution row = sizes_.bind(stream, std::int64_t{0}); found < bytes && row.step();) {
    found += static_cast<std::size_t>(row.number(0)) + row_bytes;
    last = row.number(1);
  }
  delete_rows(stream, 0, static_cast<std::uint64_t>(last));
  return found != 0;
}

void stream_chunks::scan(std::int64_t stream, std::uint64_t previous, std::uint64_t end,
                         const std::function<bool(streams::record_ptr)>& take) {
  while (previous < end) {
    const record_chunk chunk = chunk_at(stream, previous + 1);
    for (const record_chunk::entry& each : chunk.entries) {
      if (each.index > previous && (each.index > end || !take(decode(each)))) {
        return;
      }
    }
    previous = chunk.last;
  }
}

streams::record_ptr stream_chunks::record_at(std::int64_t stream, std::uint64_t index) {
  if (const record_chunk* const cached = cache_.find(stream, index)) {
    return decode(entry_at(stream, *cached, index));
  }
  record_chunk chunk = chunk_at(stream, index);
  streams::record_ptr record = decode(entry_at(stream, chunk, index));
  if (chunk.entries.size() > 1) {  // a large record would only displace chunks that are shared
    chunk.entries.shrink_to_fit();
    cache_.add(stream, std::move(chunk));
  }
  return record;
}

record_chunk stream_chunks::chunk_at(std::int64_t stream, std::uint64_t index) {
  execution row = find_.bind(stream, detail::stored_bound(index));
  if (row.step()) {
    const auto last = static_cast<std::uint64_t>(row.number(2));
    record_chunk chunk =
        record_chunk::decode(last, checked_content({stream_table::chunks, stream, last}, row));
    if (chunk.previous < index && index <= last) {
      return chunk;
    }
  }
  throw stream_damage(stream_table::chunks, stream, "lost a row");
}

record_chunk stream_chunks::take_if_small(std::int64_t stream, std::uint64_t index,
                                          std::size_t bytes) {
  if (bytes == 0) {
    return {};
  }
  if (execution row = sizes_.bind(stream, detail::stored_bound(index));
      !row.step() || static_cast<std::size_t>(row.number(0)) > bytes) {
    return {};
  }
  record_chunk chunk = chunk_at(stream, index);
  delete_rows(stream, chunk.last, chunk.last);
  return chunk;
}

void stream_chunks::delete_rows(std::int64_t stream, std::uint64_t from, std::uint64_t to) {
  cache_.remove(stream, from, to);
  delete_.bind(stream, detail::stored_bound(from), detail::stored_bound(to)).step();
}

void stream_chunks::write(std::int64_t stream, std::uint64_t previous, std::uint64_t last,
                          std::span<const record_chunk::entry> entries) {
  cache_.remove(stream, last, last);
  wire::byte_buffer content;
  content.append_varint(previous);
  for (const record_chunk::entry& each : entries) {
    content.append_varint(each.index - std::exchange(previous, each.index));
    streams::append_sized(content, each.bytes);
  }
  put_.bind(stream, detail::stored_bound(last),
            row_checksum({stream_table::chunks, stream, last}, content.view()), content.view())
      .step();
}

streams::record_ptr stream_chunks::decode(const record_chunk::entry& entry) {
  wire::byte_reader from(entry.bytes);
  return decoder_.read(from);
}

}  // namespace casty::sqlite
