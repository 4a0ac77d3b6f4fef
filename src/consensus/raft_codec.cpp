#include "consensus/raft_codec.hpp"

#include <cstddef>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace casty::consensus {

namespace {

constexpr std::uint8_t format_version = 1;

void write_duration(wire::byte_buffer& bytes, duration written) {
  bytes.append_number(written.count());
}
duration read_duration(wire::byte_reader& bytes) {
  return duration::nanoseconds(bytes.read_number<std::int64_t>());
}

void write_bytes(wire::byte_buffer& bytes, byte_view written) {
  bytes.append_varint(written.size());
  bytes.append(written.data(), written.size());
}
std::vector<std::byte> read_bytes(wire::byte_reader& bytes) {
  std::vector<std::byte> read(bytes.read_count());
  bytes.read(read.data(), read.size());
  return read;
}

void write_data(wire::byte_buffer& bytes, const shared_bytes& written) {
  write_bytes(bytes, written == nullptr ? byte_view() : byte_view(*written));
}
shared_bytes read_data(wire::byte_reader& bytes) {
  return std::make_shared<const std::vector<std::byte>>(read_bytes(bytes));
}

void write(wire::byte_buffer& bytes, const vote_request& content) {
  bytes.append_varint(content.last_index);
  bytes.append_varint(content.last_term);
  bytes.append_number(content.is_trial);
  bytes.append_number(content.is_handed_over);
}
void read(wire::byte_reader& bytes, vote_request& content) {
  content.last_index = bytes.read_varint();
  content.last_term = bytes.read_varint();
  content.is_trial = bytes.read_number<bool>();
  content.is_handed_over = bytes.read_number<bool>();
}

void write(wire::byte_buffer& bytes, const vote_reply& content) {
  bytes.append_number(content.is_trial);
  bytes.append_number(content.is_granted);
}
void read(wire::byte_reader& bytes, vote_reply& content) {
  content.is_trial = bytes.read_number<bool>();
  content.is_granted = bytes.read_number<bool>();
}

void write(wire::byte_buffer& bytes, const append_request& content) {
  bytes.append_varint(content.previous_index);
  bytes.append_varint(content.previous_term);
  bytes.append_varint(content.committed);
  write_duration(bytes, content.sent_at);
  bytes.append_varint(content.entries.size());
  for (const entry& each : content.entries) {
    write_entry(bytes, each);
  }
}
void read(wire::byte_reader& bytes, append_request& content) {
  content.previous_index = bytes.read_varint();
  content.previous_term = bytes.read_varint();
  content.committed = bytes.read_varint();
  content.sent_at = read_duration(bytes);
  for (std::size_t count = bytes.read_count(); count > 0; --count) {
    content.entries.push_back(read_entry(bytes));
  }
}

void write(wire::byte_buffer& bytes, const append_reply& content) {
  bytes.append_number(content.is_matching);
  bytes.append_varint(content.index);
  write_duration(bytes, content.sent_at);
}
void read(wire::byte_reader& bytes, append_reply& content) {
  content.is_matching = bytes.read_number<bool>();
  content.index = bytes.read_varint();
  content.sent_at = read_duration(bytes);
}

void write(wire::byte_buffer& bytes, const install_request& content) {
  bytes.append_varint(content.index);
  bytes.append_varint(content.term);
  write_log_ids(bytes, content.voters);
  bytes.append_varint(content.size);
  bytes.append_number(content.checksum);
  bytes.append_varint(content.offset);
  write_bytes(bytes, content.piece);
  write_duration(bytes, content.sent_at);
}
void read(wire::byte_reader& bytes, install_request& content) {
  content.index = bytes.read_varint();
  content.term = bytes.read_varint();
  content.voters = read_log_ids(bytes);
  content.size = bytes.read_varint();
  content.checksum = bytes.read_number<std::uint64_t>();
  content.offset = bytes.read_varint();
  content.piece = read_bytes(bytes);
  content.sent_at = read_duration(bytes);
}

void write(wire::byte_buffer& bytes, const install_reply& content) {
  bytes.append_varint(content.index);
  bytes.append_varint(content.offset);
  bytes.append_number(content.is_complete);
  write_duration(bytes, content.sent_at);
}
void read(wire::byte_reader& bytes, install_reply& content) {
  content.index = bytes.read_varint();
  content.offset = bytes.read_varint();
  content.is_complete = bytes.read_number<bool>();
  content.sent_at = read_duration(bytes);
}

void write(wire::byte_buffer& bytes, const campaign_now& content) {
  bytes.append_varint(content.last_index);
  bytes.append_varint(content.last_term);
}
void read(wire::byte_reader& bytes, campaign_now& content) {
  content.last_index = bytes.read_varint();
  content.last_term = bytes.read_varint();
}

void write(wire::byte_buffer& bytes, const forwarded_command& content) {
  bytes.append_varint(content.request);
  write_data(bytes, content.data);
}
void read(wire::byte_reader& bytes, forwarded_command& content) {
  content.request = bytes.read_varint();
  content.data = read_data(bytes);
}

void write(wire::byte_buffer& bytes, const refused_command& content) {
  bytes.append_varint(content.request);
}
void read(wire::byte_reader& bytes, refused_command& content) {
  content.request = bytes.read_varint();
}

using message_content = decltype(raft_message::content);

// Reads the alternative with number `wanted`.
template <std::size_t At = 0>
message_content read_content(wire::byte_reader& bytes, std::size_t wanted) {
  if constexpr (At == std::variant_size_v<message_content>) {
    bytes.throw_bad("an unknown kind of Raft message");
  } else if (wanted == At) {
    std::variant_alternative_t<At, message_content> content{};
    read(bytes, content);
    return content;
  } else {
    return read_content<At + 1>(bytes, wanted);
  }
}

void read_origin(wire::byte_reader& reader, received_message& received) {
  if (reader.read_number<std::uint8_t>() != format_version) {
    reader.throw_bad("a Raft message of another version of casty");
  }
  received.cluster_id = reader.read_number<std::uint64_t>();
  received.message.from = reader.read_number<log_id>();
}

}  // namespace

