/// @file
/// The bytes of Raft messages and stored entries.
#pragma once

#include <cstdint>

#include "casty/wire/bytes.hpp"
#include "consensus/raft_types.hpp"

namespace casty::consensus {

void write_entry(wire::byte_buffer& bytes, const entry& written);
/// @throws  `casty::error` with corrupt, as all functions that read.
[[nodiscard]] entry read_entry(wire::byte_reader& bytes);

void write_log_ids(wire::byte_buffer& bytes, const log_ids& written);
[[nodiscard]] log_ids read_log_ids(wire::byte_reader& bytes);

/// As a file stores it: the state takes the rest of the bytes.
void write_snapshot(wire::byte_buffer& bytes, const snapshot& written);
[[nodiscard]] snapshot read_snapshot(byte_view content);

void write_message(wire::byte_buffer& bytes, std::uint64_t cluster_id, const raft_message& written);

struct received_message {
  std::uint64_t cluster_id = 0;
  raft_message message = {};
};
/// Reads one message, which must fill all bytes.
[[nodiscard]] received_message read_message(byte_view bytes);
/// The `from` of a message, without the rest.
[[nodiscard]] log_id sender_of(byte_view message);

}  // namespace casty::consensus
