/// @file
/// The keys of `once_for` that an entity has seen, and its replies to them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "persistence/detail/applied_requests.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

/// Whether an event is a record of a request or of keys. These leave the state as it is.
[[nodiscard]] bool is_about_requests(const stored_value& event);

/// The entity stores each key in the event `casty.keys`, in the commit of its command.
///
/// Invariant: a key is dropped only after `message_limits::keep_keys_for`. At a limit, new keys are
/// refused instead.
///
/// @thread  The thread of the actor.
class key_records {
 public:
  static constexpr std::size_t bytes_max = std::size_t{64} << 20U;

  /// Answers a repetition, and refuses a key that is reused or has no room. False for a new key.
  [[nodiscard]] bool settle(const request_scope& request, const void* message,
                            const message_limits& limits);
  /// Returns the record for the journal.
  [[nodiscard]] stored_value add(const request_scope& request, request_records::reply given,
                                 wall_ms now);
  [[nodiscard]] static bool is_record(const stored_value& stored);
  /// @throws  `casty::error` with corrupt or schema_mismatch.
  void restore(const stored_value& record);
  /// Records with all keys. Each one needs a write of its own.
  [[nodiscard]] std::vector<stored_value> stored() const;

  void drop_before(wall_ms time);
  /// Keeps only the hashes and the times. A repetition then fails with no_reply.
  void erase() noexcept;
  [[nodiscard]] bool contains(const request_key& key) const {
    return entries_.contains({key.high, key.low});
  }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  [[nodiscard]] bool is_half_full(const message_limits& limits) const noexcept {
    return 2 * size() >= limits.keys_max || 2 * bytes_ >= bytes_max;
  }

 private:
  using key_hash = std::pair<std::uint64_t, std::uint64_t>;
  struct entry {
    wall_ms time = 0;
    std::optional<stored_type> message;  // only its name; nothing after an erasure
    std::uint64_t schema = 0;
    std::uint64_t fields = 0;
    request_records::reply reply;

    [[nodiscard]] std::size_t bytes() const noexcept;
  };

  void insert(const key_hash& key, entry added);

  std::map<key_hash, entry> entries_;
  std::deque<std::pair<wall_ms, key_hash>> order_;  // of their commits
  std::size_t bytes_ = 0;
};

}  // namespace casty::detail
