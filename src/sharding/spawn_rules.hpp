/// @file
/// `spawn_rules`: the mailbox, the supervision and the thread of each actor of a sharded type.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "casty/actor.hpp"
#include "casty/config/settings.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::sharding {

/// A part of `type_settings`.
struct spawn_settings {
  casty::mailbox mailbox = {};
  std::optional<one_for_one_strategy> supervision = {};
  std::uint32_t threads = 0;  // 0: the type does not block

  // `[actors.ID]` ranks above `[defaults]`, but below the code and `[actors.TYPE]`.
  bool id_may_set_capacity = true;
  bool id_may_set_overflow = true;
  bool id_may_set_dispatcher = true;
};

/// @thread  Any.
class spawn_rules {
 public:
  /// @param config  Provides the entries of single ids.
  spawn_rules(shared_configuration config, spawn_settings settings);

  /// @param needs_lease  See `entity_traits`.
  [[nodiscard]] detail::own_options of_entity(const std::string& id, bool needs_lease) const;
  /// A shard actor passes on the messages of many entities, and never drops its own ones.
  [[nodiscard]] detail::own_options of_shard_actor() const;
  /// Whether the mailbox of an entity can have a capacity, and so may drop an ask.
  [[nodiscard]] bool may_bound_mailboxes() const noexcept;
  /// Without a strategy of its type, an entity restarts without a limit.
  [[nodiscard]] const std::optional<one_for_one_strategy>& supervision() const noexcept {
    return settings_.supervision;
  }

 private:
  [[nodiscard]] casty::mailbox mailbox_with(const actor_settings& entry_of_id) const;

  shared_configuration config_;
  spawn_settings settings_;
  std::unique_ptr<detail::thread_pool> pool_;  // null: the type does not block
};

}  // namespace casty::sharding
