#include "sharding/shard_meter.hpp"

#include <utility>

#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::sharding {

shard_meter::shard_meter(std::shared_ptr<detail::entity_meter> of_type,
                         std::uint32_t shard) noexcept
    : of_type_(std::move(of_type)), random_(shard * 0x9E3779B9U) {
  choose_sample();
}

shard_meter::~shard_meter() {
  of_type_->running -= running_;
  of_type_->waiting -= static_cast<std::int64_t>(waiting_);
}

void shard_meter::entity_started() noexcept {
  ++running_;
  of_type_->running.fetch_add(1, std::memory_order_relaxed);
  of_type_->starts.fetch_add(1, std::memory_order_relaxed);
}

void shard_meter::entity_ended() noexcept {
  --running_;
  of_type_->running.fetch_sub(1, std::memory_order_relaxed);
}

// A fixed distance could always meet the same entity of a repeating pattern. The numbers of the
// platform would change the runs of seeds.
void shard_meter::choose_sample() noexcept {
  random_ = random_ * 1664525U + 1013904223U;
  until_sample_ = 1 + (random_ >> 16U) % (2 * detail::entity_meter::sampling_interval - 1);
}

void shard_meter::sample(const std::string& id, bool is_owner) {
  choose_sample();
  const detail::worker& worker = *detail::worker::current();
  if (is_owner && worker.system.measures.is_observed.load(std::memory_order_relaxed)) {
    of_type_->busiest.add(worker.now, id, detail::entity_meter::sampling_interval);
  }
}

void shard_meter::change_waiting(std::size_t messages) {
  of_type_->waiting += static_cast<std::int64_t>(messages - std::exchange(waiting_, messages));
  const detail::worker& worker = *detail::worker::current();
  if (messages == 0) {
    log_at_size_ = logged_queue_min;
  } else if (messages >= log_at_size_ && of_type_->queue_log.allows(worker.now)) {
    log_at_size_ = 2 * messages;
    worker.system.log.write(log_level::warning, "the queue of a shard keeps growing",
                            {{"type", of_type_->type}, {"messages", messages}},
                            any_ref(handle_of(worker.running)).path());
  }
}

}  // namespace casty::sharding
