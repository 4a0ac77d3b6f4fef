/// @file
/// The replication of one type on this node, as sharding uses it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/runtime/log.hpp"
#include "replication/chosen_options.hpp"
#include "replication/shard_journal.hpp"

namespace casty::cluster {
struct node_services;
}  // namespace casty::cluster

namespace casty::streams {
class stream_store;
}  // namespace casty::streams

namespace casty::replication {

/// For each shard, the epoch in which its entities may use the stream on this node; 0: none.
using ready_epochs = std::vector<std::atomic<std::uint64_t>>;

/// The calls of the replicator to the shard actors.
struct shard_hooks {
  std::function<void(std::uint32_t shard)> became_ready;
  std::function<void(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to)> hand_off;
};

/// @thread  Any, after `connect`.
class replicated_type {
 public:
  /// @param store  Keeps the copies. Empty: memory.
  replicated_type(clustered_actor_system& node, detail::shard_type_options type,
                  const chosen_options& options, const std::optional<journal>& store);

  /// Opens the store, and spawns the replicator.
  ///
  /// @throws  `casty::error` with bad_argument.
  void spawn(clustered_actor_system& node, shard_hooks hooks);
  /// Comes after `shard_directory::open`.
  void connect();
  /// Undoes `spawn`.
  void stop() const;

  [[nodiscard]] const std::atomic<std::uint64_t>& ready_epoch(std::uint32_t shard) const {
    return (*ready_)[shard];
  }
  [[nodiscard]] std::shared_ptr<stream_journal> stream_of(std::uint32_t shard,
                                                          const detail::fencing_token& token) const;
  [[nodiscard]] bool is_durable() const noexcept { return is_durable_; }
  [[nodiscard]] bool may_lose_commits() const noexcept { return options_.rules.min_acks == 0U; }
  /// For a journal that can keep streams.
  [[nodiscard]] bool is_journal_of_type(const journal& local) const noexcept;
  /// Whether the stream of its shard replaces the journal of an entity.
  ///
  /// @throws  `casty::error` with bad_argument if the journal would keep the events on this node.
  [[nodiscard]] bool replaces(const journal& own) const;
  /// Whether the stream can replace the journal of a descendant of an entity.
  ///
  /// @throws  Like `replaces`.
  [[nodiscard]] bool replicates_descendant(const journal& own) const;
  /// Like `shard_directory::release`, after the open writes of the shard.
  void release(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) const;
  /// Like `event_journal::read`, at the primary of the shard.
  void read(std::uint32_t shard, std::uint64_t previous, std::size_t count_max,
            const reply_to<event_stream_page>& done) const;

 private:
  logger log_;
  const cluster::node_services* services_;
  detail::shard_type_options type_;
  chosen_options options_;
  journal store_;
  bool is_durable_;
  std::shared_ptr<ready_epochs> ready_;
  detail::actor_handle replicator_;
  mutable std::atomic<bool> has_noted_direct_use_ = false;
};

}  // namespace casty::replication
