#include "sharding/storage/part_messages.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "persistence/checksum.hpp"

namespace casty::sharding {

namespace {

std::uint64_t text_checksum(std::string_view text, std::uint64_t seed) noexcept {
  return detail::checksum(std::as_bytes(std::span(text)), seed);
}

}  // namespace

// The name of a type may be almost as long as that of an actor.
std::string part_server_name(const std::string& type) {
  constexpr std::size_t size_max = 100;
  return "_storage:" + (type.size() <= size_max ? type : std::to_string(text_checksum(type, 0)));
}

void record_packer::add(streams::stream_record& record) {
  record.index = record.index != 0 ? record.index : record.values.size() + 1;
  const auto end = record.values.end();
  const auto end_of_time = [end](auto first) {
    return std::find_if(first, end,
                        [first](const stored_value& each) { return each.time != first->time; });
  };
  if (end_of_time(record.values.begin()) == end) {
    encoder_.append(bytes_, record);
    return;
  }
  streams::stream_record piece{.number = record.number, .entity = record.entity};
  for (auto first = record.values.begin(); first != end;) {
    const auto next = end_of_time(first);
    piece.values.assign(first, next);
    piece.index = record.index - static_cast<std::uint64_t>(end - next);
    encoder_.append(bytes_, piece);
    piece.number += piece.values.size();
    first = next;
  }
}

void record_packer::add(streams::record_kind kind, std::string entity, std::uint64_t number,
                        std::optional<stored_value> value) {
  streams::stream_record record{.kind = kind, .number = number, .entity = std::move(entity)};
  if (value) {
    record.values.push_back(std::move(*value));
  }
  add(record);
}

std::string record_packer::text() const {
  const byte_view bytes = bytes_.view();
  return std::string(std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

void for_each_record(const std::string& records,
                     const std::function<void(const streams::stream_record&)>& visit) {
  streams::record_decoder decoder;
  for (wire::byte_reader from(std::as_bytes(std::span(records))); from.left() != 0;) {
    visit(*decoder.read(from));
  }
}

// Only the pieces of one record have adjacent indexes, because each other record begins at 2.
std::deque<streams::stream_record> records_to_write(const std::string& records, bool joins_times) {
  std::deque<streams::stream_record> found;
  for_each_record(records, [&](const streams::stream_record& next) {
    streams::stream_record* const last = found.empty() ? nullptr : &found.back();
    if (joins_times && last != nullptr && last->kind == streams::record_kind::events &&
        next.kind == last->kind && next.entity == last->entity &&
        next.index == last->index + next.values.size() &&
        next.number == last->number + last->values.size()) {
      last->values.insert(last->values.end(), next.values.begin(), next.values.end());
      last->index = next.index;
    } else {
      found.push_back(next);
    }
  });
  return found;
}

stored_value only_value(const std::string& records) {
  wire::byte_reader from(std::as_bytes(std::span(records)));
  const streams::record_ptr record = streams::record_decoder().read(from);
  if (record->values.empty()) {
    throw error(errc::corrupt, "the reply of a host lacks its value");
  }
  return record->values.front();
}

void content_digest::add(std::string_view entity, std::uint64_t sequence, const stored_type& type,
                         byte_view bytes) {
  const wire::type_label& label = type.label();
  const std::uint64_t of_type =
      text_checksum(label.description, text_checksum(label.name, label.version));
  add(entity, detail::checksum(bytes, text_checksum("sequence", of_type + sequence)));
}

void content_digest::add(std::string_view text, std::uint64_t number) {
  ++count;
  sum += text_checksum(text, text_checksum("number", number));
}

}  // namespace casty::sharding
