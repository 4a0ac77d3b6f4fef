/// @file
/// The access of one owner of a shard to its events, within the limits of exports and imports.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sharding/storage/type_storage.hpp"
#include "sharding/wake/shard_wakes.hpp"

namespace casty::sharding {

/// It belongs to a token, which the actors of the shard share as a constant.
///
/// @thread  Any.
class shard_access final : public detail::storage_host {
 public:
  shard_access(std::shared_ptr<type_storage> type, std::uint32_t shard, const token_ptr& token,
               const detail::actor_handle& shard_actor);

  [[nodiscard]] std::uint32_t part() const noexcept { return shard_ % type_->layout().parts; }
  /// The last one that was read.
  [[nodiscard]] part_status status() const;
  /// Sets the limits that follow from a status. Only the status reader calls it.
  void apply(const part_status& status) const;
  /// The reason for people why the shard is closed. Empty if it is open, or opens by itself.
  [[nodiscard]] std::string closure() const;
  /// Begins or ends `storage_limit::held`.
  void hold(bool is_held) const;
  /// Whether the positions are final: the shard is open, or only a final export has closed it.
  [[nodiscard]] bool allows_projections() const;
  /// Lets the next write wake the projections of the part.
  void watch_writes() const noexcept { set_limits(detail::storage_limit::watched, true); }

  // entity_host
  [[nodiscard]] bool has_lease() const noexcept override { return shards_->has_lease(); }
  void entity_stops(const detail::actor_handle& entity, detail::entity_end reason,
                    unsigned failed_starts) const override;

  // storage_host
  void check_name(detail::cell* actor, std::string_view entity) const override;
  void admit(detail::admission_request request) const override;
  void read_status(reply_to<journal_status> done) const override {
    type_->read_status(shared_token_.lock(), std::move(done));
  }
  [[nodiscard]] std::uint64_t epoch_floor() const override;
  [[nodiscard]] bool is_retired() const noexcept override { return token_->is_retired; }
  void after_hold(std::function<void()> write) const override;
  void write_ended() const override;
  void delete_events(const journal& target, const std::string& entity,
                     std::uint64_t sequence) const override;
  [[nodiscard]] const journal* store() const noexcept override {
    return store_ ? &*store_ : nullptr;
  }
  [[nodiscard]] detail::descendant_place place_of_descendant(const journal& own,
                                                             bool requires_level) const override {
    type_->note_descendant(own);
    return type_->shards().place_of_descendant(own, requires_level);
  }
  [[nodiscard]] const detail::wake_host& wakes() const noexcept override { return wakes_; }

 private:
  [[nodiscard]] std::string closure_by(const part_status& status) const;

  std::shared_ptr<type_storage> type_;
  cluster::node_shards* shards_;
  std::uint32_t shard_;
  const detail::shard_token* token_;  // it owns this object
  std::weak_ptr<const detail::shard_token> shared_token_;
  detail::actor_handle shard_actor_;
  shard_wakes wakes_;
  std::optional<journal> store_;

  mutable std::mutex mutex_;  // also for changes of the limits
  mutable part_status status_;
  mutable std::vector<std::function<void()>> held_writes_;
  mutable std::map<std::string, std::uint64_t> postponed_deletions_;
};

[[nodiscard]] inline const shard_access& access_of(const detail::fencing_token& token) noexcept {
  return static_cast<const shard_access&>(*token.host);
}

}  // namespace casty::sharding
