/// @file
/// Keeps large replies out of an entity's history, where they would stay for ever.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "casty/core/task.hpp"
#include "persistence/detail/applied_requests.hpp"
#include "persistence/log/entity_log.hpp"

namespace casty::detail {

/// A *slot* is a note of the log, with the large replies of one write. The records of their
/// requests have only a `reply_location`. When no sender can repeat these requests, a later write
/// takes the slot, or the slot is cleared.
///
/// A slot is encrypted with a key that only those records have. So whatever deletes the records
/// also erases the replies, even if it does not know of slots, or a late write fills one again.
///
/// Invariants:
///  - A slot is durable before a record refers to it.
///  - Each note of a slot has a higher number than the stored one, which would otherwise stay. So a
///    slot is loaded before its first use: it may be left from an entity that was dropped.
///
/// @thread  The thread of the actor.
class reply_slots {
 public:
  /// A smaller record stays in the history, because a slot takes a commit of its own.
  static constexpr std::size_t large_bytes = 4096;

  [[nodiscard]] static bool has_large_reply(const stored_value& record) {
    return record.bytes.size() >= large_bytes && request_records::is_record(record);
  }

  /// Moves the large replies of the next append to a free slot. If the journal does not store the
  /// slot, the records keep their replies.
  [[nodiscard]] task<void> fill(std::vector<stored_value>& records, request_records& requests,
                                const entity_log& log);
  /// Gives the requests their replies, at the end of a replay. The repetition of a request whose
  /// slot is damaged fails with no_reply.
  [[nodiscard]] task<void> load(request_records& requests, const entity_log& log);
  /// Call it after each append, because a recovery no longer finds the slot of a request that has
  /// ended. It does not wait for the journal.
  void clear_unused(const request_records& requests, const entity_log& log);

 private:
  struct slot_state {
    std::uint64_t number = 0;  // of its newest note
    bool is_filled = false;
  };

  /// Notes the state of the slot, unless the journal fails.
  [[nodiscard]] task<result<snapshot_result>> read(std::uint32_t slot, const entity_log& log);
  void save(std::uint32_t slot, std::vector<std::byte> bytes, const entity_log& log,
            reply_to<journal_status> done);

  std::map<std::uint32_t, slot_state> known_;
};

}  // namespace casty::detail
