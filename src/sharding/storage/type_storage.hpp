/// @file
/// The stored events of one type on this node: their layout, and the access of the owned shards.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "casty/sharding/detail/shard_token.hpp"
#include "cluster/services/node_services.hpp"
#include "sharding/storage/shard_storage.hpp"
#include "sharding/type_limits.hpp"
#include "sharding/walk/walk_signals.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

class type_projections;
struct deletion_order;
struct deletion_requests;

using token_ptr = std::shared_ptr<const detail::shard_token>;

/// A type, as one of its hosts describes it. New fields come last.
struct type_description {
  static constexpr fixed_name stored_name{"casty.type_description"};

  storage_layout layout = {};
  bool awaits_import = false;
  bool has_other_journal = false;      // entities or remembered ids are outside of the parts
  bool has_stray_descendants = false;  // likewise
  std::vector<std::string> projections = {};
  // About the host's file.
  std::vector<std::string> replicated_types = {};  // that have entities
  bool has_plain_events = false;                   // and no type without replicas uses the file
  std::string damage = {};
  bool is_waiting = false;  // a shard of the host waits for an import, or for its end
};

/// @thread  Any, after `spawn`.
class type_storage : public std::enable_shared_from_this<type_storage> {
 public:
  /// Completes `type`, like `choose_storage`.
  ///
  /// @throws  `casty::error` with bad_argument.
  type_storage(clustered_actor_system& node, detail::shard_type_options& type,
               const type_settings& settings, std::shared_ptr<detail::entity_meter> meter);

  /// As in `shard_storage`.
  void spawn(clustered_actor_system& node, const replication::shard_hooks& hooks);
  void stop() const;

  [[nodiscard]] clustered_actor_system& node() const noexcept { return *node_; }
  [[nodiscard]] type_projections& projections() const noexcept { return *running_projections_; }
  [[nodiscard]] shard_storage& shards() const noexcept { return *shards_; }
  /// Null if the type may begin empty.
  [[nodiscard]] rename_guard* renaming() const noexcept { return renaming_.get(); }
  [[nodiscard]] type_limits& limits() const noexcept { return *limits_; }
  [[nodiscard]] walk_signals& walk() const noexcept { return *walk_; }
  [[nodiscard]] const storage_layout& layout() const noexcept { return layout_; }
  [[nodiscard]] const cluster::node_services& services() const noexcept { return *services_; }
  /// Whether a shard opens only with `part_status::is_released`.
  [[nodiscard]] bool awaits_import() const noexcept {
    return services_->has_import_option() && layout_.is_durable();
  }
  /// See prefix_check.hpp.
  [[nodiscard]] bool checks_prefix_in_streams() const noexcept {
    return searches_for_prefix_ && layout_.has_streams();
  }
  /// The program builds the `entity_id`. See naming_check.hpp.
  [[nodiscard]] bool checks_naming() const noexcept { return checks_naming_; }
  /// As in `sharding_options`.
  [[nodiscard]] bool starts_empty() const noexcept { return starts_empty_; }
  /// The journal that an actor names to have its events in the parts.
  [[nodiscard]] journal named_journal() const { return journal_ ? *journal_ : in_memory_journal(); }
  [[nodiscard]] type_description describe() const;
  /// The types of this node that have the same `sharding_options::journal`, and no replicas.
  [[nodiscard]] std::vector<std::shared_ptr<type_storage>> neighbours() const;
  /// An actor with a token of this type names that journal.
  void note_use(const journal& own);
  void note_descendant(const journal& own);
  /// Whether an event-sourced descendant has started whose data no erasure can find.
  [[nodiscard]] bool hides_descendants() const noexcept {
    return has_descendants_ && layout_.descendant_separator.empty();
  }
  /// An entity or a descendant is event-sourced, so the replicas have a use.
  void note_events() noexcept {
    lacks_events_.store(false, std::memory_order_relaxed);
    has_events_.store(true, std::memory_order_relaxed);
  }
  /// See `type_settings`.
  [[nodiscard]] bool passivates_all() const noexcept { return passivates_all_; }
  /// Whether entities of another type on this node may use the same names in a journal.
  [[nodiscard]] bool has_rivals() const;
  /// Call it when an entity starts. If it returns true, call `end_event_check` some time later.
  [[nodiscard]] bool begin_event_check() noexcept {
    return lacks_events_ && !is_checking_events_.exchange(true);
  }
  /// Warns once of replicas without events, if that entity has run.
  void end_event_check(bool has_run);
  /// Call it for a descendant whose name lacks the prefix.
  [[nodiscard]] bool is_first_unprefixed() noexcept { return !has_unprefixed_.exchange(true); }
  /// False if the type has a projection with this name already.
  [[nodiscard]] bool add_projection(const std::string& name);
  /// The projections that any member runs.
  [[nodiscard]] std::set<std::string> running_projections() const;
  /// Spawns the actor at the first call for a part. Empty if the node terminates.
  [[nodiscard]] std::optional<actor_ref<deletion_requests>> deletion_gate(std::uint32_t part);
  /// See event_deleter.hpp. Spawns that actor at the first call.
  void delete_in_batches(deletion_order&& order);

  /// Gives a new token its `shard_access`.
  void adopt(std::uint32_t shard, const std::shared_ptr<detail::shard_token>& token,
             const detail::actor_handle& shard_actor);
  /// Null if this node does not own the shard.
  [[nodiscard]] token_ptr token_of(std::uint32_t shard) const;
  /// Of all shards that this node owns.
  [[nodiscard]] std::vector<token_ptr> tokens() const;
  /// Reads the status for a token that has none yet; for a null token, that of all owned shards.
  void read_status(token_ptr token, reply_to<journal_status> done) const;

 private:
  void check_prefix() const;

  clustered_actor_system* node_;
  std::shared_ptr<type_projections> running_projections_;
  std::shared_ptr<rename_guard> renaming_;
  std::unique_ptr<shard_storage> shards_;
  const cluster::node_services* services_;
  std::optional<journal> journal_;  // of the options
  storage_layout layout_;
  bool searches_for_prefix_;
  bool checks_naming_;
  bool starts_empty_;
  std::unique_ptr<type_limits> limits_;
  std::unique_ptr<walk_signals> walk_ = std::make_unique<walk_signals>();
  std::atomic<bool> has_other_journal_ = false;
  std::atomic<bool> has_descendants_ = false;
  std::atomic<bool> has_stray_descendants_ = false;
  std::atomic<bool> has_unprefixed_ = false;
  std::atomic<bool> lacks_events_;  // although the user has chosen replicas for this type
  std::atomic<bool> is_checking_events_ = false;
  std::atomic<bool> has_events_ = false;
  bool passivates_all_;
  detail::actor_handle reader_;
  detail::actor_handle server_;

  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<const detail::shard_token>> tokens_;
  std::set<std::string> projections_;
  std::map<std::uint32_t, detail::actor_handle> deletion_gates_;  // by part
  detail::actor_handle deleter_;
};

/// Null if this node does not use the type.
[[nodiscard]] std::shared_ptr<type_storage> find_storage(detail::shard_directory& directory,
                                                         const std::string& type);

/// For the actors of a `sharded_ref`, which may outlive its node.
///
/// @throws  `casty::error` with system_terminated.
[[nodiscard]] std::shared_ptr<type_storage> storage_behind(const detail::shard_actors& shards);

}  // namespace casty::sharding
