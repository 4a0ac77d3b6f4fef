#include "consensus/log_reader.hpp"

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <string>

#include "persistence/checksum.hpp"

namespace casty::consensus {

namespace {

constexpr std::uint64_t store_format = 1;

shared_bytes stored_bytes(std::initializer_list<std::uint64_t> numbers, byte_view rest) {
  wire::byte_buffer bytes;
  bytes.append_number(store_format);
  for (const std::uint64_t each : numbers) {
    bytes.append_number(each);
  }
  bytes.append(rest.data(), rest.size());
  return std::make_shared<const std::vector<std::byte>>(bytes.view().begin(), bytes.view().end());
}

wire::byte_reader after_format(byte_view bytes) {
  wire::byte_reader reader(bytes);
  if (const auto found = reader.read_number<std::uint64_t>(); found != store_format) {
    throw error(errc::corrupt, "the store has the format " + std::to_string(found) +
                                   ", and this release of casty reads only 1; update the node");
  }
  return reader;
}

store_entry decode_store_entry(byte_view bytes) {
  wire::byte_reader reader = after_format(bytes);
  const auto type = reader.read_number<std::uint64_t>();
  if (type == 0 || type > static_cast<std::uint64_t>(store_entry::kind::complaint)) {
    throw error(errc::corrupt, "the store has an entry of an unknown kind; update the node");
  }
  return {.type = static_cast<store_entry::kind>(type),
          .author = reader.read_number<log_id>(),
          .serial = reader.read_number<std::uint64_t>(),
          .previous = reader.read_number<std::uint64_t>(),
          .data = bytes.subspan(reader.position())};
}

log_position read_position(wire::byte_reader& reader) {
  return {.index = reader.read_number<std::uint64_t>(),
          .hash = reader.read_number<std::uint64_t>(),
          .term = reader.read_number<std::uint64_t>(),
          .leader = reader.read_number<log_id>()};
}

}  // namespace

shared_bytes encode_entry(const store_entry& entry) {
  return stored_bytes(
      {static_cast<std::uint64_t>(entry.type), entry.author, entry.serial, entry.previous},
      entry.data);
}

shared_bytes encode_snapshot(const log_position& position, byte_view state) {
  return stored_bytes({position.index, position.hash, position.term, position.leader}, state);
}

std::uint64_t hash_of_entry(byte_view entry) noexcept {
  return std::max<std::uint64_t>(detail::checksum(entry), 1);
}

replace_log first_content(std::uint64_t expected_hash, std::uint64_t cluster_id,
                          std::uint64_t index, byte_view state) {
  return {.expected_hash = expected_hash,
          .head = {.cluster_id = cluster_id, .last = index, .hash = cluster_id, .beat = cluster_id},
          .snapshot = encode_snapshot({.index = index, .hash = cluster_id}, state)};
}

bool log_reader::is_contradicted_by(const store_reply& page) const {
  if (page.head.last < position_.index) {
    return true;
  }
  if (page.snapshot != nullptr) {
    wire::byte_reader reader = after_format(*page.snapshot);
    return read_position(reader).index <= position_.index;
  }
  const std::uint64_t stored_hash =
      page.entries.empty() ? page.head.hash : decode_store_entry(*page.entries.front()).previous;
  return stored_hash != position_.hash;
}

void log_reader::restore(byte_view snapshot) {
  wire::byte_reader reader = after_format(snapshot);
  position_ = read_position(reader);
  events_.restore(position_.index, snapshot.subspan(reader.position()));
}

store_entry log_reader::apply(byte_view bytes) {
  const store_entry entry = decode_store_entry(bytes);
  if (entry.previous != position_.hash) {
    throw error(errc::corrupt,
                "the store has a gap or damage after entry " + std::to_string(position_.index));
  }
  ++position_.index;
  position_.hash = hash_of_entry(bytes);
  switch (entry.type) {
    case store_entry::kind::command:
      events_.committed(position_.index, entry.data);
      break;
    case store_entry::kind::term_start:
      position_.leader = entry.author;
      events_.candidate_won(position_.index, ++position_.term, entry.author, entry.data);
      break;
    case store_entry::kind::resignation:
      position_.leader = 0;
      break;
    case store_entry::kind::complaint:
      break;
  }
  return entry;
}

}  // namespace casty::consensus
