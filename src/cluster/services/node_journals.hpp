/// @file
/// The facts that the members share about the journals of their entities, as gossip records: which
/// journals they use, and which earlier clusters may not use them any more.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster/members.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The record of one member about one type. Further fields may be added at the end.
struct journal_record {
  std::uint64_t cluster_id = 0;
  bool is_checked = false;       // the member has `sharding_options::journal`
  std::uint64_t checked_id = 0;  // of that journal; 0: not known yet
  std::vector<std::uint64_t> journal_ids = {};
  std::vector<std::uint64_t> successors = {};  // keys of the claims that have replaced this cluster
  std::vector<std::uint64_t> overruled = {};   // those of them that an operator has overruled
  std::string problem = {};                    // for the errors of asks

  friend bool operator==(const journal_record&, const journal_record&) = default;
};

/// The record of one member about a database that may be the wrong one for a type. Both numbers are
/// ids of journals, or 0. Further fields may be added at the end.
struct database_record {
  std::uint64_t found_empty = 0;  // the member has recently stored the type's first claim there
  std::uint64_t disputed = 0;     // it was found empty, but the member's own database has data

  friend bool operator==(const database_record&, const database_record&) = default;
};

/// The worst progress of a projection among the parts of one member.
struct projection_lag {
  std::int64_t seconds = 0;
  std::string problem = {};

  friend bool operator==(const projection_lag&, const projection_lag&) = default;
};

/// The record of one member about the projections of one type. Further fields may be added at the
/// end. Part N runs at the owner of shard N.
struct projection_record {
  std::uint32_t parts = 0;
  std::map<std::string, projection_lag> projections = {};

  friend bool operator==(const projection_record&, const projection_record&) = default;
};

/// The seconds for which deletions of one member have waited, by the name of the projection.
using deletion_holds = std::map<std::string, std::int64_t>;
/// A longer hold is a finding.
inline constexpr std::int64_t reported_hold_seconds = 60;

/// This node as the holder of claims. All numbers are 0 while it is not a member.
struct claimant {
  member_id member = 0;
  std::uint64_t cluster_id = 0;
  std::uint64_t origin = 0;  // see `cluster_id_of`
  std::uint64_t take_overs = 0;
  std::uint64_t newest_epoch = 0;
};

/// The members that host a type, as this node knows them.
struct type_hosts {
  bool is_user = false;  // this node
  bool is_host = false;
  bool has_hosts = false;
  bool has_checked_host = false;
  bool is_newest_host = false;
  std::string address = {};      // of the oldest other host that has published a `checked_id`
  std::uint64_t journal_id = 0;  // that id
};

/// Another host of a type, and the ids of the journals that it has published.
struct host_journals {
  member_id member = 0;
  std::string address = {};
  bool is_older = false;  // than this node, as a host
  std::vector<std::uint64_t> journal_ids = {};
};

/// @thread  The network's, except where noted.
class node_journals {
 public:
  using exclusion_handler = std::function<void(const std::string& type)>;
  using files_handler = std::function<void(std::set<std::string> addresses)>;

  node_journals(net::transport& transport, service_host& host)
      : transport_(transport), host_(host) {}

  /// The handler is called when `excluded_hosts` of a type may have changed.
  void on_exclusion(exclusion_handler handler) { on_exclusion_ = std::move(handler); }
  /// The members that must get no shards of the type: see `publish_exclusion`.
  [[nodiscard]] std::set<member_id> excluded_hosts(const std::string& type) const;
  void update(const cluster_state& agreed, member_id self);
  /// @returns  False for a record of another feature.
  bool record_changed(member_id writer, const std::string& key, const std::string* value);
  void member_ended(const member_ending& ending);
  void publish(const std::string& type, journal_record record);
  /// The decision of an operator. False if no member has found another cluster in a journal.
  [[nodiscard]] bool overrule_successors(const std::string& type);

  // From any thread.

