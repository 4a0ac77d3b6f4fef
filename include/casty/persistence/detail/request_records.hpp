/// @file
/// The request that an event-sourced entity handles, and how its reply is stored for a repetition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "casty/core/detail/ask_state.hpp"
#include "casty/core/detail/identified_request.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// The lowest epochs of the claims of this cluster. Other clusters may have used lower ones.
struct epoch_floors {
  std::uint64_t first = 0;
  std::uint64_t newest = 0;
};

inline constexpr std::size_t all_fields = SIZE_MAX;

/// The fields of a request with an idempotency key, as an entity compares them.
struct hashed_fields {
  /// The `schema` of a `request_key`, for a message with this fingerprint.
  [[nodiscard]] std::uint64_t schema(std::uint64_t fingerprint) const noexcept {
    return (fingerprint | 1U) ^ (has_data_beside_refs ? 2U : 0U);
  }

  std::uint64_t hash;
  /// Stored keys may have a hash without such a field. Their `schema` differs, so an entity does
  /// not compare the hashes, and a retry of such a key still gets the stored reply.
  bool has_data_beside_refs;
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
  std::string_view description;
  hashed_fields (*hash_first_fields)(const void* request, std::size_t count);
  std::uint64_t (*enumerators)();
  /// Encodes the first fields with their `entity_ref`s, but without other refs. Null if the request
  /// has none.
  void (*encode_with_entities)(wire::byte_buffer& to, const void* request, std::size_t count);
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

}  // namespace casty::detail
