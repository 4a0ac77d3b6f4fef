/// @file
/// The requests that an event-sourced entity has applied, and its replies. It stores them with its
/// events, so a repeated request is not applied again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "casty/core/detail/ask_state.hpp"
#include "casty/core/detail/identified_request.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::detail {

struct fencing_token;

/// The lowest epochs of the claims of this cluster. Other clusters may have used lower ones.
struct epoch_floors {
  std::uint64_t first = 0;
  std::uint64_t newest = 0;
};

// The reply to a request, without its type.
struct recorded_request : request_operations {
  /// The ask that waits for the reply.
  ask_state* (*ask_of)(const void* request);
  /// The reply in an ask.
  stored_value (*reply_in)(ask_state* completed_ask);
  /// @throws  `casty::error` if the reply was stored with another schema.
  void (*reply)(const void* request, const stored_value& stored);
  // The name of the request, for the record of its key.
  std::string_view name;
  bool (*is_titled)(std::string_view name);
};

/// The request that an actor handles, while this object exists.
class request_scope {
 public:
  /// @param actor  Null: there is no request.
  explicit request_scope(cell* actor) noexcept
      : actor_(actor),
        request_(actor == nullptr ? identified_request() : detail::current_request(actor)) {}
  request_scope(const request_scope&) = delete;
  request_scope& operator=(const request_scope&) = delete;
  ~request_scope() {
    if (actor_ != nullptr) {
      detail::end_request(actor_);
    }
  }
  [[nodiscard]] bool has_id() const noexcept { return request_.operations != nullptr; }
  /// Null if the message is never skipped.
  [[nodiscard]] const ask_state* ask() const noexcept { return request_.ask; }
  [[nodiscard]] const request_id& id() const noexcept { return request_.id; }
  /// With a key, the `id` has no meaning.
  [[nodiscard]] bool has_key() const noexcept { return request_.key.schema != 0; }
  [[nodiscard]] const request_key& key() const noexcept { return request_.key; }
  [[nodiscard]] const recorded_request& operations() const noexcept {
    return static_cast<const recorded_request&>(*request_.operations);
  }
  /// Answers a repetition. Without a stored reply, it fails with no_reply.
  void reply_again(const void* message, const std::optional<stored_value>& stored) const;

 private:
  cell* actor_;
  identified_request request_;
};

/// Keeps an ask while it exists.
class ask_reference {
 public:
  explicit ask_reference(ask_state* ask) noexcept : ask_(ask) {
    if (ask_ != nullptr) {
      add_reference(ask_);
    }
  }
  ask_reference(const ask_reference&) = delete;
  ask_reference& operator=(const ask_reference&) = delete;
  ~ask_reference() {
    if (ask_ != nullptr) {
      drop_reference(ask_);
    }
  }
  [[nodiscard]] ask_state* get() const noexcept { return ask_; }

 private:
  ask_state* ask_;
};

/// Records are never dropped by age, because a request can be delayed for any time. They are
/// dropped when the sender has got its reply, or when it is not a member of the cluster any more.
class request_records {
 public:
  using reply = std::optional<stored_value>;  // nothing: the handler gave none

  /// Answers a request that was applied before, and fails one whose sender does not wait any more.
  /// False for a new request.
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
  };

  void drop_removed(const fencing_token& token);
  sender& update(const request_id& latest);

  std::map<std::uint64_t, sender> senders_;
};

}  // namespace casty::detail
