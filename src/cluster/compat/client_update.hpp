/// @file
/// The update of a client in protocols 6 and 7, where `head.users = {0}` marks a hosted type.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "cluster/clients/client_messages.hpp"

namespace casty::cluster::compat {

/// The first version of the protocol with `changed_type::is_hosted`.
inline constexpr std::uint16_t hosted_field_version = 8;

[[nodiscard]] std::vector<std::byte> encode_for_older_client(const client_reply& reply);

/// Sets `is_hosted` of each marked type. A current leader marks none.
[[nodiscard]] client_reply reply_from_older_leader(client_reply reply);

}  // namespace casty::cluster::compat
