/// @file
/// Options of distributed data, and of its structures.
///
/// Includes cereal.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "casty/core/duration.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/replication/options.hpp"  // IWYU pragma: export

namespace casty {

/// Options of `clustered_actor_system::distributed`. All nodes must use the same `num_shards` and
/// `role`, and the same kind of journal. `[actors.NAME]` in the configuration provides `num_shards`
/// and `replication` if they are not set here.
struct distributed_options {
  /// The name of the sharded type. Empty: "data", or "journaled-data" with a journal.
  std::string name = {};
  /// A SQLite file or memory keeps this node's copies. PostgreSQL, or a journal of your own, is
  /// shared by all nodes, and has no replicas. Empty: the node's `storage`, or else memory.
  std::optional<casty::journal> journal = {};
  /// From 1 to 4,096, and 16 by default; it cannot change while data exists. Fewer shards give
  /// larger batches. A shard refuses new data when it has 64 MB.
  std::optional<std::uint32_t> num_shards = {};
  /// As for entities, but with 2 replicas by default, and at least 1.
  replication_options replication = {};
  /// Only members with this role keep data; the others use it. Empty: all.
  std::string role = {};
};

/// A text of up to 256 bytes. Unlike a `std::string`, it has no destructor, so g++ 12 compiles
/// `structure_options` correctly within a `co_await`.
class party_name {
 public:
  party_name() = default;
  template <std::convertible_to<std::string_view> Text>
  party_name(const Text& text) : size_(std::string_view(text).size()) {
    std::string_view(text).copy(bytes_.data(), bytes_.size());
  }

  /// Of the whole text. A handle refuses a longer one than it can keep.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  [[nodiscard]] std::string_view view() const noexcept {
    return std::string_view(bytes_.data(), bytes_.size()).substr(0, size_);
  }

 private:
  std::array<char, 256> bytes_ = {};
  std::size_t size_ = 0;
};

struct structure_options {
  /// A map or set is spread over so many shards, or over all if there are fewer. With 1, its `size`
  /// and `destroy` are linearizable, too. All nodes must give the same number. Other structures are
  /// in one shard.
  std::uint32_t shards = 100;
  /// For each operation that does not wait for others. The default is longer than a failover.
  duration timeout = duration::seconds(15);
  /// The name under which this handle arrives at a barrier. Empty: the address of the node.
  party_name party = {};
  /// A handle reads values to which a later program has added fields. But its `put`,
  /// `compare_and_set`, `dequeue` and `reserve` fail for them with schema_mismatch, so that the
  /// fields are not lost. This option accepts their loss.
  bool drops_unknown_fields = false;

  // For queues. Each option applies to the operations of this handle, and 0 means no limit.

  /// `enqueue` fails with full, or waits, if the queue has so many elements. Reserved and delayed
  /// elements count, and failed ones do not.
  std::uint64_t capacity = 0;
  /// A reservation ends after this time, unless `reservation::extend` renews it.
  duration reserve_for = {};
  /// An element moves to `distributed_queue::failed` after so many reservations without `ack`.
  std::uint32_t attempts_max = 25;
};

struct enqueue_options {
  /// The element joins the end of the queue only after this time.
  duration delay = {};
  /// The time to wait for `structure_options::capacity`. Producers that wait are served in order.
  duration wait = {};
};

}  // namespace casty
