/// @file
/// Routers: an actor that distributes messages to several actors of the same protocol.
#pragma once

#include <cstdint>
#include <type_traits>
#include <utility>

#include "casty/core/behavior.hpp"
#include "casty/core/detail/closure.hpp"
#include "casty/core/detail/interceptor.hpp"
#include "casty/core/detail/shared_function.hpp"
#include "casty/runtime/options.hpp"
#include "casty/runtime/receptionist.hpp"
#include "casty/runtime/routing.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a pool whose argument is neither a behavior nor a factory
/// `(unsigned) -> behavior`.
template <class Given>
struct pool_needs_a_behavior_or_a_factory_by_index : detail::diagnostic {
  static_assert(detail::is_free_of<pool_needs_a_behavior_or_a_factory_by_index>,
                "casty::behaviors::pool: the argument does not give a routee; pass a behavior, "
                "or a factory (unsigned) -> behavior");
};

/// Options of `behaviors::pool`.
template <class Protocol>
struct pool_options {
  pool_strategy<Protocol> strategy = routing::round_robin;
  routing_broadcast<Protocol> broadcast = {};
  spawn_options routees = {};
};

/// Options of `behaviors::group`.
template <class Protocol>
struct group_options {
  group_strategy<Protocol> strategy = routing::round_robin;
  routing_broadcast<Protocol> broadcast = {};
};

namespace detail {

struct pool_plan {
  std::uint32_t size;
  shared_function<behavior_base(unsigned)> make;
  spawn_options routees;
  routing_plan routing;

  static const behavior_operations operations;
};

struct group_plan {
  shared<key_record> key;
  routing_plan routing;

  static const behavior_operations operations;
};

// Throws `casty::error` if the pool cannot be created.
void check_pool(unsigned size, const behavior_base* routee);

// The behavior of a router. One function handles all messages, and passes their envelopes on
// unchanged. The last entry of the table is for the notification that a routee has stopped.
step route(cell* self, void* slot, envelope* message);
step lose_routee(cell* self, void* slot, envelope* message);
void destroy_router(void* slot) noexcept;

template <unsigned Messages>
constexpr auto lay_out_router() {
  behavior_table<Messages + 1> made{{nullptr, &destroy_router, nullptr, nullptr, true}, {}};
  for (unsigned each = 0; each < Messages; ++each) {
    made.handlers[each] = &route;
  }
  made.handlers[Messages] = &lose_routee;
  return made;
}
template <unsigned Messages>
inline constexpr auto router_table = detail::lay_out_router<Messages>();

// The table for a protocol that is only declared. It has an entry for each possible tag.
inline constexpr unsigned routed_messages_max = UINT16_MAX;
[[nodiscard]] const behavior_operations* widest_router_table() noexcept;

struct routing_access {
  template <class Protocol>
  [[nodiscard]] static routing_plan plan(const routing_strategy<Protocol>& strategy,
                                         const routing_broadcast<Protocol>& routing) {
    // Source files may take different branches. The linker keeps one, and either is right.
    if constexpr (requires { sizeof(Protocol); }) {
      constexpr unsigned messages = messages_of<Protocol>::size;
      return {&router_table<messages>.operations, messages, strategy.kind_, strategy.key_,
              routing.copies_};
    } else {
      return {detail::widest_router_table(), routed_messages_max, strategy.kind_, strategy.key_,
              routing.copies_};
    }
  }
};

template <class Protocol>
[[nodiscard]] behavior<Protocol> make_pool(unsigned size,
                                           shared_function<behavior_base(unsigned)> make,
                                           const pool_options<Protocol>& options) {
  return behavior_access::make<Protocol, pool_plan>(
      pool_plan::operations,
      pool_plan{size, std::move(make), options.routees,
                routing_access::plan<Protocol>(options.strategy, options.broadcast)});
}

// The protocol of a behavior, or `protocol<>` for any other type.
template <class Made>
struct protocol_of_behavior {
  using type = protocol<>;
};
template <class Protocol>
struct protocol_of_behavior<behavior<Protocol>> {
  using type = Protocol;
};
template <class Factory>
struct pooled : protocol_of_behavior<void> {};
template <class Protocol>
struct pooled<behavior<Protocol>> {};
template <class Factory>
  requires std::is_invocable_v<const Factory&, unsigned>
struct pooled<Factory> : protocol_of_behavior<std::invoke_result_t<const Factory&, unsigned>> {};

}  // namespace detail

namespace behaviors {

/// A router with `size` children, which run copies of `routee`. It passes each message on to one of
/// them. The message is neither moved nor copied, so every message can be routed:
/// `pool(5, worker(), {.strategy = routing::random})`.
///
/// - If the mailbox of a routee with backpressure is full, the router chooses another routee. If
///   all are full, it waits, and so its own mailbox fills. A consistent hash never chooses another
///   routee, and a broadcast waits for each one.
/// - A limit on either side bounds the whole pool. Routees without a capacity get that of the
///   router, with backpressure. A router without one gets as much as its routees with backpressure.
/// - A routee that stops is not replaced, and the router stops with the last one. To keep routees
///   after a failure, supervise them: `pool(5, supervise(worker(), …))`.
/// - The routees are distributed over all workers of the system, so that they run in parallel.
///
/// @throws  `casty::error` with not_copyable if `routee` cannot be copied, and with bad_argument if
///          `size` is 0.
/// @cost    One hop: two queue operations per message, and no allocation.
template <class Protocol>
[[nodiscard]] behavior<Protocol> pool(
    unsigned size, behavior<Protocol> routee,
    const pool_options<std::type_identity_t<Protocol>>& options = {}) {
  detail::check_pool(size, &routee);
  using make = detail::shared_function<detail::behavior_base(unsigned)>;
  return detail::make_pool<Protocol>(
      size,
      make([routee = std::move(routee)](unsigned) -> detail::behavior_base { return routee; }),
      options);
}

/// A router whose routees are made by a factory, which receives their index, from 0:
///
///     (unsigned) -> behavior<Protocol>
template <class Factory, class Protocol = typename detail::pooled<Factory>::type>
[[nodiscard]] behavior<Protocol> pool(
    unsigned size, Factory factory,
    const pool_options<std::type_identity_t<Protocol>>& options = {}) {
  if constexpr (std::is_same_v<Protocol, protocol<>>) {
    pool_needs_a_behavior_or_a_factory_by_index<Factory>::see();
    return outcome::stopped;
  } else {
    detail::check_pool(size, nullptr);
    using make = detail::shared_function<detail::behavior_base(unsigned)>;
    return detail::make_pool<Protocol>(
        size, make([factory = std::move(factory)](unsigned index) -> detail::behavior_base {
          return factory(index);
        }),
        options);
  }
}

/// A router over all actors that are registered under `key` with the receptionist of the system, on
/// any worker. While there are none, messages become dead letters, and the log reports this once.
/// Messages wait while the router requests the listing from the receptionist.
///
/// The router passes messages on like `pool`. It does not own its routees: they keep running when
/// it stops.
template <class Protocol>
[[nodiscard]] behavior<Protocol> group(
    const service_key<Protocol>& key,
    const group_options<std::type_identity_t<Protocol>>& options = {}) {
  return detail::behavior_access::make<Protocol, detail::group_plan>(
      detail::group_plan::operations, detail::group_plan{detail::service_access::get(key),
                                                         detail::routing_access::plan<Protocol>(
                                                             options.strategy, options.broadcast)});
}

}  // namespace behaviors

}  // namespace casty
