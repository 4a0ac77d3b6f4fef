/// @file
/// `ask_gate`: applies the admission control of admission.hpp to the asks of one shard.
#pragma once

#include <memory>
#include <optional>

#include "sharding/admission.hpp"
#include "sharding/entity_residency.hpp"
#include "sharding/parcel_queue.hpp"
#include "sharding/shard_host.hpp"

namespace casty::sharding {

/// Counts the asks in the mailbox of an entity. It exists with `wait_max`, from the first ask on.
using counted_asks = std::shared_ptr<detail::ask_queue>;

/// @thread  The one of the shard actor, or a sender that holds it.
class ask_gate {
 public:
  ask_gate(shard_host& host, const entity_residency& residency) noexcept
      : host_(&host), residency_(&residency) {}

  /// Fails an ask that would wait for too long.
  ///
  /// @param running  Null if the entity has to start.
  [[nodiscard]] bool refuses(const shard_parcel& parcel, const actor_handle* running,
                             const counted_asks& asks) const;
  /// Counts an ask that has passed `refuses`. Returns null if it needs no counting.
  [[nodiscard]] counted_asks count(const shard_parcel& parcel, counted_asks& asks) const;
  /// Both steps for a sender, which must not fail an ask. Nothing if the ask would be refused.
  [[nodiscard]] std::optional<counted_asks> admit(bool is_urgent, const actor_handle& running,
                                                  counted_asks& asks) const;

 private:
  [[nodiscard]] std::optional<overload_cause> refusal(const actor_handle* running,
                                                      const counted_asks& asks, duration now) const;
  [[nodiscard]] bool is_limited(bool is_urgent) const noexcept;
  void add(counted_asks& asks, duration now) const;

  shard_host* host_;
  const entity_residency* residency_;
};

}  // namespace casty::sharding
