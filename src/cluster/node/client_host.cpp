#include "cluster/node/client_host.hpp"

#include <atomic>
#include <memory>
#include <utility>

#include "cluster/driver/membership_driver.hpp"
#include "core/check.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::cluster {

namespace {

constexpr duration last_flush_timeout = duration::seconds(15);  // longer than a failover
constexpr duration last_flush_timeout_without_lease = duration::seconds(5);
// Afterwards, the leader removes the client at the end of its lease.
constexpr duration goodbye_timeout = duration::seconds(1);

}  // namespace

client_host::client_host(actor_system& system, remote::node& node, remote::node_platform& platform,
                         const client_options& options)
    : system_(system),
      node_(node),
      platform_(platform),
      transport_(platform.transport()),
      events_(system, transport_, *this, false),
      session_(system.log(), node, transport_, *this, options.seed_nodes, options.label),
      copies_(system.log(), transport_, *this, {}),
      losses_(system.log(), transport_, *this, copies_, system.event_stream()),
      journals_(transport_, *this),
      sessions_(transport_, *this),
      shards_(system.log(), transport_, {}, *this, copies_, journals_) {}

void client_host::await_session(duration timeout) {
  std::optional<error> failure;
  platform_.wait_until(
      [&] {
        failure = session_.search().refusal();
        if (failure || shards_.has_lease()) {
          return true;
        }
        failure.emplace(errc::unavailable, "after start_timeout, " + session_.search().problems());
        return false;
      },
      timeout);
  if (failure) {
    throw error(*failure);
  }
}

// Owners drop the messages of a session that has ended.
void client_host::leave() {
  const auto has_failed = std::make_shared<std::atomic<bool>>();
  transport_.post([this, has_failed] { shards_.flush(has_failed); });
  const auto is_released = [&] { return has_failed.use_count() == 1; };
  const duration needs_lease_at = transport_.now() + last_flush_timeout_without_lease;
  platform_.wait_until(
      [&] { return is_released() || (!shards_.has_lease() && transport_.now() >= needs_lease_at); },
      last_flush_timeout);
  if (!is_released() || *has_failed) {
    detail::termination_state& termination = detail::services_of(system_)->termination;
    termination.is_cut_short = true;
    termination.has_unconfirmed_tells = true;
  }
  transport_.post([this] { session_.leave(); });
  platform_.wait_until([this] { return session_.has_left(); }, goodbye_timeout);
}

// The state of a client lists it as the user of its types already. The services only need to see it
// again.
void client_host::propose(const change& wanted, result_handler on_result) {
  CASTY_CHECK(std::holds_alternative<use_shards>(wanted) && !std::get<use_shards>(wanted).is_host,
              "a client owns no shards, and does not change the cluster");
  transport_.post([this, session = self(), on_result = std::move(on_result)] {
    if (self() == session) {
      state_changed({});
      on_result(change_result::applied);
    }
  });
}

void client_host::find(type_lookup lookup) {
  transport_.post([this, lookup = std::move(lookup)] { session_.find(lookup); });
}

void client_host::state_changed(const std::vector<cluster_event>& events) {
  events_.set_members(state());
  for (cluster_service* const each : services_) {
    each->state_changed(*state(), self());
  }
  for (const cluster_event& each : events) {
    const auto& changed = std::get<member_event>(each);
    if (changed.kind == member_event_kind::removed) {
      // A member that leaves in order sends its last replies, and then `goodbye`.
      disconnect(changed.subject, changed.subject.status != member_status::leaving);
    } else if (changed.kind == member_event_kind::up) {
      node_.node_joined(changed.subject.node.address);
    }
    events_.publish(changed);
  }
}

void client_host::disconnect(const member& gone, bool at_once) {
  node_.node_left(gone.node.address);
  if (at_once) {
    node_.node_removed(gone.node.address, gone.node.incarnation / incarnations_per_process);
  }
}

// Any member may have a message for this client, and cannot call it.
void client_host::lease_extended(duration until) {
  for (cluster_service* const each : services_) {
    each->lease_extended(until);
  }
  for (const auto& [id, each] : state()->members()) {
    node_.connect(each.node.address);
  }
}

void client_host::lease_changed(bool is_valid) {
  for (cluster_service* const each : services_) {
    each->lease_changed(is_valid);
  }
  if (is_valid) {
    system_.event_stream().publish(lease_renewed{});
  } else {
    system_.event_stream().publish(lease_lapsed{});
  }
}

void client_host::session_ended(const cluster_state& last, const std::string& reason) {
  events_.set_members(nullptr);
  for (cluster_service* const each : services_) {
    each->lease_extended({});
    each->member_ended({.is_terminating = has_left()});
  }
  if (!has_left()) {
    // The members may have dropped their replies and refs, without a notice.
    for (const auto& [id, each] : last.members()) {
      disconnect(each, true);
    }
    system_.log().warning("the session of this client has ended, and it begins another",
                          {{"reason", reason}});
    events_.publish_removal(reason);
  }
}

}  // namespace casty::cluster
