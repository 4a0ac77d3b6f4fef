/// @file
/// Connects the shard actors of this node with the shard table of the cluster.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/services/hosted_types.hpp"
#include "cluster/services/node_copies.hpp"
#include "cluster/services/node_journals.hpp"
#include "cluster/services/shard_allocator.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The gossip record of a member with `cluster_options::awaits_import`.
inline constexpr const char* awaits_import_key = "casty\nawaits_import";

/// The addresses of the members that run a type.
struct placed_type {
  std::vector<std::string> hosts = {};
  std::vector<std::string> owners = {};  // by shard; empty: none
  std::string protocol = {};
  std::string loss = {};  // the reason why shards wait for absent copies, or for `recover`
};
using placed_types = std::map<std::string, placed_type>;

/// A type that this node has spawned.
struct spawned_type {
  std::string name;
  std::string table_obstacle;  // if not empty, no shard serves this node
  duration unchanged_for;      // since an obstacle has appeared, or an owner has changed
};

/// @thread  The network's, except for the functions of `shard_directory`.
class node_shards final : public casty::detail::shard_directory, public cluster_service {
 public:
  node_shards(logger log, net::transport& transport, std::vector<std::string> roles,
              service_host& host, node_copies& copies, node_journals& journals)
      : log_(std::move(log)),
        transport_(transport),
        roles_(std::move(roles)),
        host_(host),
        copies_(copies),
        journals_(journals) {
    copies_.on_obstacle([this] { report_obstacles(); });
    journals_.on_exclusion([this](const std::string& type) { choose_strategy(type); });
  }

  // shard_directory
  void open(const casty::detail::shard_type_options& type,
            std::shared_ptr<casty::detail::shard_observer> observer) override;
  [[nodiscard]] std::shared_ptr<casty::detail::shard_observer> find(std::string_view type) override;
  void release(const std::string& type, std::uint32_t shard, std::uint64_t epoch,
               std::uint64_t to) override;
  [[nodiscard]] bool is_member(std::uint64_t member) override;
  [[nodiscard]] bool has_lease() const noexcept override {
    return transport_.recent_boot_time().count() < acts_until_.load(std::memory_order_acquire);
  }

  // For the claims of journals, from any thread. A call has no effect while the change of an
  // earlier one is open.

  /// @param if_first  Only if the type has no host.
  void host(const std::string& type, bool if_first);
  void raise_epochs(const std::string& type, std::uint64_t floor);
  void publish(const std::string& type, journal_record record);
  [[nodiscard]] bool can_host(const std::string& role) const;

  // From any thread.

  [[nodiscard]] hosted_types& hosted() noexcept { return hosted_; }
  /// Others cannot predict it. In a simulation, it follows from the seed.
  [[nodiscard]] std::uint64_t secret_number() { return transport_.random(); }
  /// Sets the flag of a type on this member, and publishes it for the leader's clients.
  void mark_hosted(const std::string& type, bool is_hosted) {
    *hosted_.flag_of(type) = is_hosted;
    transport_.post([this, type, is_hosted] {
      host_.write_record(hosted_key(type),
                         is_hosted ? std::optional<std::string>("") : std::nullopt);
    });
  }
  /// Whether the cluster keeps the copies of a type in memory. Nothing before this node has joined.
  [[nodiscard]] std::optional<bool> is_in_memory(const std::string& type);
  /// The time that a hand-off of this type may wait for a backlog. It is the maximum unless this
  /// node leaves, or must give up its copies.
  [[nodiscard]] duration hand_off_limit(const std::string& type);
  /// A hand-off needs that time, so a leaving node should stay.
  void await_backlog() noexcept { awaits_backlog_ = leaves_since_ != INT64_MAX; }
  [[nodiscard]] bool awaits_backlog() const noexcept { return awaits_backlog_; }
  /// @param since  The beginning of the termination.
  void begin_leave(duration since) noexcept { leaves_since_ = since.count(); }
  /// Whether another member has `cluster_options::awaits_import`. No node owns shards of an empty
  /// journal before it has the records of the other hosts.
  [[nodiscard]] bool is_import_awaited() const noexcept { return is_import_awaited_; }
  /// The types that this node uses.
  [[nodiscard]] std::vector<std::string> type_names();
  /// Calls `done` on the network's thread, with all types of the cluster.
  void survey(std::function<void(placed_types)> done);

