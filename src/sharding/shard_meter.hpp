/// @file
/// Measures one shard on one node: its waiting messages, and a sample of their entities.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace casty::detail {
struct entity_meter;
}  // namespace casty::detail

namespace casty::sharding {

/// @thread  The one of the shard actor.
class shard_meter {
 public:
  shard_meter(std::shared_ptr<detail::entity_meter> of_type, std::uint32_t shard) noexcept;
  shard_meter(const shard_meter&) = delete;
  shard_meter& operator=(const shard_meter&) = delete;
  ~shard_meter();

  /// Call it for each message. If it returns true, `sample` must follow.
  [[nodiscard]] bool is_sampled() noexcept { return --until_sample_ == 0; }
  /// A message that only passes through counts on the node that owns the shard.
  void sample(const std::string& id, bool is_owner);
  void entity_started() noexcept;
  void entity_ended() noexcept;
  /// Logs a queue whose size has doubled.
  void set_waiting(std::size_t messages) {
    if (messages != waiting_) [[unlikely]] {
      change_waiting(messages);
    }
  }

 private:
  static constexpr std::size_t logged_queue_min = 1000;

  void choose_sample() noexcept;
  void change_waiting(std::size_t messages);

  std::shared_ptr<detail::entity_meter> of_type_;
  std::uint32_t random_;
  std::uint32_t until_sample_ = 0;
  std::int64_t running_ = 0;
  std::size_t waiting_ = 0;
  std::size_t log_at_size_ = logged_queue_min;
};

}  // namespace casty::sharding
