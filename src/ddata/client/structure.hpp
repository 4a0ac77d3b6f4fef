/// @file
/// A structure as its handles know it, and the operations that they submit to the client.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "casty/ddata/detail/data_handle.hpp"
#include "casty/ddata/detail/data_subscriber.hpp"
#include "ddata/client/open_reply.hpp"
#include "ddata/format/fields.hpp"

namespace casty::ddata {

using detail::data_call;

class gathering;

/// A map or set has `parts` parts, in consecutive shards from `home` on. The hash functions are a
/// part of the stored format.
struct structure {
  /// @throws  `casty::error` with bad_name or bad_argument.
  structure(std::shared_ptr<client_port> client, const detail::data_definition& defined);

  [[nodiscard]] data_kind kind() const noexcept { return kind_in(id); }
  [[nodiscard]] std::uint32_t shard_of_part(std::uint32_t part) const noexcept {
    return (home + part) % num_shards;
  }
  [[nodiscard]] std::uint32_t shard_of_key(std::string_view key) const noexcept;
  /// Continues with the schema of the keys that a refusal of the home shard names, if that is the
  /// handle's schema in the spelling of another compiler.
  [[nodiscard]] bool adopt_key_schema(std::string_view refusal) const;
  /// The bytes that precede an operation. They are empty without a time or a limit, except for
  /// the kinds from `failed_queue` on.
  [[nodiscard]] std::string prefix_of(const terms_fields& terms) const {
    return terms.empty() && kind() < data_kind::failed_queue ? std::string() : terms.bytes();
  }

  std::shared_ptr<client_port> port;
  std::string id;
  // Only the client reads these two, and changes them in `adopt_key_schema`.
  mutable std::string selection;   // the encoded `select`
  mutable std::string definition;  // of a map or set; else empty
  std::string subject;             // for errors: " of counter 'views'"
  std::string party;
  const detail::data_codec* keys;
  const detail::data_codec* values;
  duration timeout;
  std::uint32_t permits;
  std::uint32_t num_shards;
  std::uint32_t home = 0;
  std::uint32_t parts = 1;
  bool drops_unknown_fields;
  std::uint64_t capacity;
  duration reserve_for;
  std::uint32_t attempts_max;
};
using structure_ptr = std::shared_ptr<const structure>;

/// The shard of a structure, or of the first part of a map or set.
[[nodiscard]] std::uint32_t home_of(std::string_view name, std::uint32_t num_shards) noexcept;
/// The number of parts of a map or set with the option `shards`.
[[nodiscard]] std::uint32_t parts_of(std::uint64_t shards, std::uint32_t num_shards) noexcept;
[[nodiscard]] std::uint32_t shard_of_key(std::string_view key, std::uint32_t home,
                                         std::uint32_t parts, std::uint32_t num_shards) noexcept;
[[nodiscard]] std::string_view name_of(data_kind kind) noexcept;

struct operation {
  /// Fails the future of the operation, or of the whole that it is a part of.
  void fail(errc failure, std::string_view reason) noexcept;
  [[nodiscard]] bool has_terms() const noexcept {
    return bytes[0] == static_cast<char>(op_code::terms);
  }
  /// Its record, without the terms.
  [[nodiscard]] std::string_view body() const;

  structure_ptr target;
  op_code code = {};
  bool is_check = false;    // of a definition
  bool ends_batch = false;  // it needs a second step, which later operations must not overtake
  bool is_late = false;     // the termination does not wait for it
  std::uint32_t shard = 0;
  std::string bytes = {};
  open_reply reply = {};
  duration deadline = duration::max();
  std::uint64_t claim = 0;
  std::shared_ptr<gathering> whole = {};  // of an operation that visits several shards
};

/// Begins or ends a claim. The client encodes the operation; `operation::bytes` has the element of
/// an `enqueue`, and `operation::claim` the number of a claim that begins or is abandoned.
struct claim_request {
  enum class action : std::uint8_t { begin, abandon, end_oldest, end_owner };

  action wanted = action::begin;
  data_call call = {};
  std::uint64_t owner_id = 0;
  std::weak_ptr<grant_owner> owner = {};
  std::shared_ptr<grant_owner> new_owner = {};  // becomes a part of the result
  std::uint32_t count = 0;
  duration wait = {};
  duration delay = {};
  detail::data_subscriber subscriber = {};  // of `subscribe` and `unsubscribe`
};

struct submission {
  operation content;
  std::unique_ptr<claim_request> claim = {};
};

/// Converts a reply of a shard. The outcome refers to `label`, and to the bytes of the reply.
[[nodiscard]] detail::data_outcome outcome_of(const structure& target, const record& reply,
                                              wire::type_label& label);
/// The error of a reply with the code `failed`.
[[nodiscard]] errc failure_in(std::uint64_t number) noexcept;

}  // namespace casty::ddata
