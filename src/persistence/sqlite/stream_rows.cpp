#include "persistence/sqlite/stream_rows.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "persistence/checksum.hpp"
#include "persistence/numbers.hpp"

namespace casty::sqlite {

namespace {

using streams::read_small_number;
using streams::read_up_to;

std::string take_text(wire::byte_reader& from) {
  std::string text;
  streams::read_sized(from, text);
  return text;
}

void put_id(wire::byte_buffer& to, std::int64_t id) {
  to.append_varint(static_cast<std::uint64_t>(id));
}
std::int64_t take_id(wire::byte_reader& from) {
  return static_cast<std::int64_t>(read_up_to(from, detail::number_max));
}

void put_position(wire::byte_buffer& to, const streams::stream_position& position) {
  to.append_varint(position.epoch);
  to.append_varint(position.index);
}
streams::stream_position take_position(wire::byte_reader& from) {
  return {from.read_varint(), from.read_varint()};
}

void put_place(wire::byte_buffer& to, const record_place& place) {
  to.append_varint(place.sequence);
  to.append_varint(place.index);
}
record_place take_place(wire::byte_reader& from) {
  return {from.read_varint(), from.read_varint()};
}

void put_store_id(wire::byte_buffer& to, streams::store_id id) { to.append_varint(id); }
streams::store_id take_store_id(wire::byte_reader& from) { return from.read_varint(); }

template <class Element, class Put>
void put_list(wire::byte_buffer& to, const std::vector<Element>& elements, Put put) {
  to.append_varint(elements.size());
  for (const Element& each : elements) {
    put(to, each);
  }
}
template <class Element>
std::vector<Element> take_list(wire::byte_reader& from, Element (*take)(wire::byte_reader&)) {
  std::vector<Element> elements(from.read_count());
  for (Element& each : elements) {
    each = take(from);
  }
  return elements;
}

// Each place is stored as the difference to the preceding one.
event_run take_run(wire::byte_reader& from) {
  event_run run{from.read_varint(), take_list(from, take_place)};
  record_place preceding{run.previous, 0};
  for (record_place& each : run.places) {
    each = preceding = {preceding.sequence + each.sequence, preceding.index + each.index};
  }
  return run;
}

void put_copy(wire::byte_buffer& to, const copy_row& copy) {
  put_id(to, copy.store);
  to.append_varint(copy.shard);
  put_list(to, copy.state.epochs, put_position);
  to.append_varint(copy.state.end);
  put_position(to, copy.state.confirmed);
  to.append_varint(copy.indexed);
  put_id(to, copy.next_inbox_row);
}
copy_row take_copy(wire::byte_reader& from) {
  return copy_row{take_id(from),
                  read_small_number(from),
                  {take_list(from, take_position), from.read_varint(), take_position(from)},
                  from.read_varint(),
                  take_id(from)};
}

void put_catalog_row(wire::byte_buffer& to, const catalog_row& row) {
  to.append_varint(row.index());
  if (const auto* type = std::get_if<stored_type>(&row)) {
    streams::append_sized(to, type->label().name);
    to.append_varint(type->label().version);
    streams::append_sized(to, type->label().description);
  } else if (const auto* store = std::get_if<store_row>(&row)) {
    streams::append_sized(to, store->type);
    to.append_varint(store->id);
    to.append_varint(store->num_shards);
    to.append_varint(store->list.version);
    put_list(to, store->list.stores, put_store_id);
    put_list(to, store->list.added, put_store_id);
  } else if (const auto* copy = std::get_if<copy_row>(&row)) {
    put_copy(to, *copy);
  } else if (const auto* history = std::get_if<history_row>(&row)) {
    to.append_varint(history->number);
    put_copy(to, history->copy);
  } else if (const auto* details = std::get_if<details_row>(&row)) {
    put_id(to, details->store);
    streams::append_sized(to, details->details);
  }
}

catalog_row take_catalog_row(wire::byte_reader& from) {
  switch (read_up_to(from, std::variant_size_v<catalog_row> - 1)) {
    case 0: {
      const std::string name = take_text(from);
      const std::uint32_t version = read_small_number(from);
      const std::string description = take_text(from);
      return stored_type({name, version, description});
    }
    case 1:
      return store_row{
          take_text(from),
          from.read_varint(),
          read_small_number(from),
          {from.read_varint(), take_list(from, take_store_id), take_list(from, take_store_id)}};
    case 2:
      return take_copy(from);
    case 4:
      return history_row{from.read_varint(), take_copy(from)};
    case 5:
      return details_row{take_id(from), take_text(from)};
    default:
      return erased_row{};
  }
}

template <class Row>
Row take_whole(byte_view content, Row (*take)(wire::byte_reader&)) {
  wire::byte_reader from(content);  // NOLINT(misc-const-correctness): `take` changes it
  Row row = take(from);
  if (from.left() != 0) {
    from.throw_bad("a row of a stream is too long");
  }
  return row;
}

std::string damage_text(stream_table table, std::string_view problem) {
  constexpr std::array names = {"", "catalog", "inbox", "chunks", "entities", "runs"};
  return std::string("the table stream_") + names.at(static_cast<std::size_t>(table)) + " has " +
         std::string(problem);
}

}  // namespace

std::int64_t row_checksum(const row_key& key, byte_view content) noexcept {
  std::array<std::byte, 16> numbers = {};
  for (unsigned at = 0; at < 8; ++at) {
    numbers[at] = static_cast<std::byte>(static_cast<std::uint64_t>(key.id) >> (8 * at));
    numbers[8 + at] = static_cast<std::byte>(key.last >> (8 * at));
  }
  const std::uint64_t seed = detail::checksum(numbers, static_cast<std::uint64_t>(key.table));
  return static_cast<std::int64_t>(
      detail::checksum(content, detail::checksum(bytes_of_name(key.name), seed)));
}

byte_view checked_content(const row_key& key, const execution& row) {
  const byte_view content = row.bytes(0);
  if (row.number(1) == row_checksum(key, content)) {
    return content;
  }
  if (key.table >= stream_table::chunks) {
    throw stream_damage(key.table, key.id, "a row with a wrong checksum");
  }
  throw_damaged(key.table, "a row with a wrong checksum");
}

void throw_damaged(stream_table table, std::string_view problem) {
  throw error(errc::corrupt, damage_text(table, problem));
}

stream_damage::stream_damage(stream_table table, std::int64_t stream, std::string_view problem)
    : error(errc::corrupt, damage_text(table, problem)), stream_(stream) {}

void encode(wire::byte_buffer& to, const head_row& head) {
  to.append_varint(head.format);
  put_id(to, head.next_id);
  put_id(to, head.first_inbox_row);
  put_id(to, head.next_inbox_row);
  to.append_number(head.digest);
}

head_row decode_head(byte_view content) {
  if (const std::uint64_t format = wire::byte_reader(content).read_varint();
      format != stream_format) {
    return {format};
  }
  return take_whole<head_row>(content, [](wire::byte_reader& from) {
    return head_row{from.read_varint(), take_id(from), take_id(from), take_id(from),
                    from.read_number<std::uint64_t>()};
  });
}

void encode(wire::byte_buffer& to, const catalog_row& row) {
  if (!std::holds_alternative<history_row>(row) && !std::holds_alternative<details_row>(row)) {
    put_catalog_row(to, row);
    return;
  }
  wire::byte_buffer name;
  name.append_varint(0);
  put_catalog_row(name, row);
  put_catalog_row(to, store_row{std::string(name_of_bytes(name.view()))});
}

catalog_row decode_catalog_row(byte_view content) {
  catalog_row row = take_whole(content, take_catalog_row);
  if (const auto* store = std::get_if<store_row>(&row);
      store != nullptr && store->num_shards == 0 && store->type.starts_with('\0')) {
    return take_whole(bytes_of_name(store->type).subspan(1), take_catalog_row);
  }
  return row;
}

void encode_inbox_entry(wire::byte_buffer& to, streams::record_encoder& encoder,
                        std::int64_t stream, std::uint64_t previous,
                        const streams::copy_state& state,
                        std::span<const streams::record_ptr> records) {
  put_id(to, stream);
  to.append_varint(previous);
  to.append_varint(state.end - previous);
  put_position(to, state.confirmed);
  to.append_varint(records.size());
  for (const streams::record_ptr& record : records) {
    encoder.append(to, *record);
  }
}

std::vector<inbox_entry> decode_inbox_row(byte_view content, streams::record_decoder& decoder) {
  std::vector<inbox_entry> entries;
  for (wire::byte_reader from(content); from.left() != 0;) {
    streams::stream_change& change = entries.emplace_back(inbox_entry{take_id(from)}).change;
    change.previous = read_up_to(from, detail::number_max);
    change.end = change.previous + read_up_to(from, detail::number_max - change.previous);
    change.confirmed = take_position(from);
    std::uint64_t preceding = change.previous;
    for (std::size_t left = from.read_count(); left != 0; --left) {
      const std::uint64_t index = change.records.emplace_back(decoder.read(from))->index;
      if (index <= std::exchange(preceding, index) || index > change.end) {
        from.throw_bad("records that are not in order");
      }
    }
  }
  return entries;
}

record_chunk record_chunk::decode(std::uint64_t last, byte_view content) {
  record_chunk chunk{.last = last, .content = {content.begin(), content.end()}};
  wire::byte_reader head(content);
  std::uint64_t index = chunk.previous = head.read_varint();
  if (index >= last) {
    head.throw_bad("a chunk that ends before it begins");
  }
  constexpr std::uint64_t usual_entries_max = 128;
  chunk.entries.reserve(std::min(last - index, usual_entries_max));
  for (byte_view rest = byte_view(chunk.content).subspan(head.position()); !rest.empty();) {
    wire::byte_reader from(rest);
    const std::uint64_t distance = from.read_varint();
    const std::size_t size = from.read_count();
    if (distance == 0 || distance > last - index) {
      from.throw_bad("a record outside of its chunk");
    }
    index += distance;
    chunk.entries.push_back({index, rest.subspan(from.position(), size)});
    rest = rest.subspan(from.position() + size);
  }
  return chunk;
}

record_head record_head::of(const streams::stream_record& record) noexcept {
  const std::size_t events = record.kind == streams::record_kind::events ? record.values.size() : 0;
  return {record.kind, record.keep, record.index, record.number + events, record.entity};
}

record_head record_head::decode(byte_view record) {
  wire::byte_reader from(record);
  record_head head;
  head.kind = static_cast<streams::record_kind>(
      read_up_to(from, static_cast<std::uint64_t>(streams::record_kind::deletion)));
  head.index = from.read_varint();
  head.number = from.read_varint();
  head.keep = streams::kind_fields::decode(head.kind, read_small_number(from)).keep;
  const std::size_t size = from.read_count();
  head.entity = name_of_bytes(record.subspan(from.position(), size));
  from.skip(size);
  if (head.kind == streams::record_kind::events) {
    head.number += from.read_count();
  }
  return head;
}

void encode(wire::byte_buffer& to, const event_run& run) {
  to.append_varint(run.previous);
  to.append_varint(run.places.size());
  record_place preceding{run.previous, 0};
  for (const record_place& each : run.places) {
    put_place(to, {each.sequence - preceding.sequence, each.index - preceding.index});
    preceding = each;
  }
}

event_run decode_run(byte_view content) { return take_whole(content, take_run); }

void encode(wire::byte_buffer& to, const entity_row& entity) {
  streams::append_sized(to, entity.next);
  to.append_varint(entity.last);
  put_place(to, entity.deletion);
  put_list(to, entity.snapshots, put_place);
  encode(to, entity.newest);
}

entity_row decode_entity(byte_view content) {
  return take_whole<entity_row>(content, [](wire::byte_reader& from) {
    return entity_row{take_text(from), from.read_varint(), take_place(from),
                      take_list(from, take_place), take_run(from)};
  });
}

}  // namespace casty::sqlite
