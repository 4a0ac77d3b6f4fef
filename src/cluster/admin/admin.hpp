/// @file
/// Replies to the program `casty`, with which operators look at a cluster and change it.
///
/// A request is one line: `casty 1`, a command, and its arguments. The number is the version. The
/// reply is one line of JSON, with `version`, and with `error` if the node refuses the request.
///
///   status       the members and their shards as this node knows them, and why the cluster waits
///   findings     the `findings` of this node about its cluster, each with `kind` and `text`
///   clients      the `clients` that have a session, as this node knows them
///   leave        this node leaves its cluster
///   remove ID    another member leaves; the leader removes unreachable members by itself
///   form HOST:PORT...
///                the cluster forms without these founders, which do not run
///   take-over    this node continues the cluster without the lost majority
///   claim TYPE   the cluster takes the journals of a type back from a later cluster
///   recover TYPE [SHARDS...]
///                replicated shards continue without their absent stores
///   plan-recover TYPE [SHARDS...]
///                changes nothing; the reply has `shard_numbers` and `consequences` of `recover`
///   forget HOST:PORT
///                replicated types stop waiting for a host that is gone, or has no data
///   keep TYPE HISTORY, discard TYPE HISTORY
///                forked shards continue with that history, or their stores delete it
///   drain, cancel-drain
///                other stores replace the copies of this node
///   backup TYPE PATH
///                this node copies its store; `backups` in the status has the result
///   data         begins to list the distributed data; the reply has the number of that `survey`
///   data SURVEY  `data` in the reply has the list, or null until it is complete
///   transfer ORDER
///                begins an export, an import or `resume`, unless the same one `was_running`; the
///                reply describes the `transfer`
///   transfer-state ID
///                the reply describes that `transfer` again
///   entities ?type=TYPE
///                begins to list the ids of a type; the reply has the id of that `listing`
///   erase ?type=TYPE&id=ID
///                begins to erase an entity; that `listing` has the entity if it has existed
///   entities-page LISTING
///                the reply has the next `page`, or null until it has arrived
///
/// Requests return at once. Clients repeat `status` until the change has happened.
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
#include "cluster/admin/missing_members.hpp"
#include "cluster/admin/transfer_admin.hpp"
#include "cluster/driver/membership_driver.hpp"
#include "cluster/services/node_journals.hpp"
#include "cluster/services/node_shards.hpp"
#include "cluster/services/shard_allocator.hpp"

namespace casty::cluster {

/// @thread  The event loop.
class admin {
 public:
  struct settings {
    std::string cluster = {};  // its name
    std::string address = {};  // of this node
    std::uint32_t required_quorum = 0;
    std::function<bool(const std::string& address)> has_bad_link = {};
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

  /// Names the missing voters, if the cluster cannot elect a leader. Otherwise empty.
  [[nodiscard]] std::string missing_majority(duration now) const;
  /// The same, or the failure of the store.
  [[nodiscard]] std::string blockage(duration now) const;
  /// @param request  A line, without its end.
  [[nodiscard]] std::string reply(duration now, std::string_view request);

  // For an observer.
  [[nodiscard]] observe::node_report report(duration now) const;
  [[nodiscard]] std::optional<observe::entity_place> place_of(const std::string& type,
                                                              std::uint32_t shard) const;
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

  [[nodiscard]] std::string execute(duration now, const std::vector<std::string>& words);
  [[nodiscard]] std::string status(duration now) const;
  [[nodiscard]] std::string describe(duration now, const member& described) const;
  [[nodiscard]] std::vector<std::string> describe_shards() const;
  [[nodiscard]] std::string describe_clients() const;
  [[nodiscard]] std::string describe_missing(duration now) const;
  [[nodiscard]] std::string describe_findings(duration now) const;
  /// Empty if some shard of the type can serve this member.
  [[nodiscard]] std::string why_unusable(const spawned_type& type) const;
  void add_types(observe::node_report& report, duration now) const;
  void add_peers(observe::node_report& report, duration now) const;
  [[nodiscard]] std::vector<obstacle> obstacles(duration now) const;
  [[nodiscard]] std::vector<obstacle> membership_obstacles(duration now) const;
  [[nodiscard]] obstacle missing_leader(duration now) const;
  [[nodiscard]] std::optional<observe::finding> unreadiness(
      duration now, const std::vector<obstacle>& found) const;
  void require_leader() const;
  void require_raft(const std::string& command) const;
  void leave();
  void remove(const std::string& id);
  void form(std::vector<std::string> excluded);
  void take_over(duration now);
  void claim(const std::string& type);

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
