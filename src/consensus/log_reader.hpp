/// @file
/// The entries and snapshots of an agreed log in a store: their format, and their meaning.
///
/// Numbers have 8 bytes, in little-endian order. Both begin with the number of the format, 1.
///
///   entry     format, kind, author, serial, previous hash, data
///   snapshot  format, index, hash, term, leader, state
///
/// The hash of the log is the checksum of its newest entry, which contains the hash before it.
#pragma once

#include <cstdint>

#include "consensus/agreed_log.hpp"
#include "consensus/log_store.hpp"

namespace casty::consensus {

struct store_entry {
  enum class kind : std::uint8_t {
    command = 1,
    term_start,   // the author leads; the data describe it, if it is not a member
    resignation,  // of the leader, which no longer acts
    complaint,    // the author gets no reply from the leader
  };

  kind type = kind::command;
  log_id author = 0;
  std::uint64_t serial = 0;  // the author's number of this entry
  std::uint64_t previous = 0;
  byte_view data = {};
};

/// The log after an entry.
struct log_position {
  std::uint64_t index = 0;
  std::uint64_t hash = 0;
  std::uint64_t term = 0;
  log_id leader = 0;  // 0: it has resigned
};

[[nodiscard]] shared_bytes encode_entry(const store_entry& entry);
[[nodiscard]] shared_bytes encode_snapshot(const log_position& position, byte_view state);
/// Never 0.
[[nodiscard]] std::uint64_t hash_of_entry(byte_view entry) noexcept;
/// The request that begins the log of a cluster.
[[nodiscard]] replace_log first_content(std::uint64_t expected_hash, std::uint64_t cluster_id,
                                        std::uint64_t index, byte_view state);

/// Turns the content of a store into the events of the agreed log.
class log_reader {
 public:
  explicit log_reader(agreed_log_events& events) noexcept : events_(events) {}

  [[nodiscard]] const log_position& position() const noexcept { return position_; }
  /// Whether the store has lost entries that this reader has applied.
  ///
  /// @param page  The reply to a read after `position`.
  /// @throws      `casty::error` with corrupt, like the next two functions.
  [[nodiscard]] bool is_contradicted_by(const store_reply& page) const;
  void restore(byte_view snapshot);
  /// @returns  The entry, whose data are a part of `bytes`.
  store_entry apply(byte_view bytes);

 private:
  agreed_log_events& events_;
  log_position position_;
};

}  // namespace casty::consensus
