/// @file
/// The keys of `once_for` that an entity has seen, and its replies to them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "persistence/detail/applied_requests.hpp"
#include "persistence/detail/key_table.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

struct entity_meter;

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

  /// The keys of an entity of a shard count in the meter of its type. The token of the shard must
  /// outlive this object.
  explicit key_records(cell* actor) noexcept;
  key_records(const key_records&) = delete;
  key_records& operator=(const key_records&) = delete;
  ~key_records();

  /// Answers a repetition, and refuses a key that is reused or has no room. False for a new key.
  [[nodiscard]] bool settle(const request_scope& request, const void* message, key_budget budget,
                            const message_limits& limits, wall_ms now);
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
  [[nodiscard]] std::size_t size() const noexcept { return table_.size(); }
  [[nodiscard]] bool is_half_full(key_budget budget, const message_limits& limits) const noexcept;

 private:
  void note_compared_fields(const request_scope& request, const void* message);
  void update_meter() noexcept;

  key_table table_;
  std::uint64_t compared_fields_ = 0;  // of the request that `settle` has admitted last, for `add`
  system_services* system_;
  entity_meter* meter_ = nullptr;
  // The share of this object in the meter.
  std::int32_t metered_keys_ = 0;
  std::int32_t metered_bytes_ = 0;
};

}  // namespace casty::detail
