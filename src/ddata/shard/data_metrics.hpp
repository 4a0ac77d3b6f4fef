/// @file
/// The metrics of the queues, locks and topics in the data shards that this node owns. The reader
/// of the metrics visits the shards, so a shard computes nothing for them.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "casty/sharding/detail/shard_token.hpp"
#include "cluster/services/node_services.hpp"
#include "ddata/shard/shard_state.hpp"
#include "ddata/subscriber_meter.hpp"
#include "runtime/services/metric_list.hpp"

namespace casty::ddata {

class metered_shard;

/// @thread  Any.
class data_metrics final : public detail::metric_source {
 public:
  data_metrics(std::string type, const cluster::node_services& services) noexcept
      : type_(std::move(type)), services_(&services) {}

  void add_metrics(detail::metric_list& to) override;
  /// For each shard, whether it has its state in memory, and still belongs to this node.
  [[nodiscard]] std::vector<bool> started(std::size_t num_shards);
  [[nodiscard]] subscriber_meter& subscribers() noexcept { return subscribers_; }

 private:
  friend metered_shard;

  [[nodiscard]] std::vector<listed_structure> collect(std::size_t& feed_bytes);

  std::string type_;
  subscriber_meter subscribers_;
  const cluster::node_services* services_;  // valid while a shard is metered
  std::mutex mutex_;                        // comes before the mutex of a shard
  std::vector<metered_shard*> metered_;
};

/// Includes a shard in the metrics, as long as this object exists.
///
/// @thread  The shard's.
class metered_shard {
 public:
  metered_shard(data_metrics& metrics, std::uint32_t number, const shard_state& state,
                std::shared_ptr<const detail::shard_token> token);
  metered_shard(const metered_shard&) = delete;
  metered_shard& operator=(const metered_shard&) = delete;
  ~metered_shard();

  /// Each change of the claims or of the feed must run within this call.
  template <class Change>
  void change(duration now, const Change& run) {
    const std::lock_guard lock(mutex_);
    run();
    times_.note(state_->claims().last_position(), now);
  }
  [[nodiscard]] const position_times& times() const noexcept { return times_; }

 private:
  friend data_metrics;

  data_metrics* metrics_;
  std::uint32_t number_;
  std::shared_ptr<const detail::shard_token> token_;
  std::mutex mutex_;  // for changes of the following, and reads on other threads
  const shard_state* state_;
  position_times times_;
};

}  // namespace casty::ddata
