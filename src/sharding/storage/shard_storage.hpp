/// @file
/// The one interface between the shards of a type and their events: in a journal that the entities
/// use directly, or in replicated streams.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "casty/sharding/sharded.hpp"
#include "persistence/admission.hpp"
#include "replication/replicated_type.hpp"
#include "sharding/storage/rename_guard.hpp"
#include "sharding/storage/storage_layout.hpp"
#include "sharding/type_settings.hpp"

namespace casty::sharding {

/// @thread  Any, after `connect`.
class shard_storage {
 public:
  shard_storage() = default;
  shard_storage(const shard_storage&) = delete;
  shard_storage& operator=(const shard_storage&) = delete;
  virtual ~shard_storage() = default;

  /// Sets the kind and the parts.
  virtual void describe(storage_layout& layout) const = 0;
  /// Comes before `shard_directory::open`.
  ///
  /// @throws  `casty::error` with bad_argument.
  virtual void spawn(clustered_actor_system& node, const replication::shard_hooks& hooks) = 0;
  /// Comes after `shard_directory::open`.
  virtual void connect() = 0;
  /// Undoes `spawn`, also one that has failed.
  virtual void stop() const = 0;
  /// This node has become a member.
  virtual void member_joined() const = 0;
  /// Shows all members why shards of this node are closed. Empty: none is.
  virtual void report_closure(std::string reason) const = 0;

  /// See `shard_access::admit`.
  virtual void admit(detail::admission_request request) const = 0;
  /// The epoch in which a shard may serve. Null: in each one. A pointer saves a call per message.
  [[nodiscard]] virtual const std::atomic<std::uint64_t>* ready_epoch(
      std::uint32_t shard) const = 0;
  /// Like `shard_directory::release`, after the open writes of the shard.
  virtual void release(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) const = 0;

  /// The journal with the events of all shards. Empty if the type has none, or has replicas.
  [[nodiscard]] virtual const std::optional<journal>& shared_journal() const noexcept = 0;
  /// Null if the type has no replicas.
  ///
  /// @param token  Of the owner. It outlives the use of the stream.
  [[nodiscard]] virtual std::shared_ptr<replication::stream_journal> stream_of(
      std::uint32_t /*shard*/, const detail::fencing_token& /*token*/) const {
    return nullptr;
  }
  /// Whether one of these two has the events of an actor that names this journal.
  [[nodiscard]] virtual bool has_events_of(const journal& own) const = 0;
  /// Whether the events of such an actor stay with their shard, which fixes the number of shards.
  [[nodiscard]] virtual bool binds_to_shards(const journal& own) const = 0;
  /// See `wake_host`.
  [[nodiscard]] virtual bool may_lose_commits() const noexcept { return false; }
  /// As in `replicated_type`.
  [[nodiscard]] virtual bool replicates_descendant(const journal& /*own*/) const { return false; }
  /// See `sharded_ref::events_of`.
  virtual void read(std::uint32_t shard, std::uint64_t previous, std::size_t count_max,
                    const reply_to<event_stream_page>& done) const = 0;
};

/// Chooses the implementation, and completes `type` with the choice.
///
/// @param renaming  May be null.
/// @throws          `casty::error` with bad_argument.
[[nodiscard]] std::unique_ptr<shard_storage> choose_storage(clustered_actor_system& node,
                                                            detail::shard_type_options& type,
                                                            const type_settings& settings,
                                                            std::shared_ptr<rename_guard> renaming);

}  // namespace casty::sharding
