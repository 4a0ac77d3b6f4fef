#include "sharding/walk/walked_shard.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "persistence/derived_snapshots.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/shard_access.hpp"

namespace casty::sharding {

namespace {

static_assert(walk_position::stored_name.text == detail::walk_position_name);

constexpr duration walk_start_delay = duration::seconds(10);
// A new owner repeats the visits of at most this time.
constexpr duration position_interval = duration::seconds(10);

// An unreadable position only costs a lap.
std::optional<walk_position> position_in(const stored_value& stored) {
  try {
    return decode_own<walk_position>(stored);
  } catch (const error&) {
    return std::nullopt;
  }
}

}  // namespace

walked_shard::walked_shard(detail::cell* walk, const type_storage& type, std::uint32_t number,
                           const token_ptr& token, duration now)
    : walk_(walk),
      type_(&type),
      number_(number),
      token_(token),
      epoch_(token->epoch),
      begins_at_(now + walk_start_delay) {}

bool walked_shard::belongs_to(const token_ptr& token) const {
  return token == token_ && token->epoch == epoch_ &&
         (!is_loaded_ || access_of(*token_).status().import_id == import_id_);
}

bool walked_shard::is_owned() const noexcept {
  const std::atomic<std::uint64_t>* const ready = type_->shards().ready_epoch(number_);
  return token_->epoch == epoch_ && !token_->is_retired && !token_->is_closing &&
         access_of(*token_).has_lease() && (ready == nullptr || *ready == epoch_);
}

bool walked_shard::is_usable() const {
  const shard_access& access = access_of(*token_);
  return is_owned() && access.allows_projections() && !access.has(storage_limit::closed);
}

bool walked_shard::is_frozen() const noexcept {
  return access_of(*token_).has(storage_limit::frozen | storage_limit::held);
}

const journal& walked_shard::store() const noexcept { return *access_of(*token_).store(); }

duration walked_shard::ready_at() const noexcept { return std::max(begins_at_, retries_at_); }

duration walked_shard::visit_due_at() const noexcept {
  return is_loaded_ && !position_.is_finished ? ready_at() : duration::max();
}

duration walked_shard::storage_due_at(bool walks) const {
  const bool needs_cache = access_of(*token_).wakes().needs_cache();
  if (!is_loaded_) {
    return needs_cache ? retries_at_ : walks ? ready_at() : duration::max();
  }
  if (position_ == stored_ || (!stored_ && !has_entities_ && !needs_cache)) {
    return duration::max();
  }
  const bool is_urgent = position_.is_finished || !stored_ || stored_->program != position_.program;
  return is_urgent ? retries_at_ : std::max(retries_at_, saves_at_);
}

task<void> walked_shard::update_storage(std::uint64_t program) {
  const shard_access& access = access_of(*token_);
  if (access.has(storage_limit::unread) && is_owned()) {
    auto reading = checked_call<journal_status>(
        walk_, [&access](reply_to<journal_status> done) { access.read_status(std::move(done)); });
    (void)co_await reading;
  }
  // A paused import and an export stop the visits, but entities may have saved snapshots before.
  if (!is_owned() || access.has(storage_limit::unread | storage_limit::closed)) {
    throw error(errc::unavailable, "the shard is not open");
  }
  auto updating = is_loaded_ ? save() : load(program);
  co_await updating;
  if (!stored_ || stored_->program == position_.program) {
    access.wakes().admit_cache();
  }
}

task<void> walked_shard::load(std::uint64_t program) {
  import_id_ = access_of(*token_).status().import_id;
  auto loading =
      begin_snapshot_load(walk_, store(), type_->layout().walk_entity(number_)).outcome();
  const result<snapshot_result> found = co_await loading;
  if (!found || (found->status.failed() && found->status.failure != errc::corrupt)) {
    throw error(errc::unavailable, "the position of the walk cannot be loaded");
  }
  if (found->newest) {
    stored_sequence_ = found->newest->sequence;
    stored_ = position_in(found->newest->state);
  }
  position_ = stored_.value_or(walk_position());
  position_.continue_with(program ^ import_id_);
  is_loaded_ = true;
}

task<void> walked_shard::save() {
  auto saving = write_snapshot(walk_, store(), type_->layout().walk_entity(number_),
                               {++stored_sequence_, stored_value::of(position_)}, 1);
  co_await saving;
  stored_ = position_;
  saves_at_ = detail::system_of(walk_)->now() + position_interval;
}

}  // namespace casty::sharding