  [[nodiscard]] std::vector<spawned_type> spawned_types() const;
  [[nodiscard]] const shard_strategies& strategies() const noexcept { return strategies_; }

  /// @param failure  Of the log store; empty if it works. Errors of asks name it after a lapse.
  void store_changed(const std::string& failure);
  /// See `shard_observer::node_terminates`. From any thread.
  void node_terminates() {
    transport_.post([this] {
      for (const auto& [name, type] : types_) {
        type.observer->node_terminates();
      }
    });
  }
  /// See `shard_observer::finish`.
  void finish(const std::shared_ptr<casty::detail::shard_pass>& pass);
  /// For `shard_allocator`: see `finish_last_shards`.
  [[nodiscard]] const bool& has_busy_entities() const noexcept { return has_busy_entities_; }
  /// See `shard_observer::flush`.
  void flush(const std::shared_ptr<void>& hold);

  // cluster_service
  void state_changed(const cluster_state& state, member_id self) override;
  void lease_extended(duration until) override {
    acts_until_.store(until.count(), std::memory_order_release);
  }
  void lease_changed(bool is_valid) override;
  void record_changed(member_id writer, const std::string& key, const std::string* value) override;
  void received(const service_message& message) override;
  void member_ended(const member_ending& ending) override;

 private:
  struct open_type {
    casty::detail::shard_type_options options = {};
    std::shared_ptr<casty::detail::shard_observer> observer = {};
    std::uint64_t seen = 0;  // the index of the last change that the observer knows
    std::uint64_t refused =
        0;  // of the change after which the use of the type was refused; 0: never
    std::vector<shard_row> rows = {};
    std::vector<bool> is_tentative = {};
    bool has_reported_copies = false;
    bool has_journal_change = false;  // a `host` or `raise_epochs` is open
    std::string table_obstacle = {};  // the part of `obstacle` that follows from the shard table
    std::string obstacle = {};
    duration changed_at = {};                      // see `spawned_type`
    std::unique_ptr<net::operation> warning = {};  // logs `table_obstacle` if it lasts
  };

  void begin(const std::string& name, open_type& type);
  void move_requested(const shard_move& move);
  void propose_releases(const std::string& type);
  void begin_batch();
  void finish_last_shards(const cluster_state& state);
  void review_last_pass(unsigned begun, duration until);
  void propose_use(const std::string& name, const open_type& type);
  void propose_for_journal(const std::string& name, const change& wanted);
  void find_table_obstacle(const cluster_state& state, const std::string& name, open_type& type);
  void choose_strategy(const std::string& type);
  void report_obstacles();
  void report_members(const std::vector<member_id>& former_members);
  void update(const cluster_state& state, const std::string& name, open_type& type);

  logger log_;
  net::transport& transport_;
  std::vector<std::string> roles_;
  service_host& host_;
  node_copies& copies_;
  std::atomic<std::int64_t> acts_until_ = 0;
  std::atomic<std::int64_t> leaves_since_ = INT64_MAX;
  std::atomic<bool> awaits_backlog_ = false;
  std::set<member_id> awaiting_import_;
  std::atomic<bool> is_import_awaited_ = false;
  node_journals& journals_;

  member_id self_ = 0;
  bool has_lapsed_ = false;  // the member lease; stays set after a removal, until the next join
  bool has_busy_entities_ = false;
  std::shared_ptr<casty::detail::shard_pass> last_pass_;
  std::unique_ptr<net::operation> last_pass_timer_;
  std::string store_failure_;
  std::map<std::string, open_type> types_;
  shard_strategies strategies_;
  std::uint64_t last_change_ = 0;  // the index of the newest command

  using shard_key = std::pair<std::string, std::uint32_t>;  // the type and the number
  std::map<shard_key, owner_change> waiting_moves_;
  std::set<shard_key> closing_;  // the current batch, without the shards released since
  shard_key last_closed_;
  std::map<std::string, std::vector<owner_change>> releases_;  // behind the open one of a type
  std::size_t batch_size_ = 0;
  std::unique_ptr<net::operation> next_batch_;

  std::mutex mutex_;
  std::map<std::string, shard_definition> definitions_;  // of types that members use
  std::optional<std::set<std::string>> types_in_memory_;
  casty::detail::member_list members_ = std::make_shared<const std::vector<member_id>>();
  std::map<std::string, std::shared_ptr<casty::detail::shard_observer>, std::less<>> observers_;
  hosted_types hosted_;
};

}  // namespace casty::cluster
