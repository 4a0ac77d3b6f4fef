/// @file
/// The way from the entities of a shard to its wake list, which the shard actor opens on demand.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "casty/sharding/detail/shard_token.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::sharding {

class type_storage;

/// @thread  Any.
class shard_wakes final : public detail::wake_host {
 public:
  /// @param token  Owns this object.
  shard_wakes(const type_storage& type, const detail::shard_token& token,
              const detail::actor_handle& shard_actor) noexcept;

  void restart_backoff(detail::wall_ms now) const noexcept { backoff_since_ = now; }
  /// Whether an entity has wanted to save a default snapshot under this token.
  [[nodiscard]] bool needs_cache() const noexcept { return needs_cache_; }
  /// For the walk.
  void admit_cache() const;

  void check_journal(const journal& own) const override;
  [[nodiscard]] bool may_lose_commits() const noexcept override;
  [[nodiscard]] detail::wall_ms owned_since() const noexcept override { return owned_since_; }
  [[nodiscard]] detail::wall_ms backoff_since() const noexcept override { return backoff_since_; }
  [[nodiscard]] bool is_paused() const noexcept override;
  [[nodiscard]] detail::entity_meter& meter() const noexcept override;
  [[nodiscard]] bool follows_failure() const noexcept override { return token_->follows_failure; }
  [[nodiscard]] bool is_closing() const noexcept override { return token_->is_closing; }
  [[nodiscard]] bool is_gone() const noexcept override;
  [[nodiscard]] bool has_peers() const override;
  [[nodiscard]] std::uint64_t process() const noexcept override;
  [[nodiscard]] const detail::message_limits& limits() const noexcept override;
  void announce(const detail::actor_handle& entity,
                detail::announcement&& announced) const override;
  void found_work(const detail::actor_handle& entity) const override;
  void send(const detail::actor_handle& entity,
            const detail::stored_delivery& delivery) const override;
  void dropped(const detail::actor_handle& entity,
               const detail::delivery_number& number) const override;
  void fires(const detail::actor_handle& entity) const override;
  void count_hold() const noexcept override;
  void prepare_erasure(const detail::actor_handle& entity, std::uint64_t erased_at,
                       reply_to<journal_status> done) const override;
  void review_erasure(const detail::actor_handle& entity) const override;
  void erased(const detail::actor_handle& entity) const override;
  [[nodiscard]] bool hides_descendants() const noexcept override;
  void check_projections() const override;
  [[nodiscard]] bool admits_cache() const noexcept override;
  void await_cache(reply_to<bool> admitted) const override;
  void request_walk(const std::string& id) const override;

 private:
  const type_storage* type_;
  const detail::shard_token* token_;
  detail::actor_handle shard_actor_;
  detail::wall_ms owned_since_;
  mutable std::atomic<detail::wall_ms> backoff_since_ = owned_since_;
  mutable std::atomic<bool> needs_cache_ = false;
  mutable std::atomic<bool> admits_cache_ = false;
  mutable std::mutex mutex_;
  mutable std::vector<reply_to<bool>> awaiting_cache_;
};

}  // namespace casty::sharding
