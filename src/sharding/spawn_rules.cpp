#include "sharding/spawn_rules.hpp"

#include <algorithm>
#include <utility>

#include "casty/sharding/detail/shard_messages.hpp"
#include "config/resolving.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "sharding/parcel_queue.hpp"

namespace casty::sharding {

spawn_rules::spawn_rules(shared_configuration config, spawn_settings settings)
    : config_(std::move(config)), settings_(std::move(settings)) {
  if (settings_.threads != 0) {
    pool_ = std::make_unique<detail::thread_pool>(settings_.threads);
  }
}

mailbox spawn_rules::mailbox_with(const actor_settings& entry_of_id) const {
  mailbox chosen = settings_.mailbox;
  if (settings_.id_may_set_capacity) {
    chosen.capacity = entry_of_id.mailbox.capacity.value_or(chosen.capacity);
  }
  if (settings_.id_may_set_overflow) {
    chosen.overflow = entry_of_id.mailbox.overflow.value_or(chosen.overflow);
  }
  // A shard actor cannot wait for one entity.
  if (chosen.overflow != overflow::drop_oldest || chosen.capacity == 0) {
    chosen.overflow = overflow::drop_new;
  }
  return chosen;
}

// An entity is a child with its id as the name, so an entry of `[actors]` may match it, too.
detail::own_options spawn_rules::of_entity(const std::string& id, bool needs_lease) const {
  const actor_settings entry =
      config_.get() == nullptr ? actor_settings() : detail::own_settings_for(*config_.get(), id);
  detail::own_options options{.mailbox = mailbox_with(entry), .pool = pool_.get()};
  if (settings_.id_may_set_dispatcher && entry.dispatcher) {
    options.dispatcher = *entry.dispatcher;
    options.pool = nullptr;
  }
  if (needs_lease && options.mailbox.capacity == 0) {
    options.mailbox = {.capacity = detail::unbounded};
  }
  return options;
}

bool spawn_rules::may_bound_mailboxes() const noexcept {
  const auto sets_capacity = [](const named_actor_settings& entry) {
    return entry.settings.mailbox.capacity.value_or(0) != 0;
  };
  return settings_.mailbox.capacity != 0 ||
         (settings_.id_may_set_capacity && config_.get() != nullptr &&
          std::ranges::any_of(config_.get()->actors, sets_capacity));
}

detail::own_options spawn_rules::of_shard_actor() const {
  mailbox bound = mailbox_with({});
  if (bound.capacity != 0) {
    bound.capacity = std::max(bound.capacity, static_cast<std::uint32_t>(waiting_max));
  }
  return {.mailbox = bound,
          .exempt_messages = messages_of<detail::common_shard_messages>::size,
          .home = detail::own_home::of_shard};
}

}  // namespace casty::sharding
