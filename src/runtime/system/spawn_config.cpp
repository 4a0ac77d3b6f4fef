#include "runtime/system/spawn_config.hpp"

#include <chrono>
#include <utility>

#include "casty/config/settings.hpp"
#include "casty/core/detail/interceptor.hpp"
#include "casty/runtime/routers.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/system/engine.hpp"

namespace casty::detail {

namespace {

// True if the actor has a strategy that is known before it starts. A setup may add others.
bool has_strategy(const behavior_base& first) noexcept {
  const behavior_base* each = &first;
  while (const interceptor_operations* layer = each == nullptr ? nullptr : interceptor_of(*each)) {
    if (layer->strategy != nullptr) {
      return true;
    }
    each = layer->inner == nullptr ? nullptr : layer->inner(each->slot());
  }
  return false;
}

void supervise_by(const one_for_one_strategy& strategy, behavior_base& first) {
  // The protocol is not needed, because the dispatch tables exist already.
  behavior_base made = behavior_access::make<void, supervised>(
      supervised::operations, supervise(std::move(first), supervision{strategy, false, true}));
  first = std::move(made);
}

}  // namespace

system_setup settings_of(const system_options& requested) {
  const configuration* file = requested.config.get();
  const configuration plain;
  const system_settings& configured = file == nullptr ? plain.system : file->system;
  system_setup made;
  made.name = requested.name.empty() ? configured.name : std::string(requested.name);
  made.workers = requested.workers == 0 ? configured.workers : requested.workers;
  made.log = requested.log != log_level::as_configured ? requested.log
             : file == nullptr                         ? plain.log.level
                                                       : file->log.level;
  const auto chosen = [](duration in_code, double seconds) {
    return in_code.count() >= 0 ? in_code : duration(std::chrono::duration<double>(seconds));
  };
  made.shutdown_deadline =
      chosen(requested.shutdown_deadline, configured.shutdown_deadline_seconds);
  made.drain_timeout = chosen(requested.drain_timeout, configured.drain_timeout_seconds);
  return made;
}

// The routees of a group are not known yet, and may have no limit. So a group limits tells only
// after it has had to wait.
mailbox mailbox_of_router(const behavior_base& first) noexcept {
  constexpr std::uint32_t group_capacity = 1024;
  const behavior_base* each = &first;
  while (const interceptor_operations* layer = each == nullptr ? nullptr : interceptor_of(*each)) {
    if (each->operations() == &group_plan::operations) {
      return {.capacity = group_capacity, .overflow = limits_only_sends};
    }
    if (each->operations() == &pool_plan::operations) {
      const auto& plan = closure_storage<pool_plan>::stored_in(const_cast<void*>(each->slot()));
      const mailbox& of_routee = plan.routees.mailbox;
      const bool may_wait = of_routee.overflow == overflow::backpressure ||
                            of_routee.overflow == overflow::throw_error ||
                            plan.routing.kind == routing_kind::least_loaded;
      const std::uint64_t capacity = std::uint64_t{of_routee.capacity} * plan.size;
      return capacity != 0 && capacity < unbounded
                 ? mailbox{static_cast<std::uint32_t>(capacity),
                           may_wait ? overflow::backpressure : limits_only_sends}
                 : mailbox{};
    }
    each = layer->inner == nullptr ? nullptr : layer->inner(each->slot());
  }
  return {};
}

spawn_options configure(system_services& system, behavior_base& first, std::string_view name,
                        const spawn_options& requested) {
  const actor_settings configured = settings_for(*system.config.get(), name);
  spawn_options made = requested;
  // A policy has no effect without a capacity, so code with a policy does not mean to remove that.
  const bool has_policy = made.mailbox.overflow != overflow::as_configured;
  if (made.mailbox.capacity == mailbox::as_configured ||
      (made.mailbox.capacity == 0 && has_policy)) {
    made.mailbox.capacity = configured.mailbox.capacity.value_or(made.mailbox.capacity);
  }
  if (!has_policy) {
    made.mailbox.overflow = configured.mailbox.overflow.value_or(overflow::as_configured);
  }
  if (made.dispatcher == dispatcher::as_configured) {
    made.dispatcher = configured.dispatcher.value_or(dispatcher::shared);
  }
  if (first.operations() == nullptr || has_strategy(first)) {
    return made;
  }
  if (const std::optional<one_for_one_strategy> strategy = strategy_of(configured)) {
    if (!is_copyable(first)) {
      throw error(errc::not_copyable,
                  "the configuration supervises this actor, but its behavior cannot be copied for "
                  "a restart; create it in behaviors::setup");
    }
    supervise_by(*strategy, first);
  }
  return made;
}

}  // namespace casty::detail
