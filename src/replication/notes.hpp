/// @file
/// Notes: the messages between the replicators of a type, each about one shard. All notes that a
/// replicator has for a peer travel in one actor message.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/wire/bytes.hpp"
#include "persistence/streams/record_codec.hpp"
#include "replication/history.hpp"

namespace casty::replication {

// From the owner of a shard to a copy.

/// Fences the copy, which replies with a `state_report`.
struct state_request {};
/// Begins a round: the copy removes the records that the primary lacks, and replies with
/// `appended`.
struct begin_round {
  copy_state primary = {};
};
/// The fields are those of a `stream_change`.
struct append_records {
  std::uint64_t previous = 0;
  std::uint64_t end = 0;
  stream_position confirmed = {};
  streams::record_list records = {};
};
struct erase_copy {
  copy_state primary = {};
};

// From a copy to the owner.

struct state_report {
  copy_state copy = {};
  streams::store_list list = {};  // as earlier clusters have left it
};
/// The copy is durable up to `end`.
struct appended {
  std::uint64_t end = 0;
};
/// The copy has missed a note, and needs a new round.
struct out_of_step {};
/// No node sends it. It keeps the numbers of the later alternatives in `note_body`.
struct diverged {};
/// The copy is not in the in-sync set. The primary may reply with `erase_copy`.
struct copy_offer {};

// Between a projection's node and the owner.

struct events_request {
  std::uint64_t previous = 0;
  std::uint64_t count_max = 0;
};
struct events_reply {
  event_stream_page page = {};
};

// For the switch to another history, and for copies that catch up.

/// A `state_request` for a shard that switches to another history. A store that has set this
/// history aside makes it its copy first.
struct history_request {
  std::uint64_t history = 0;
  std::uint64_t set_version = 0;  // of the last in-sync set of the history that ends
  copy_state ending = {};
};
/// A part of an encoded note. See `page_lane`.
struct page_piece {
  std::uint64_t end = 0;     // in the lane
  std::uint64_t offset = 0;  // in the page
  std::uint64_t page_size = 0;
  std::string bytes = {};
};
struct piece_taken {
  std::uint64_t end = 0;
};

/// The position of an alternative is its number between nodes.
using note_body = std::variant<state_request, begin_round, append_records, erase_copy, state_report,
                               appended, out_of_step, diverged, copy_offer, events_request,
                               events_reply, history_request, page_piece, piece_taken>;

struct note {
  std::uint32_t shard = 0;
  std::uint64_t epoch = 0;  // of the owner
  /// Numbers the attempts of a primary to bring a copy into step. Notes of earlier rounds are
  /// ignored. For events, it is the number of the request.
  std::uint64_t round = 0;
  note_body body = {};
};

/// Collects the notes of one message.
class note_writer {
 public:
  void append(const note& added);
  [[nodiscard]] std::size_t size() const noexcept { return bytes_.size(); }
  /// Returns the bytes, and begins the next message.
  [[nodiscard]] std::string take();

 private:
  wire::byte_buffer bytes_;
  streams::record_encoder records_;
};

/// Reads one message after the other, and reuses its memory.
class note_reader {
 public:
  /// @returns  The notes, which stay valid until the next call.
  /// @throws   `casty::error` with corrupt.
  [[nodiscard]] std::vector<note>& read(std::string_view bytes);

 private:
  std::vector<note> notes_;
  streams::record_decoder records_;
};

/// @throws  `casty::error` with corrupt.
[[nodiscard]] std::vector<note> read_notes(std::string_view bytes);

}  // namespace casty::replication
