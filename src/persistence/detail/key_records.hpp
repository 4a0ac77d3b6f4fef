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

/// The limits apply to each budget separately, so that reads cannot use up the keys of writes. A
/// read is a request to a hosted handler without the context.
enum class key_budget : std::uint8_t { writes, reads };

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
  [[nodiscard]] bool settle(const request_scope& request, const void* message, key_budget budget,
                            const message_limits& limits);
  /// Returns the record for the journal.
  [[nodiscard]] stored_value add(const request_scope& request, request_records::reply given,
                                 key_budget budget, wall_ms now);
  [[nodiscard]] static bool is_record(const stored_value& stored);
  /// @throws  `casty::error` with corrupt or schema_mismatch.
  void restore(const stored_value& record);
  /// Records with all keys. Each one needs a write of its own.
  [[nodiscard]] std::vector<stored_value> stored() const;

  void drop_before(wall_ms time);
  /// Keeps only the hashes and the times. A repetition then fails with no_reply.
  void erase() noexcept;
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  [[nodiscard]] bool is_half_full(key_budget budget, const message_limits& limits) const noexcept {
    const usage& used = budget == key_budget::reads ? reads_ : writes_;
    return 2 * used.keys >= limits.keys_max || 2 * used.bytes >= bytes_max;
  }

 private:
  using key_hash = std::pair<std::uint64_t, std::uint64_t>;
  struct entry {
    wall_ms time = 0;
    std::optional<stored_type> message;  // only its name; nothing after an erasure
    std::uint64_t schema = 0;
    std::uint64_t fields = 0;
    request_records::reply reply;
    key_budget budget = key_budget::writes;

    [[nodiscard]] std::size_t bytes() const noexcept;
  };
  struct usage {
    std::size_t keys = 0;
    std::size_t bytes = 0;
  };

  [[nodiscard]] usage& usage_of(key_budget budget) noexcept {
    return budget == key_budget::reads ? reads_ : writes_;
  }
  void charge(const entry& added) noexcept;
  void refund(const entry& removed) noexcept;
  void insert(const key_hash& key, entry added);

  std::map<key_hash, entry> entries_;
  std::deque<std::pair<wall_ms, key_hash>> order_;  // of their commits
  usage writes_;
  usage reads_;
};

}  // namespace casty::detail
