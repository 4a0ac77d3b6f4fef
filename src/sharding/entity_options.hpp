/// @file
/// The mailbox, the supervision and the threads of the entities of one type: from the code, then
/// from `[actors.TYPE]`, then from `[defaults]`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "casty/actor.hpp"
#include "casty/config/settings.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::sharding {

/// @thread  Any.
class entity_options {
 public:
  /// The options in the code, as in `sharding_options`.
  struct requested {
    spawn_options spawn = {};
    std::optional<one_for_one_strategy> supervision = {};
    std::uint32_t threads = 0;
  };

  /// @throws  `casty::error` with bad_argument.
  entity_options(shared_configuration config, const std::string& type, const requested& code);

  /// @param needs_lease  See `entity_traits`.
  [[nodiscard]] detail::own_options of_entity(const std::string& id, bool needs_lease) const;
  /// A shard actor passes on the messages of many entities, and never drops its own ones.
  [[nodiscard]] detail::own_options of_shard_actor() const;
  /// `[defaults]` only complete a strategy of the type. Without one, an entity has no limit.
  [[nodiscard]] const std::optional<one_for_one_strategy>& supervision() const noexcept {
    return supervision_;
  }

 private:
  [[nodiscard]] casty::mailbox mailbox_with(const actor_settings& entry_of_id) const;

  shared_configuration config_;
  actor_settings own_;  // of the code and the type, without the defaults
  std::optional<one_for_one_strategy> supervision_;
  std::unique_ptr<detail::thread_pool> pool_;  // null: the type does not block
};

}  // namespace casty::sharding
