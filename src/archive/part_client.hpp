/// @file
/// Sends requests to the parts of any type, wherever their hosts are, and repeats them.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/services/dormant_types.hpp"
#include "core/retry_schedule.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/part_messages.hpp"
#include "sharding/storage/type_storage.hpp"

namespace casty::archive {

using sharding::part_operation;
using sharding::part_reply;
using sharding::part_values;
using sharding::storage_layout;

/// The longest wait for a part that does not reply. A failover takes much less.
inline constexpr duration part_timeout = duration::seconds(60);

struct part_call {
  std::string type = {};
  std::uint32_t part = 0;
  bool is_shared = false;  // any host has the part
  std::string host = {};   // empty: a host that has the part
  part_operation operation = {};
  part_values values = {};
};

struct part_ref {
  const storage_layout* layout;
  std::uint32_t part;

  [[nodiscard]] part_call call(part_operation operation, part_values values = {}) const {
    return {layout->type, part, layout->is_on_each_host(), {}, operation, std::move(values)};
  }
  [[nodiscard]] bool is_stream() const noexcept { return layout->has_streams(); }
};

/// Failures are `casty::error`, and name the type and the host.
///
/// @thread  That of the actor.
class part_client {
 public:
  explicit part_client(detail::cell* self, duration timeout = part_timeout);

  [[nodiscard]] const cluster::node_services& services() const noexcept { return *services_; }
  [[nodiscard]] detail::cell* self() const noexcept { return self_; }
  [[nodiscard]] duration now() const noexcept;
  void set_timeout(duration timeout) noexcept { timeout_ = timeout; }
  /// Not 0.
  [[nodiscard]] std::uint64_t random_id() const;

  /// Updates `places` and `unused`.
  [[nodiscard]] task<void> survey();
  [[nodiscard]] const cluster::placed_types& places() const noexcept { return places_; }
  [[nodiscard]] const cluster::unused_types& unused() const noexcept { return unused_; }
  /// Surveys, and asks a host of the type.
  ///
  /// @throws  With bad_argument if the cluster has no such type.
  [[nodiscard]] task<sharding::type_description> describe(std::string type);
  /// Empty if the part has no host now.
  [[nodiscard]] std::string host_of(const part_call& call) const;

  /// One call for each object of distributed data that has a host.
  [[nodiscard]] std::vector<part_call> data_calls(part_operation operation,
                                                  const std::vector<std::string>& names) const;

  /// Sends all calls at once, and returns their replies or failures.
  [[nodiscard]] task<std::vector<part_reply>> try_all(std::vector<part_call> calls,
                                                      duration timeout = duration::seconds(30));
  /// Repeats each call until it succeeds, or until the timeout.
  [[nodiscard]] task<std::vector<part_values>> call_all(std::vector<part_call> calls);
  [[nodiscard]] task<part_values> call(part_call single);
  /// A schedule that ends after the timeout, from now.
  [[nodiscard]] detail::retry_schedule new_retries() const noexcept;
  /// Pauses before the next attempt, and surveys. Hosts report all that may pass as unavailable,
  /// and so does `try_all` for an ask that has failed.
  ///
  /// @throws  Any other failure, or this one after the end of the schedule.
  [[nodiscard]] task<void> prepare_retry(detail::retry_schedule& retries, part_reply failed);
  [[nodiscard]] task<void> pause(duration span) const;

 private:
  using server_key = std::pair<std::string, std::string>;  // the type and the host

  [[nodiscard]] task<void> look_up(std::set<server_key> wanted, duration timeout);

  detail::cell* self_;
  duration timeout_;
  clustered_actor_system* node_;
  const cluster::node_services* services_;
  cluster::placed_types places_;
  cluster::unused_types unused_;
  std::map<server_key, actor_ref<sharding::part_traffic>> servers_;
};

/// Spawns an actor for one order. `run` gets its cell, for a `part_client`, and stops it.
///
/// @throws  `casty::error` with system_terminated.
template <class Order>
[[nodiscard]] actor_ref<Order> spawn_for_order(detail::system_services* node,
                                               task<behavior<Order>> (*run)(detail::cell*, Order)) {
  const auto handler = [run](actor_context<Order>& ctx, Order&& order) {
    return run(detail::ref_access::get(ctx.self()).actor, std::move(order));
  };
  return detail::ref_access::make<Order>(
      detail::spawn_own(node, behaviors::receive<Order>(handler)));
}

[[nodiscard]] inline part_reply unavailable_part(std::string reason) {
  return {static_cast<std::uint8_t>(errc::unavailable), std::move(reason)};
}

}  // namespace casty::archive
