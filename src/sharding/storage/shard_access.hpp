/// @file
/// The access of one owner of a shard to its events, within the limits of exports and imports.
#pragma once

#include <atomic>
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

#include "persistence/admission.hpp"
#include "persistence/log/storage_waits.hpp"
#include "persistence/storage_host.hpp"
#include "sharding/late_mail.hpp"
#include "sharding/storage/event_deleter.hpp"
#include "sharding/storage/log_places.hpp"
#include "sharding/storage/naming_check.hpp"
#include "sharding/storage/type_storage.hpp"
#include "sharding/wake/shard_wakes.hpp"

namespace casty::sharding {

/// The limits that exports and imports put on a shard, as bits.
struct storage_limit {
  static constexpr unsigned unread = 1;  // the owner has not read the status of its journal yet
  static constexpr unsigned closed = 2;  // the shard serves nothing
  static constexpr unsigned frozen = 4;  // snapshots and deletions wait, so the journal only grows
  static constexpr unsigned held = 8;    // new writes wait
  // A projection awaits `write_ended`. As one of these bits, it costs other writes nothing.
  static constexpr unsigned watched = 16;
  static constexpr unsigned paused = 32;  // stored work and projections wait, but commands run
};

/// It belongs to a token, which the actors of the shard share as a constant.
///
/// Invariants: writes wait only while the shard is held, and deletions only while it is frozen.
/// Logs wait for their opening only while it is held or closed, and its token is not retired.
///
/// @thread  Any.
class shard_access final : public detail::storage_host {
 public:
  shard_access(std::shared_ptr<type_storage> type, std::uint32_t shard, const token_ptr& token,
               const detail::actor_handle& shard_actor);

  [[nodiscard]] std::uint32_t shard() const noexcept { return shard_; }
  [[nodiscard]] std::uint32_t part() const noexcept { return shard_ % type_->layout().parts; }
  [[nodiscard]] std::uint64_t epoch() const noexcept {
    return token_->epoch.load(std::memory_order_relaxed);
  }
  /// Whether any of these bits of `storage_limit` is set.
  [[nodiscard]] bool has(unsigned limits) const noexcept { return (limits_.load() & limits) != 0; }
  /// The stream of the shard, or else `sharding_options::journal`. Null: the type has neither.
  [[nodiscard]] const journal* store() const noexcept { return store_ ? &*store_ : nullptr; }
  /// The last one that was read.
  [[nodiscard]] part_status status() const;
  /// Sets the limits that follow from a status. Only the status reader calls it.
  void apply(const part_status& status) const;
  /// A reason that closes the shard at the next `apply`, unless it is empty.
  void set_refusal(std::string reason) const;
  /// The reason for people why the shard is closed. Empty if it is open, or opens by itself.
  [[nodiscard]] std::string closure() const;
  /// Begins or ends `storage_limit::held`.
  void hold(bool is_held) const;
  /// Whether the positions are final: the shard is open, or only a final export has closed it.
  /// False while it is paused.
  [[nodiscard]] bool allows_projections() const;
  /// Lets the next write wake the projections of the part.
  void watch_writes() const noexcept { set_limits(storage_limit::watched, true); }
  /// Fails the logs that wait for their opening.
  void token_retired() const;

