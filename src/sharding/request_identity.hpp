/// @file
/// `request_identity`, and its encoding in the messages between shard actors.
#pragma once

#include <optional>
#include <string>
#include <variant>

#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::detail {

/// The value by which an entity recognizes a retry: none for a tell or a plain ask, the number of
/// an `exactly_once` request, or the key of `once_for`.
using request_identity = std::variant<std::monostate, request_id, request_key>;

[[nodiscard]] request_identity identity_of(const shard_parcel& parcel) noexcept;
/// Ignores the sender of a `request_id`: the shard actor adds it when it addresses the parcel.
void set_identity(shard_parcel& parcel, const request_identity& identity) noexcept;

/// Turns the id of the parcel's entity into `routed::entity`, which may also hold the identity.
void encode_identity(const shard_parcel& parcel, std::string& entity);
/// The reverse: completes the identity of a parcel that has its header, and leaves the plain id.
void decode_identity(shard_parcel& parcel, std::string& entity) noexcept;
/// The plain id in `routed::entity`. Returns nothing if that text is the plain id already.
[[nodiscard]] std::optional<std::string> decoded_entity(const shard_header& header,
                                                        const std::string& entity);

}  // namespace casty::detail
