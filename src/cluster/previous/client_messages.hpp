/// @file
/// The parts of the messages between a client and the leader that only release 0.7 needs.
#pragma once

#include <cstddef>
#include <cstdint>

#include "cluster/clients/client_messages.hpp"

namespace casty::cluster::previous {

/// With a lower `required_level` in its update, a client of 0.7 refuses `once_for`.
inline constexpr std::uint8_t level_for_clients = 8;
/// A client of 0.7 asks for that level with one further name among its `new_types`.
inline constexpr std::size_t names_of_a_poll_max = types_of_a_client_max + 1;

/// A leader of 0.7 that lacks the client's version marks a hosted type by `head.users = {0}`.
inline void read_hosted_marks(client_update& update) noexcept {
  for (auto& [name, type] : update.types) {
    type.is_hosted = type.is_hosted || !type.head.users.empty();
  }
}

}  // namespace casty::cluster::previous
