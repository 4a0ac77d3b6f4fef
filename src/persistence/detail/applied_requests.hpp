/// @file
/// The requests that an event-sourced entity has applied, and its replies. It stores them with its
/// events, so a repeated request is not applied again.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "casty/persistence/detail/request_records.hpp"
#include "persistence/one_time_key.hpp"

namespace casty::detail {

struct fencing_token;

/// It stands for a large reply in the record of a request. See `reply_slots`.
struct reply_location {
  static constexpr fixed_name stored_name{"casty.reply_location"};

  std::uint32_t slot = 0;
  one_time_key key = {};
};

/// Records are never dropped by age, because a request can be delayed for any time. They are
/// dropped when the sender has got its reply, or when it is not a member of the cluster any more.
class request_records {
 public:
  using reply = std::optional<stored_value>;  // nothing: the handler gave none
  /// A recovery may not learn that a request has ended. Its slot may then have another key already.
  using locations = std::map<std::uint32_t, std::set<one_time_key>>;  // by slot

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

  // For `reply_slots`.
  /// Returns the record with the location instead of its reply.
  [[nodiscard]] stored_value move_reply(const stored_value& record, const reply_location& location);
  /// The locations of all requests that may be repeated.
  [[nodiscard]] locations used_locations() const;
  /// Takes the reply from the bytes of a record that `move_reply` has replaced.
  void restore_reply(byte_view record);

 private:
  struct kept_reply {
    reply given;
    std::unique_ptr<reply_location> location;  // null: the record has the reply
  };
  struct sender {
    std::uint64_t open_from = 0;
    std::map<std::uint64_t, kept_reply> replies = {};
    bool is_in_order = false;  // its oldest open request has come since the last recovery
  };

  void drop_removed(const fencing_token& token);
  sender& update(const request_id& latest);
  [[nodiscard]] kept_reply* find(std::uint64_t member, std::uint64_t number);

  std::map<std::uint64_t, sender> senders_;
};

}  // namespace casty::detail
