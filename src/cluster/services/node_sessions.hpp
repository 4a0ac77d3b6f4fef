/// @file
/// The facts about members on which sessions depend. A session holds locks, permits and
/// reservations for one member of one cluster.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "casty/core/duration.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The members as this node knows them. All times are from `node_sessions::now`.
struct session_view {
  std::uint64_t cluster_id = 0;
  member_id self = 0;     // 0: this node is not a member
  bool has_left = false;  // it will not be a member again
  bool is_leaving = false;
  duration member_lease = {};
  duration joined_at = {};
  std::map<member_id, std::string> members = {};  // and clients, with their addresses
  member_id newest_member = 0;                    // it may have been removed
  std::map<member_id, duration> removed_at = {};  // at least those of the last member lease
  std::uint64_t admitted_clients = 0;             // see `client_table`
  /// Changes whenever a member joins or is removed: their number, and the newest id. No clients.
  std::pair<std::size_t, member_id> composition = {};

  /// The time from which a session cannot use its grants any more. Empty while it is a member.
  [[nodiscard]] std::optional<duration> end_of(std::uint64_t cluster, member_id member) const;
};

/// @thread  Any. The functions of `cluster_service`: the network's.
class node_sessions final : public cluster_service {
 public:
  node_sessions(net::transport& transport, service_host& host)
      : transport_(transport), host_(host), started_at_(transport.boot_time()) {}

  [[nodiscard]] std::shared_ptr<const session_view> view();
  /// A clock that also counts while the machine is suspended.
  [[nodiscard]] duration now() const { return transport_.recent_boot_time(); }
  /// `now` may be some milliseconds behind it.
  [[nodiscard]] duration exact_now() const { return transport_.boot_time(); }
  /// Numbers the periods in which this node may hold grants; 0 outside of them. A period ends with
  /// the member, or at `grants_end`. It reads the clock, so it needs no other thread to be right.
  [[nodiscard]] std::uint64_t grant_period();
  [[nodiscard]] duration grants_end() const noexcept {
    return duration::nanoseconds(grants_end_.load());
  }
  /// The end of this node's member lease. 0 before its first lease, and when it leaves.
  [[nodiscard]] duration lease_end() const noexcept {
    return duration::nanoseconds(lease_end_.load(std::memory_order_acquire));
  }
  /// All members had applied the agreed log up to this index one member lease ago.
  [[nodiscard]] std::uint64_t settled_index() const noexcept {
    return settled_index_.load(std::memory_order_acquire);
  }
  /// The `epoch_at` of this node's wall clock. Only for a member.
  [[nodiscard]] std::uint64_t epoch_of_clock() const;

  // cluster_service
  void state_changed(const cluster_state& state, member_id self) override;
  void lease_extended(duration until) override;
  void member_ended(const member_ending& ending) override;

 private:
  struct applied_index {
    std::uint64_t index;
    duration settles_at;
  };

  void publish(session_view next);

  net::transport& transport_;
  service_host& host_;
  duration started_at_;
  std::atomic<std::uint64_t> incarnation_ = 0;  // the wall clock at `started_at_`
  std::atomic<std::int64_t> lease_end_ = 0;
  std::atomic<std::int64_t> grants_end_ = 0;
  std::atomic<std::uint64_t> settled_index_ = 0;
  std::deque<applied_index> unsettled_;

  std::mutex mutex_;  // for changes of the next two, and reads on other threads
  std::uint64_t grant_period_ = 0;
  std::shared_ptr<const session_view> view_ = std::make_shared<const session_view>();
};

}  // namespace casty::cluster
