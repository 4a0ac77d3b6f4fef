/// @file
/// The operations of a client on their way to the data shards: a lane of numbered batches for each
/// shard. It has no I/O.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ddata/client/structure.hpp"
#include "ddata/format/messages.hpp"

namespace casty::ddata {

struct open_batch {
  std::uint64_t id = 0;  // unique in the client
  std::uint64_t number = 0;
  std::vector<operation> operations = {};
  std::string bytes = {};
  bool may_run_again = false;  // so no later batch is sent before its replies
  bool has_replies = false;
  data_replies replies = {};  // they wait for those of earlier batches
};

struct batch_lane {
  std::deque<operation> unsent;
  std::deque<open_batch> open;
  std::uint64_t next_number = 0;

  // After a failure, the open batches are sent again at `retry_at`, and new ones wait until then.
  // Without a failure, a probe is sent at that time.
  duration retry_at = duration::max();
  std::uint64_t attempt = 0;
  std::int64_t probes = 0;  // since the last reply or repetition
  bool has_failed = false;
  std::string last_failure;  // since the last reply

  std::uint64_t notices_seen = 0;
  bool is_watching = false;
  duration watch_at = {};  // the pause after a failed watch ends

  bool is_changed = false;
};

class batch_lanes {
 public:
  /// Decides whether an operation still has to be sent.
  using filter = std::function<bool(const operation&)>;

  explicit batch_lanes(std::uint32_t num_shards) : lanes_(num_shards) {}

  [[nodiscard]] std::uint32_t size() const noexcept {
    return static_cast<std::uint32_t>(lanes_.size());
  }
  [[nodiscard]] batch_lane& operator[](std::uint32_t shard) noexcept { return lanes_[shard]; }

  void add(operation&& added) {
    mark_changed(added.shard);
    lanes_[added.shard].unsent.push_back(std::move(added));
  }
  /// For an operation that the shard has not executed, or the second step of one.
  void add_first(operation&& added) {
    mark_changed(added.shard);
    lanes_[added.shard].unsent.push_front(std::move(added));
  }
  void mark_changed(std::uint32_t shard) {
    if (!std::exchange(lanes_[shard].is_changed, true)) {
      changed_.push_back(shard);
    }
  }
  [[nodiscard]] bool has_changes() const noexcept { return !changed_.empty(); }
  /// Exchanges the list with an empty one.
  void take_changed(std::vector<std::uint32_t>& shards) noexcept;

  /// Whether an operation without `is_late` is unsent or open.
  [[nodiscard]] bool has_early() const noexcept;

  /// Opens the next batch, if one is due.
  [[nodiscard]] open_batch* begin_batch(std::uint32_t shard, const filter& is_needed);
  /// Fails the operations whose deadline has passed, and drops unsent ones that have ended. Returns
  /// the next deadline.
  [[nodiscard]] duration expire(std::uint32_t shard, duration now, const filter& is_needed,
                                const std::function<std::string()>& reason);
  /// Fails all operations, and begins again with batch 0.
  void reset(errc failure, std::string_view reason);

 private:
  std::vector<batch_lane> lanes_;
  std::vector<std::uint32_t> changed_;
  std::uint64_t last_id_ = 0;
};

}  // namespace casty::ddata
