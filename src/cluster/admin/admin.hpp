/// @file
/// The status of a node and its cluster for operators, and their changes of the membership.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/admin/cluster_report.hpp"
#include "cluster/admin/copy_admin.hpp"
#include "cluster/admin/data_admin.hpp"
#include "cluster/admin/listing_admin.hpp"
#include "cluster/admin/member_contact.hpp"
#include "cluster/admin/missing_members.hpp"
#include "cluster/admin/transfer_admin.hpp"
#include "cluster/driver/membership_driver.hpp"
#include "cluster/services/node_journals.hpp"
#include "cluster/services/node_shards.hpp"
#include "net/peer/link_problem.hpp"

namespace casty::cluster {

/// The version of the requests, and of their replies.
inline constexpr std::string_view admin_version = "1";

/// @thread  The event loop.
class admin {
 public:
  struct settings {
    std::string cluster = {};  // its name
    std::string address = {};  // of this node
    std::uint32_t required_quorum = 0;
    std::function<unused_types()> unused = {};
    std::function<bool(const std::string& address)> has_bad_link = {};
    std::function<net::link_problems()> link_problems = {};
  };

  /// @param seeds   Outlives this object, like the other references.
  admin(settings chosen, const seed_names& seeds, membership_driver& driver,
        node_journals& journals, const node_shards& shards, copy_admin copies, data_admin data,
        transfer_admin transfers, listing_admin listings)
      : settings_(std::move(chosen)),
        seeds_(seeds),
        driver_(driver),
        journals_(journals),
        shards_(shards),
        copies_(std::move(copies)),
        data_(std::move(data)),
        transfers_(std::move(transfers)),
        listings_(std::move(listings)) {}

  void state_changed(duration now);
  void member_removed(duration now, const member& gone);
  /// This node is not a member any more.
  void membership_ended();
  /// Why it is not; a finding until this node has joined again.
  void explain_ending(std::string reason) { last_ending_ = std::move(reason); }
  void message_received(duration now, const std::string& from) { heard_at_[from] = now; }

  [[nodiscard]] const missing_members& missing() const noexcept { return missing_; }
  /// Names the missing voters, if the cluster cannot elect a leader. Otherwise empty.
  [[nodiscard]] std::string missing_majority(duration now) const;
  /// The same, or the failure of the store.
  [[nodiscard]] std::string blockage(duration now) const;

  // For admin_requests.hpp. These throw `request_refusal`, and the texts are JSON.
  [[nodiscard]] std::string status(duration now) const;
  [[nodiscard]] std::string describe_clients() const;
  [[nodiscard]] std::string describe_findings(duration now) const;
  void require_leader() const;
  void leave();
  void remove(const std::string& id);
  void form(std::vector<std::string> excluded);
  void take_over(duration now);
  void claim(const std::string& type);
  [[nodiscard]] copy_admin& copies() noexcept { return copies_; }
  [[nodiscard]] transfer_admin& transfers() noexcept { return transfers_; }
  [[nodiscard]] listing_admin& listings() noexcept { return listings_; }

  // For an observer.
  [[nodiscard]] observe::node_report report(duration now) const;
  [[nodiscard]] std::optional<observe::entity_place> place_of(duration now, const std::string& type,
                                                              std::uint32_t shard) const;
  /// Tells the other members where the inspector of this node listens.
  void announce_page(const std::string& host, std::uint16_t port);
  [[nodiscard]] data_admin& data() noexcept { return data_; }

 private:
  // The status of a member, and the time at which this node learned of it. The agreed state
  // contains no times.
  struct observation {
    member_status status = {};
    duration status_since = {};
    bool is_reachable = true;
    duration reachable_since = {};
  };
  // A reason for which this node, or its cluster, waits.
  struct obstacle {
    std::string_view reason;
    std::string text;
    std::vector<std::string> nodes = {};
  };

  [[nodiscard]] std::string describe(duration now, const member& described,
                                     const member_contact& contact) const;
  [[nodiscard]] std::vector<std::string> describe_shards(const member_contact& contact) const;
  /// For a member.
  [[nodiscard]] member_contact contact_at(duration now) const;
  [[nodiscard]] bool is_silent(duration now, const std::string& address) const;
  [[nodiscard]] bool has_lacked_leader(duration now) const;
  [[nodiscard]] std::string page_of(const member& owner) const;
  [[nodiscard]] std::string describe_missing(duration now) const;
  /// Empty if some shard of the type can serve this member.
  [[nodiscard]] std::string why_unusable(const spawned_type& type) const;
  void add_types(observe::node_report& report, duration now) const;
  void add_peers(observe::node_report& report, duration now) const;
  [[nodiscard]] std::vector<obstacle> obstacles(duration now) const;
  [[nodiscard]] std::vector<obstacle> membership_obstacles(duration now) const;
  [[nodiscard]] static obstacle disk_obstacle(const error& failure);
  [[nodiscard]] obstacle missing_leader(duration now) const;
  [[nodiscard]] std::optional<observe::finding> unreadiness(
      duration now, const std::vector<obstacle>& found) const;
  void require_raft(const std::string& command) const;

  const settings settings_;
  const seed_names& seeds_;
  membership_driver& driver_;
  node_journals& journals_;
  const node_shards& shards_;
  copy_admin copies_;
  data_admin data_;
  transfer_admin transfers_;
  listing_admin listings_;
  cluster_report cluster_report_;
  missing_members missing_;
  std::string last_ending_;
  std::map<member_id, observation> observations_;
  std::map<std::string, duration> heard_at_;  // by address
  bool has_met_quorum_ = false;
  mutable bool was_ready_ = false;  // then a change of the voters does not withdraw this member
};

}  // namespace casty::cluster
