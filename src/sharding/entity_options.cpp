#include "sharding/entity_options.hpp"

#include <algorithm>
#include <utility>

#include "casty/sharding/detail/shard_messages.hpp"
#include "config/resolving.hpp"
#include "core/reject_if.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "sharding/parcel_queue.hpp"

namespace casty::sharding {

namespace {

constexpr std::uint32_t default_threads = 16;
constexpr std::uint32_t threads_max = 1024;

actor_settings defaults_of(const shared_configuration& config) {
  return config.get() == nullptr ? actor_settings() : config.get()->defaults;
}

}  // namespace

entity_options::entity_options(shared_configuration config, const std::string& type,
                               const requested& code)
    : config_(std::move(config)), supervision_(code.supervision) {
  reject_if(code.threads > threads_max, "threads of '" + type + "' is " +
                                            std::to_string(code.threads) + "; allowed are up to " +
                                            std::to_string(threads_max));
  if (config_.get() != nullptr) {
    own_ = detail::own_settings_for(*config_.get(), type);
  }
  if (code.spawn.mailbox.capacity != mailbox::as_configured) {
    own_.mailbox = {code.spawn.mailbox.capacity, code.spawn.mailbox.overflow};
  }
  if (code.spawn.dispatcher != dispatcher::as_configured) {
    own_.dispatcher = code.spawn.dispatcher;
  }
  const actor_settings complete = detail::inherit(own_, defaults_of(config_));
  if (!supervision_ && own_.supervision != supervision_settings()) {
    supervision_ = strategy_of(complete);
  }
  if (complete.dispatcher == dispatcher::blocking) {
    pool_ = std::make_unique<detail::thread_pool>(
        code.threads != 0 ? code.threads
                          : std::max(complete.threads.value_or(default_threads), 1U));
  }
}

mailbox entity_options::mailbox_with(const actor_settings& entry_of_id) const {
  const actor_settings complete =
      detail::inherit(detail::inherit(own_, entry_of_id), defaults_of(config_));
  mailbox chosen = mailbox_of(complete).value_or(mailbox());
  if (chosen.overflow != overflow::drop_oldest) {  // a shard actor cannot wait for one entity
    chosen.overflow = overflow::drop_new;
  }
  return chosen;
}

// An entity is a child with its id as the name, so an entry of `[actors]` may match it, too.
detail::own_options entity_options::of_entity(const std::string& id, bool needs_lease) const {
  const actor_settings entry =
      config_.get() == nullptr ? actor_settings() : detail::own_settings_for(*config_.get(), id);
  detail::own_options options{.mailbox = mailbox_with(entry), .pool = pool_.get()};
  if (!own_.dispatcher && entry.dispatcher) {
    options.dispatcher = *entry.dispatcher;
    options.pool = nullptr;
  }
  if (needs_lease && options.mailbox.capacity == 0) {
    options.mailbox = {.capacity = detail::unbounded};
  }
  return options;
}

detail::own_options entity_options::of_shard_actor() const {
  mailbox bound = mailbox_with({});
  if (bound.capacity != 0) {
    bound.capacity = std::max(bound.capacity, static_cast<std::uint32_t>(waiting_max));
  }
  return {.mailbox = bound,
          .exempt_messages = messages_of<detail::common_shard_messages>::size,
          .home = detail::own_home::of_shard};
}

}  // namespace casty::sharding