  // For the places of log_places.hpp.
  /// @throws  `casty::error` with bad_argument if `sharding_options::name_prefix` forbids the name.
  void check_name(detail::cell* actor, std::string_view entity) const;
  [[nodiscard]] naming_check& naming() const noexcept { return naming_; }
  /// The id of an entity of this shard. Empty for a singleton.
  ///
  /// @throws  `journal_outage` if the shard does not run the entity any more.
  [[nodiscard]] task<std::string> id_of(detail::cell* entity) const;
  /// Replies when the shard is neither held nor closed. Fails if its token is retired before.
  void when_open(reply_to<journal_status> done) const;
  /// Replies when the actor may call `event_journal::admit`. See `admission_request`.
  void admit(const journal& named, std::uint64_t refused_epoch, std::string outage,
             reply_to<detail::admission> done) const;
  /// Ends `storage_limit::unread`, unless the journal fails.
  void read_status(reply_to<journal_status> done) const {
    type_->read_status(shared_token_.lock(), std::move(done));
  }
  /// Imported records of requests have lower epochs.
  [[nodiscard]] std::uint64_t epoch_floor() const;
  /// Calls `write` as soon as the shard is not held, on any thread.
  void after_hold(std::function<void()> write) const;
  /// Ends `storage_limit::watched`. The write may have failed.
  void write_ended() const;
  /// Deletes the events when the projections have handled them, and the shard is not frozen,
  /// unless the shard moves before.
  void delete_events(const journal& target, const std::string& entity,
                     std::uint64_t sequence) const;
  /// The same for the `store`, without a wait for projections.
  ///
  /// @param allowance  The records that the caller may still delete without awaiting them. It is
  ///                   reduced. A deletion that may be larger goes to the event deleter.
  void delete_unless_frozen(const std::string& entity, std::uint64_t sequence,
                            std::uint64_t& allowance) const;
  /// Passes a deletion to the event deleter.
  void delete_in_batches(const journal& target, const std::string& entity, std::uint64_t sequence,
                         deletion_cause cause) const;
  /// Runs `call`, and returns true, unless the shard is frozen. No export begins during the call.
  [[nodiscard]] bool unless_frozen(const std::function<void()>& call) const;
  [[nodiscard]] const type_storage& type() const noexcept { return *type_; }

  // entity_host
  [[nodiscard]] bool has_lease() const noexcept override { return shards_->has_lease(); }
  void entity_stops(const detail::actor_handle& entity, detail::entity_end reason,
                    unsigned failed_starts) const override;
  void entity_leaves(const detail::actor_handle& entity) const noexcept override {
    announce_stop(shard_actor_, entity);
  }
  [[nodiscard]] bool skips(const detail::ask_state* ask,
                           const detail::cell* entity) const noexcept override {
    return type_->limits().skips(ask, entity);
  }

  // storage_host
  [[nodiscard]] const detail::log_place& log_of_entity(
      const journal& named) const noexcept override;
  [[nodiscard]] task<const detail::log_place*> log_of_descendant(
      const detail::entity_log& log) const override;
  [[nodiscard]] const shard_wakes& wakes() const noexcept override { return wakes_; }
  [[nodiscard]] const detail::storage_places& places() const noexcept override { return places_; }
  [[nodiscard]] detail::one_time_key encrypt(std::vector<std::byte>& bytes) const override;
  [[nodiscard]] bool decrypt(std::vector<std::byte>& bytes,
                             detail::one_time_key key) const override;

 private:
  [[nodiscard]] std::string closure_by(const part_status& status) const;
  void set_limits(unsigned limits, bool are_set) const noexcept {
    (void)(are_set ? limits_.fetch_or(limits) : limits_.fetch_and(~limits));
  }
  /// Ends the waits whose limits have ended. Call it with the mutex.
  void end_waits() const;
  /// The rest of `delete_unless_frozen`. Call it with the mutex.
  void begin_deletion(const std::string& entity, std::uint64_t sequence,
                      std::uint64_t& allowance) const;

  std::shared_ptr<type_storage> type_;
  cluster::node_shards* shards_;
  std::uint32_t shard_;
  const detail::shard_token* token_;  // it owns this object
  std::weak_ptr<const detail::shard_token> shared_token_;
  detail::actor_handle shard_actor_;
  shard_wakes wakes_;
  detail::storage_places places_;
  std::optional<journal> store_;
  limited_place descendants_place_;
  fenced_place fenced_place_;
  std::unique_ptr<stream_place> stream_place_;  // null without replicas
  mutable naming_check naming_{*this};

  mutable std::atomic<unsigned> limits_ = 0;
  mutable std::mutex mutex_;  // also for changes of the limits
  mutable part_status status_;
  mutable std::string refusal_;
  mutable std::vector<std::function<void()>> held_writes_;
  mutable std::vector<reply_to<journal_status>> waiting_logs_;
  mutable std::map<std::string, std::uint64_t> postponed_deletions_;
};

[[nodiscard]] inline const shard_access& access_of(const detail::fencing_token& token) noexcept {
  return static_cast<const shard_access&>(*token.host);
}

}  // namespace casty::sharding
