#include "sharding/wake/shard_wakes.hpp"

#include <type_traits>
#include <utility>

#include "cluster/services/node_services.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "sharding/shard_runner.hpp"
#include "sharding/storage/deletion_gate.hpp"
#include "sharding/storage/erasure_review.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/type_projections.hpp"
#include "sharding/wake/wake_list.hpp"

namespace casty::sharding {

namespace {

constexpr duration list_search_pause = duration::milliseconds(500);

// Only the shard actor has the id of an entity. It forgets the entities of an earlier token.
template <class Request, class... Fields>
void tell_list(const actor_handle& shard_actor, const actor_handle& entity, Fields... fields) {
  const detail::trace_switch untraced;  // the list works for all entities of the shard
  tell(shard_actor,
       single_event([entity, ... fields = std::move(fields)](shard_runner& runner) mutable {
         if (const std::string* const id = runner.logic().id_of(entity)) {
           if constexpr (std::is_same_v<Request, work_announced>) {
             runner.type().pages->announcement_sent(runner.number());
           }
           detail::ref_access::make<wake_requests>(runner.open_wake_list())
               .tell(Request{*id, std::move(fields)...});
         }
       }));
}

// An outage has its own lines in the log.
void log_failed_search(const shard_runner& runner, const journal_status& status) {
  detail::system_services* const system = detail::system_of(runner.self().actor);
  if (status.failure != errc::unavailable) {
    log_limited(*system, runner.type().meter->wake_log, log_level::error,
                "a shard cannot look for reminders and deliveries",
                {{"type", runner.type().name}, {"reason", status.detail}});
  }
}

}  // namespace

shard_wakes::shard_wakes(const type_storage& type, const detail::shard_token& token,
                         const actor_handle& shard_actor) noexcept
    : type_(&type),
      token_(&token),
      shard_actor_(shard_actor),
      owned_since_(detail::whole_ms(detail::services_of(type.node())->shared_wall_time())) {}

bool shard_wakes::is_gone() const noexcept {
  return token_->is_released || token_->is_retired || access_of(*token_).has(storage_limit::closed);
}

bool shard_wakes::is_paused() const noexcept {
  return access_of(*token_).has(storage_limit::paused);
}

detail::entity_meter& shard_wakes::meter() const noexcept { return type_->limits().meter(); }

bool shard_wakes::has_peers() const {
  return type_->services().sessions.view()->members.size() > 1;
}

void shard_wakes::check_journal(const journal& own) const {
  if (!type_->shards().has_events_of(own)) {
    throw error(errc::bad_argument,
                "reminders, outboxes and erasure need the journal of the entities of '" +
                    type_->layout().type + "' in sharding_options::journal, as the same object");
  }
}

bool shard_wakes::may_lose_commits() const noexcept { return type_->shards().may_lose_commits(); }

std::uint64_t shard_wakes::process() const noexcept { return type_->limits().process(); }

const detail::message_limits& shard_wakes::limits() const noexcept {
  return type_->limits().chosen().messages;
}

void shard_wakes::count_hold() const noexcept { ++type_->limits().meter().held_messages; }

void shard_wakes::announce(const actor_handle& entity, detail::announcement&& announced) const {
  tell_list<work_announced>(shard_actor_, entity, std::move(announced));
}

void shard_wakes::found_work(const actor_handle& entity) const {
  tell_list<work_found>(shard_actor_, entity);
}

void shard_wakes::send(const actor_handle& entity, const detail::stored_delivery& delivery) const {
  tell_list<courier::attempt>(shard_actor_, entity, delivery);
}

void shard_wakes::dropped(const actor_handle& entity, const detail::delivery_number& number) const {
  tell_list<delivery_dropped>(shard_actor_, entity, number);
}

// A reminder does not make an entity remembered, so such a type stops it after its wake-up.
void shard_wakes::fires(const actor_handle& entity) const {
  const detail::trace_switch untraced;
  tell(shard_actor_, runner_event([entity](shard_runner& runner) {
         if (runner.type().passivate_after != duration()) {
           runner.logic().reminder_fires(entity);
         }
       }));
}

void shard_wakes::prepare_erasure(const actor_handle& entity, std::uint64_t erased_at,
                                  reply_to<journal_status> done) const {
  const detail::trace_switch untraced;
  tell(shard_actor_,
       runner_event([entity, erased_at, done = std::move(done)](shard_runner& runner) {
         type_storage& type = *runner.type().storage;
         const std::string* const id = runner.logic().id_of(entity);
         if (const auto gate =
                 id == nullptr ? std::nullopt : type.deletion_gate(type.layout().part_of(*id))) {
           gate->tell(erasure_request{*id, erased_at, done});
         }
       }));
}

bool shard_wakes::hides_descendants() const noexcept { return type_->hides_descendants(); }

void shard_wakes::check_projections() const { type_->projections().check_erasure(); }

bool shard_wakes::admits_cache() const noexcept {
  if (!type_->walk().exists()) {
    return true;
  }
  if (!needs_cache_ && !needs_cache_.exchange(true)) {
    type_->walk().wake(access_of(*token_).shard());
  }
  return admits_cache_;
}

void shard_wakes::await_cache(reply_to<bool> admitted) const {
  std::unique_lock lock(mutex_);
  if (admits_cache_) {
    lock.unlock();
    admitted.tell(true);
  } else {
    awaiting_cache_.push_back(std::move(admitted));
  }
}

void shard_wakes::admit_cache() const {
  std::unique_lock lock(mutex_);
  admits_cache_ = true;
  const std::vector<reply_to<bool>> waiting = std::exchange(awaiting_cache_, {});
  lock.unlock();
  for (const reply_to<bool>& each : waiting) {
    each.tell(true);
  }
}

void shard_wakes::request_walk(const std::string& id) const { type_->walk().request(id); }

void shard_wakes::review_erasure(const actor_handle& entity) const {
  const detail::trace_switch untraced;
  tell(shard_actor_, runner_event([entity](shard_runner& runner) {
         if (const std::string* const id = runner.logic().id_of(entity)) {
           report_remaining_data(runner.type().storage, *id);
         }
       }));
}

void shard_wakes::erased(const actor_handle& entity) const {
  if (!type_->layout().is_singleton) {
    const detail::trace_switch untraced;
    tell(shard_actor_, event_for(&shard::passivate, entity));
  }
}

// A type that never had such work gets no list, and calls `admit` only for its entities. Each epoch
// needs a new search, because an import or another cluster may have written meanwhile.
void shard_runner::search_wake_list() {
  const storage_layout& layout = type_->storage->layout();
  searched_epoch_ = shard_.epoch();
  if (layout.is_data || !layout.stores_events()) {
    return;
  }
  if (wake_list_.actor != nullptr) {
    detail::ref_access::make<wake_requests>(wake_list_).tell(wake_review{});
  } else if (type_->searches->begin(self())) {
    begin_search();
  }
}

void shard_runner::end_search() {
  if (const std::optional<actor_handle> next = type_->searches->end()) {
    tell(*next, runner_event([](shard_runner& runner) { runner.begin_search(); }));
  }
}

void shard_runner::begin_search() {
  if (!has_token() || !is_storage_ready()) {  // that has changed while the shard has waited
    searched_epoch_ = 0;
    end_search();
    return;
  }
  const storage_layout& layout = type_->storage->layout();
  const std::uint64_t epoch = shard_.epoch();
  const std::string name =
      layout.has_streams() ? layout.wake_entity(number_) : layout.wake_layout_entity();
  ctx_.pipe_to_self(
      begin_load(self().actor, *storage_->store(), name, 0, 1), [epoch](result<event_page> page) {
        const journal_status status = page ? page->status : journal_status{errc::unavailable};
        const bool exists = page && page->last != 0;
        return runner_event([=](shard_runner& runner) {
          runner.end_search();
          if (status.failed()) {
            log_failed_search(runner, status);
            runner.ctx_.timers().once(
                "wake list", runner_event([](shard_runner& later) { later.searched_epoch_ = 0; }),
                list_search_pause);
          } else if (exists && runner.has_token() && epoch == runner.shard_.epoch()) {
            (void)runner.open_wake_list();
          }
        });
      });
}

void shard_runner::close_wake_list() {
  if (wake_list_.actor != nullptr) {
    detail::request_stop(std::exchange(wake_list_, {}));
  }
}

void shard_runner::wake_up_ended(const std::string& id) {
  if (type_->passivate_after != duration() || keeps_list()) {
    shard_.passivate_unused(id);
    shard_.limit_woken();
  }
}

}  // namespace casty::sharding
