#include "sharding/storage/shard_access.hpp"

#include <algorithm>

#include "core/check.hpp"
#include "persistence/log/deletion_range.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/state/worker.hpp"
#include "sharding/shard_runner.hpp"
#include "sharding/storage/deletion_gate.hpp"
#include "sharding/storage/descendant_search.hpp"
#include "sharding/storage/one_time_cipher.hpp"
#include "sharding/storage/type_projections.hpp"

namespace casty::sharding {

namespace {

struct id_reply {
  journal_status status = {};
  std::string id = {};
};

// No release can recover a data shard unless its oldest event begins a checkpoint, so its deletion
// is never divided. Its size depends on the live data, and not on the age of the shard.
bool is_single_call(const storage_layout& layout, std::uint64_t sequence,
                    std::uint64_t allowance) noexcept {
  return layout.is_data || sequence <= allowance;
}

}  // namespace

shard_access::shard_access(std::shared_ptr<type_storage> type, std::uint32_t shard,
                           const token_ptr& token, const detail::actor_handle& shard_actor)
    : type_(std::move(type)),
      shards_(&type_->services().shards),
      shard_(shard),
      token_(token.get()),
      shared_token_(token),
      shard_actor_(shard_actor),
      wakes_(*type_, *token, shard_actor),
      places_{&type_->limits().replays,
              &type_->limits().long_replays,
              &type_->limits().writes,
              &type_->limits().large_snapshots,
              shard,
              &type_->limits().meter(),
              &type_->limits().long_replay_line},
      descendants_place_(*this),
      fenced_place_(*this, *token) {
  if (const auto stream = type_->shards().stream_of(shard, *token)) {
    stream_place_ = std::make_unique<stream_place>(*this, *token, stream);
    store_ = stream;
  } else {
    store_ = type_->shards().shared_journal();
  }
  set_limits(storage_limit::unread, store_.has_value());
  set_limits(storage_limit::closed, type_->awaits_import());
}

part_status shard_access::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

std::uint64_t shard_access::epoch_floor() const {
  const std::lock_guard lock(mutex_);
  return status_.epoch_floor;
}

std::string shard_access::closure() const {
  return has(storage_limit::unread) ? "" : closure_by(status());
}

bool shard_access::allows_projections() const {
  if (has(storage_limit::unread)) {
    return false;
  }
  part_status reopened = status();
  reopened.is_closed = false;
  return !reopened.is_paused && closure_by(reopened).empty() &&
         token_->epoch >= reopened.epoch_floor;
}

std::string shard_access::closure_by(const part_status& status) const {
  const std::optional<std::string>& prefix = type_->layout().name_prefix;
  if (status.is_importing) {
    return "an import has not finished; if it was interrupted, repeat casty cluster import";
  }
  if (status.is_closed) {
    return "a final export has closed the shards; casty cluster resume opens them";
  }
  if (type_->awaits_import() && !status.is_released) {
    return "the shards wait for casty cluster import, because awaits_import is set on a member";
  }
  if (prefix && status.name_prefix && prefix != status.name_prefix) {
    return "name_prefix is '" + *prefix + "', but the import has placed the entities by '" +
           *status.name_prefix + "'; import again, into empty journals";
  }
  const std::string& separator = type_->layout().descendant_separator;
  if (status.name_prefix && !separator.empty() && separator != status.descendant_separator &&
      separator.find_first_not_of(status.id_characters) == std::string::npos) {
    return "the import has placed the entities without the descendant_separator '" + separator +
           "', which their names may contain; import again, into empty journals";
  }
  const std::lock_guard lock(mutex_);
  return refusal_;
}

void shard_access::set_refusal(std::string reason) const {
  const std::lock_guard lock(mutex_);
  refusal_ = std::move(reason);
}

// Imported requests and tickets must stay below the new ones, also after a restart of all nodes.
void shard_access::apply(const part_status& status) const {
  const bool needs_epoch = token_->epoch < status.epoch_floor;
  if (needs_epoch) {
    shards_->raise_epochs(type_->layout().type, status.epoch_floor);
  }
  const bool is_closed = needs_epoch || !closure_by(status).empty();
  const bool is_frozen = status.export_id != 0 && !type_->services().sessions.view()->end_of(
                                                      status.exporter_cluster, status.exporter);

  const std::lock_guard lock(mutex_);
  const bool opens = has(storage_limit::closed) && !is_closed;
  if (std::exchange(status_, status) != status) {
    type_->projections().wake(part());
    type_->walk().wake(shard_);
  }
  set_limits(storage_limit::paused, status.is_paused);  // before the shard opens
  set_limits(storage_limit::frozen, is_frozen);
  set_limits(storage_limit::closed, is_closed);
  set_limits(storage_limit::unread, false);
  if (opens) {
    tell(shard_actor_, runner_event([](shard_runner& runner) { runner.storage_opened(); }));
  }
  const auto deletions =
      is_frozen ? decltype(postponed_deletions_)() : std::exchange(postponed_deletions_, {});
  end_waits();  // first, because a journal may throw
  std::uint64_t allowance = detail::deletion_range::batch_max;
  for (const auto& [entity, sequence] : deletions) {
    begin_deletion(entity, sequence, allowance);
  }
}

void shard_access::end_waits() const {
  CASTY_CHECK(held_writes_.empty() || has(storage_limit::held), "only a hold delays writes");
  CASTY_CHECK(postponed_deletions_.empty() || has(storage_limit::frozen),
              "only an export delays deletions");
  const bool is_open = !has(storage_limit::held | storage_limit::closed);
  if (is_open || token_->is_retired) {
    for (const reply_to<journal_status>& each : std::exchange(waiting_logs_, {})) {
      each.tell({is_open ? errc{} : errc::unavailable});
    }
  }
}

void shard_access::when_open(reply_to<journal_status> done) const {
  const std::lock_guard lock(mutex_);
  waiting_logs_.push_back(std::move(done));
  end_waits();
}

void shard_access::token_retired() const {
  type_->walk().wake(shard_);
  const std::lock_guard lock(mutex_);
  end_waits();
}

void shard_access::hold(bool is_held) const {
  const std::lock_guard lock(mutex_);
  for (const std::function<void()>& write : std::exchange(held_writes_, {})) {
    write();
  }
  set_limits(storage_limit::held, is_held);
  end_waits();
}

void shard_access::after_hold(std::function<void()> write) const {
  const std::lock_guard lock(mutex_);
  if (has(storage_limit::held)) {
    held_writes_.push_back(std::move(write));
  } else {
    write();
  }
}

void shard_access::write_ended() const {
  set_limits(storage_limit::watched, false);
  type_->projections().wake(part());
}

void shard_access::delete_events(const journal& target, const std::string& entity,
                                 std::uint64_t sequence) const {
  std::uint64_t allowance = detail::deletion_range::batch_max;
  if (!store_ || &*target != &**store_) {
    if (is_single_call(type_->layout(), sequence, allowance)) {
      target->delete_to(entity, sequence, ignored);
    } else {
      delete_in_batches(target, entity, sequence, deletion_cause::snapshot);
    }
  } else if (parse_own_name(entity)) {
    delete_unless_frozen(entity, sequence, allowance);
  } else if (const auto gate = type_->deletion_gate(part())) {
    const detail::trace_switch untraced;
    gate->tell(deletion_request{shared_token_, epoch(), entity, sequence});
  }
}

void shard_access::delete_unless_frozen(const std::string& entity, std::uint64_t sequence,
                                        std::uint64_t& allowance) const {
  const std::lock_guard lock(mutex_);
  if (has(storage_limit::frozen)) {
    postponed_deletions_[entity] = sequence;
  } else if (store_) {
    begin_deletion(entity, sequence, allowance);
  }
}

void shard_access::begin_deletion(const std::string& entity, std::uint64_t sequence,
                                  std::uint64_t& allowance) const {
  if (is_single_call(type_->layout(), sequence, allowance)) {
    allowance -= std::min(allowance, sequence);
    (*store())->delete_to(entity, sequence, ignored);
  } else {
    delete_in_batches(*store(), entity, sequence, deletion_cause::snapshot);
  }
}

void shard_access::delete_in_batches(const journal& target, const std::string& entity,
                                     std::uint64_t sequence, deletion_cause cause) const {
  const bool is_in_store = store_ && &*target == &**store_;
  type_->delete_in_batches({shared_token_, shard_, epoch(), entity, sequence, cause,
                            is_in_store ? std::nullopt : std::optional(target)});
}

bool shard_access::unless_frozen(const std::function<void()>& call) const {
  const std::lock_guard lock(mutex_);
  if (has(storage_limit::frozen)) {
    return false;
  }
  call();
  return true;
}

void shard_access::entity_stops(const detail::actor_handle& entity, detail::entity_end reason,
                                unsigned failed_starts) const {
  tell(shard_actor_, event_for(&shard::entity_stops, entity, reason, failed_starts));
}

// An entity's actor has the id as its name, if that is possible. Otherwise the shard must match.
void shard_access::check_name(detail::cell* actor, std::string_view entity) const {
  type_->note_events();
  if (!type_->passivates_all() && detail::fencing_token_of(actor) != nullptr) {
    const detail::trace_switch untraced;
    tell(shard_actor_, event_for(&shard::entity_is_stored, detail::handle_of(actor)));
  }
  const storage_layout& layout = type_->layout();
  if (!layout.name_prefix || parse_own_name(entity)) {
    return;
  }
  const std::optional<std::string_view> id = layout.id_in(entity);
  const bool is_descendant = detail::fencing_token_of(actor) == nullptr;
  if (!id && is_descendant) {
    if (layout.shares_names() && type_->is_first_unprefixed()) {
      type_->node().log().warning(
          "the name of a descendant lacks name_prefix, so projections of its type miss its events",
          {{"type", layout.type}, {"entity", entity}});
    }
    return;  // it cannot be taken for an entity
  }
  if (id) {
    const std::string path = detail::path_text_of(detail::handle_of(actor));
    const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
    const bool has_suffix = layout.name_prefix->size() + id->size() != entity.size();
    if (layout.is_singleton ||
        (has_suffix == is_descendant && detail::shard_number(*id, layout.num_shards) == shard_ &&
         (is_descendant || name.starts_with('$') || name == *id))) {
      return;
    }
  }
  throw error(
      errc::bad_argument,
      "the entity_id '" + std::string(entity) + "' does not fit '" + layout.type + "': " +
          (is_descendant
               ? "that of a descendant begins with that of its entity, and descendant_separator"
               : "it must be name_prefix '" + *layout.name_prefix +
                     "' and the id, without descendant_separator"));
}

task<std::string> shard_access::id_of(detail::cell* entity) const {
  if (type_->layout().is_singleton) {
    co_return "";
  }
  auto asking = detail::request_journal<id_reply>(entity, [&](const reply_to<id_reply>& done) {
    const detail::trace_switch untraced;
    tell(shard_actor_,
         runner_event([asker = detail::handle_of(entity), done](shard_runner& runner) {
           if (const std::string* const id = runner.logic().id_of(asker)) {
             done.tell({.id = *id});
           }
         }));
  });
  auto waiting = std::move(asking).within(duration::max()).outcome();
  result<id_reply> reply = co_await waiting;
  if (!reply) {
    throw_other_owner();
  }
  co_return std::move(reply->id);
}

void shard_access::admit(const journal& named, std::uint64_t refused_epoch, std::string outage,
                         reply_to<detail::admission> done) const {
  type_->note_use(named);
  type_->shards().admit(
      {named, shared_token_.lock(), refused_epoch, std::move(outage), std::move(done)});
}

// The admission refuses a journal that can keep streams, but is not the one of the type.
const detail::log_place& shard_access::log_of_entity(const journal& named) const noexcept {
  return stream_place_ != nullptr && type_->shards().binds_to_shards(named) ? *stream_place_
                                                                            : fenced_place_;
}

task<const detail::log_place*> shard_access::log_of_descendant(
    const detail::entity_log& log) const {
  const journal& named = log.named_journal();
  type_->note_descendant(named);
  if (!type_->shards().replicates_descendant(named)) {
    co_return store_ && &**store_ == &*named ? &descendants_place_ : nullptr;
  }
  auto searching = belongs_in_stream(log, *store());
  const bool is_in_stream = co_await searching;
  co_return is_in_stream ? stream_place_.get() : nullptr;
}

detail::one_time_key shard_access::encrypt(std::vector<std::byte>& bytes) const {
  const detail::one_time_key key{.high = shards_->secret_number(), .low = shards_->secret_number()};
  encrypt_once(bytes, key);
  return key;
}

bool shard_access::decrypt(std::vector<std::byte>& bytes, detail::one_time_key key) const {
  return decrypt_once(bytes, key);
}

}  // namespace casty::sharding