  [[nodiscard]] claimant self() const;
  [[nodiscard]] type_hosts hosts_of(const std::string& type) const;
  /// The oldest one first.
  [[nodiscard]] std::vector<host_journals> other_hosts_of(const std::string& type) const;
  /// This node is a host, but runs no entities, because another host has them in another journal.
  /// The agreed log cannot withdraw a host.
  void publish_exclusion(const std::string& type, bool is_excluded);
  /// Whether this cluster may take a journal back from the cluster that has this claim.
  [[nodiscard]] bool may_replace(const std::string& type, std::uint64_t cluster_id,
                                 std::uint64_t claim_key) const;
  /// Empty if the member has published none.
  [[nodiscard]] journal_record record_of(const std::string& type, member_id member) const;
  /// The problem of one of the members, with its address. Empty if none has one.
  [[nodiscard]] std::string problem_of(const std::string& type) const;
  void publish_projections(const std::string& type, projection_record record);
  [[nodiscard]] std::map<member_id, projection_record> projections_of(
      const std::string& type) const;
  void publish_holds(const std::string& type, deletion_holds holds);
  /// The longest ones among all members.
  [[nodiscard]] deletion_holds holds_of(const std::string& type) const;
  /// The node at this address has used its file for pinned shards. All members repeat that, so it
  /// is known as long as one of them runs.
  void publish_pinned_file(const std::string& type, const std::string& address);
  /// Publishes the files that this node knows from its disk, even if there are none.
  ///
  /// @param on_change  Gets all known files on the network's thread, while this member lives.
  void share_pinned_files(const std::string& type, std::set<std::string> addresses,
                          files_handler on_change);
  /// Whether each other member at one of these addresses has published the files that it knows.
  [[nodiscard]] bool have_shared_files(const std::string& type,
                                       const std::vector<std::string>& addresses) const;
  [[nodiscard]] bool has_pinned_file(const std::string& type, const std::string& address) const;
  /// Whether that fact would outlast this node. Also true without other members.
  [[nodiscard]] bool is_pinned_file_repeated(const std::string& type,
                                             const std::string& address) const;
  /// Whether records of each other member have arrived since this node has joined.
  [[nodiscard]] bool has_all_records() const;
  void publish_database(const std::string& type, database_record record);
  /// The records of the other members, by their addresses.
  [[nodiscard]] std::map<std::string, database_record> databases_of(const std::string& type) const;

 private:
  struct known_type {
    bool is_user = false;
    std::vector<member_id> hosts = {};
    journal_record own = {};
    std::map<member_id, journal_record> others = {};
    bool is_excluded = false;
    std::set<member_id> excluded = {};  // of the others
    projection_record own_projections = {};
    std::map<member_id, projection_record> projections = {};  // of the others
    std::map<member_id, deletion_holds> holds = {};           // 0: of this node
    std::set<std::string> pinned_files = {};
    std::set<std::string> repeated_files = {};  // those that another member has published
    std::set<member_id> file_sharers = {};      // the others that have published such a record
    files_handler on_files = {};
    std::map<member_id, database_record> databases = {};
  };

  void note_writer(member_id writer, bool has_records);
  /// This node has left its cluster for another one, so the claims of that cluster do not count.
  void cluster_given_up(std::uint64_t cluster_id);
  void add_pinned_files(const std::string& type, std::set<std::string> addresses);
  void write_pinned_files(const std::string& type);
  /// The records of this cluster, the own one first. The caller holds the lock.
  [[nodiscard]] std::vector<std::pair<member_id, const journal_record*>> records_of(
      const std::string& type) const;

  net::transport& transport_;
  service_host& host_;
  exclusion_handler on_exclusion_ = [](const std::string& /*type*/) {};

  mutable std::mutex mutex_;  // only the network's thread changes the members below
  claimant self_;
  std::map<member_id, std::string> addresses_;
  std::set<member_id> writers_;  // whose records have arrived
  std::map<std::string, known_type> types_;
  std::map<member_id, std::vector<std::uint64_t>> given_up_;  // ids of clusters; 0: by this node
};

}  // namespace casty::cluster