void write_entry(wire::byte_buffer& bytes, const entry& written) {
  bytes.append_varint(written.index);
  bytes.append_varint(written.term);
  bytes.append_number(static_cast<std::uint8_t>(written.kind));
  bytes.append_number(written.proposer);
  bytes.append_varint(written.request);
  if (written.kind == entry_kind::command) {
    write_data(bytes, written.data);
  } else if (written.kind == entry_kind::voters) {
    write_log_ids(bytes, written.voters);
  }
}

entry read_entry(wire::byte_reader& bytes) {
  entry read;
  read.index = bytes.read_varint();
  read.term = bytes.read_varint();
  const auto kind = bytes.read_number<std::uint8_t>();
  if (kind > static_cast<std::uint8_t>(entry_kind::term_start)) {
    bytes.throw_bad("an unknown kind of log entry");
  }
  read.kind = static_cast<entry_kind>(kind);
  read.proposer = bytes.read_number<log_id>();
  read.request = bytes.read_varint();
  if (read.kind == entry_kind::command) {
    read.data = read_data(bytes);
  } else if (read.kind == entry_kind::voters) {
    read.voters = read_log_ids(bytes);
  }
  return read;
}

void write_log_ids(wire::byte_buffer& bytes, const log_ids& written) {
  bytes.append_varint(written.size());
  for (const log_id id : written) {
    bytes.append_number(id);
  }
}

log_ids read_log_ids(wire::byte_reader& bytes) {
  log_ids read;
  for (std::size_t count = bytes.read_count(); count > 0; --count) {
    read.push_back(bytes.read_number<log_id>());
  }
  return read;
}

void write_snapshot(wire::byte_buffer& bytes, const snapshot& written) {
  bytes.append_varint(written.index);
  bytes.append_varint(written.term);
  write_log_ids(bytes, written.voters);
  bytes.append_number(written.state != nullptr);
  if (written.state != nullptr) {
    bytes.append(written.state->data(), written.state->size());
  }
}

snapshot read_snapshot(byte_view content) {
  wire::byte_reader bytes(content);
  snapshot saved;
  saved.index = bytes.read_varint();
  saved.term = bytes.read_varint();
  saved.voters = read_log_ids(bytes);
  if (bytes.read_number<bool>()) {
    const byte_view state = content.subspan(bytes.position());
    saved.state = std::make_shared<const std::vector<std::byte>>(state.begin(), state.end());
  }
  return saved;
}

void write_message(wire::byte_buffer& bytes, std::uint64_t cluster_id,
                   const raft_message& written) {
  bytes.append_number(format_version);
  bytes.append_number(cluster_id);
  bytes.append_number(written.from);
  bytes.append_number(written.to);
  bytes.append_varint(written.term);
  bytes.append_number(static_cast<std::uint8_t>(written.content.index()));
  std::visit([&](const auto& content) { write(bytes, content); }, written.content);
}

log_id sender_of(byte_view message) {
  wire::byte_reader reader(message);
  received_message received;
  read_origin(reader, received);
  return received.message.from;
}

received_message read_message(byte_view bytes) {
  wire::byte_reader reader(bytes);
  received_message received;
  read_origin(reader, received);
  received.message.to = reader.read_number<log_id>();
  received.message.term = reader.read_varint();
  const auto kind = reader.read_number<std::uint8_t>();
  received.message.content = read_content(reader, kind);
  if (reader.left() != 0) {
    reader.throw_bad("bytes after the end of a Raft message");
  }
  return received;
}

}  // namespace casty::consensus
