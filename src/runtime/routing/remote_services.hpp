/// @file
/// The functions of the receptionist with which the members of a cluster share their services.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/detail/envelope.hpp"

namespace casty::detail {

struct system_services;

/// Connects the receptionist to the receptionists of the other members.
///
/// Only the receptionist calls these functions, so they run one at a time. `protocol` is the
/// identity of a protocol's type.
class service_sharing {
 public:
  /// Shows the other members which actors of this node are registered under a key.
  virtual void share(std::string_view name, const void* protocol,
                     const std::vector<actor_handle>& actors) = 0;
  /// Returns refs to the actors of another member. It connects this node to their nodes, so the
  /// receptionist calls it only for keys that this node uses.
  ///
  /// @param encoded  As given to `set_remote_services`.
  [[nodiscard]] virtual std::vector<actor_handle> resolve(const void* protocol,
                                                          const std::string& encoded) = 0;
  /// HOST:PORT of this node.
  [[nodiscard]] virtual const std::string& address() const noexcept = 0;

 protected:
  ~service_sharing() = default;
};

/// Makes the receptionist share its services. Call it before any service is registered.
///
/// @param cluster  Outlives the actors of the system.
void share_services(system_services* system, service_sharing& cluster);

/// Replaces the actors that a member has registered under a key.
///
/// @param protocol  The identity of its type.
/// @param encoded   For `service_sharing::resolve`. Empty: the member has no such actors.
/// @throws          `casty::error` with system_terminated.
/// @thread          Any.
void set_remote_services(system_services* system, std::string_view name, const void* protocol,
                         std::uint64_t member, std::string encoded);

}  // namespace casty::detail
