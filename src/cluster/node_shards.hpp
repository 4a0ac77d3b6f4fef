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
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/membership.hpp"
#include "cluster/node_journals.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// @thread  The network's, except for the functions of `shard_directory`.
class node_shards final : public casty::detail::shard_directory {
 public:
  /// Proposes a change. `change_ended` receives the token with the result.
  using propose_change = std::function<void(std::uint64_t token, const change& wanted)>;

  node_shards(logger log, net::transport& transport, std::vector<std::string> roles,
              propose_change propose)
      : log_(std::move(log)),
        transport_(transport),
        roles_(std::move(roles)),
        propose_(std::move(propose)),
        journals_(log_, transport) {}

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
  [[nodiscard]] node_journals& journals() noexcept { return journals_; }

  void record_changed(const membership& core, member_id writer, const std::string& key);
  [[nodiscard]] const shard_strategies& strategies() const noexcept { return strategies_; }
  /// @thread  Any.
  [[nodiscard]] bool is_used() {
    const std::lock_guard lock(mutex_);
    return !observers_.empty();
  }
  void set_lease(duration until) noexcept {
    acts_until_.store(until.count(), std::memory_order_release);
  }
  void lease_changed(bool is_valid);
  /// The state of the cluster has changed.
  void update(const membership& core);
  void move_requested(const shard_move& move);
  /// Returns false for the token of another user.
  bool change_ended(const cluster::change_ended& ended);
  /// This incarnation is not a member any more.
  void member_ended();

 private:
  struct open_type {
    casty::detail::shard_type_options options = {};
    std::shared_ptr<casty::detail::shard_observer> observer = {};
    std::uint64_t seen = 0;  // the index of the last change that the observer knows
    std::uint64_t refused =
        0;  // of the change after which the use of the type was refused; 0: never
    std::vector<shard_row> rows = {};
    std::uint64_t journal_change = 0;  // the token of an open `host` or `raise_epochs`; 0: none
    std::string table_obstacle = {};   // the part of `obstacle` that follows from the shard table
    std::string obstacle = {};
    std::unique_ptr<net::operation> warning = {};  // logs `table_obstacle` if it lasts
  };
  struct open_release {
    std::string type = {};
    std::uint32_t shard = 0;
    std::uint64_t epoch = 0;
  };

  void begin(const std::string& name, open_type& type);
  void begin_batch();
  void propose_use(const std::string& name, const open_type& type);
  void propose_for_journal(const std::string& name, const change& wanted);
  void find_table_obstacle(const cluster_state& state, const std::string& name, open_type& type);
  void report_obstacles();
  void report_members(const std::vector<member_id>& former_members);
  void update(const cluster_state& state, const std::string& name, open_type& type);

  logger log_;
  net::transport& transport_;
  std::vector<std::string> roles_;
  propose_change propose_;
  std::atomic<std::int64_t> acts_until_ = 0;
  node_journals journals_;

  member_id self_ = 0;
  bool has_lapsed_ = false;  // the member lease; stays set after a removal, until the next join
  std::map<std::string, open_type> types_;
  shard_strategies strategies_;
  std::uint64_t last_change_ = 0;  // the index of the newest command
  std::uint64_t last_token_ = 0;
  std::map<std::uint64_t, std::string> uses_;  // open `use_shards`, by token
  std::map<std::uint64_t, open_release> releases_;

  using shard_key = std::pair<std::string, std::uint32_t>;  // the type and the number
  std::map<shard_key, owner_change> waiting_moves_;
  std::set<shard_key> closing_;  // the current batch, without the shards released since
  shard_key last_closed_;
  std::size_t batch_size_ = 0;
  std::unique_ptr<net::operation> next_batch_;

  std::mutex mutex_;
  std::map<std::string, shard_definition> definitions_;  // of types that members use
  casty::detail::member_list members_ = std::make_shared<const std::vector<member_id>>();
  std::map<std::string, std::shared_ptr<casty::detail::shard_observer>, std::less<>> observers_;
};

}  // namespace casty::cluster
