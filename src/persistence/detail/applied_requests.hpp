/// @file
/// The requests that an event-sourced entity has applied, and its replies. It stores them with its
/// events, so a repeated request is not applied again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "casty/persistence/detail/request_records.hpp"

namespace casty::detail {

struct fencing_token;

/// Records are never dropped by age, because a request can be delayed for any time. They are
/// dropped when the sender has got its reply, or when it is not a member of the cluster any more.
class request_records {
 public:
  using reply = std::optional<stored_value>;  // nothing: the handler gave none

  /// Answers a request that was applied before, and fails one whose sender does not wait any more.
  /// False for a new request.
  ///
  /// The requests of a failed write come again. So after a recovery, later ones must wait for them.
  [[nodiscard]] bool settle(const request_scope& request, const void* message,
                            const fencing_token& token, const epoch_floors& floors);
  /// Returns the record for the journal.
  [[nodiscard]] stored_value add(const request_id& applied, reply given);
  [[nodiscard]] static bool is_record(const stored_value& stored);
  /// Reads a record from the journal. False for an event of the entity.
  [[nodiscard]] bool restore(const stored_value& stored);
  /// The records of all requests that may be repeated.
  [[nodiscard]] std::vector<stored_value> stored(const fencing_token& token);
  /// A repetition of an applied request then fails with no_reply.
  void drop_replies() noexcept;
  void clear() noexcept;

 private:
  struct sender {
    std::uint64_t open_from = 0;
    std::map<std::uint64_t, reply> replies = {};
    bool is_in_order = false;  // its oldest open request has come since the last recovery
  };

  void drop_removed(const fencing_token& token);
  sender& update(const request_id& latest);

  std::map<std::uint64_t, sender> senders_;
};

}  // namespace casty::detail
