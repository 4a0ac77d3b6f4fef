#include "sharding/storage/event_deleter.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "core/check.hpp"
#include "persistence/log/deletion_range.hpp"
#include "persistence/log/timed_calls.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/taken_by.hpp"

namespace casty::sharding {

namespace {

using detail::deletion_range;

// A journal may put all open calls into one transaction, so their records have a common limit.
constexpr std::uint64_t open_records_max = 4 * deletion_range::batch_max;
constexpr std::uint64_t records_of_a_call_min = 50;  // for a load, too
constexpr std::size_t deletion_jobs_max = 100'000;   // erasures may exceed it
constexpr duration postponed_deletion_pause = duration::seconds(1);

struct deletion_job {
  deletion_order order;
  std::uint64_t projections_revision = 0;  // at the arrival of the order
  std::optional<deletion_range> range = {};
  std::uint64_t open_records = 0;
};
// The shard, its epoch, the entity, and its own journal. Nothing depends on the order of the keys.
using deletion_key = std::tuple<std::uint32_t, std::uint64_t, std::string, std::uintptr_t>;
using deletion_jobs = std::map<deletion_key, deletion_job>;

struct oldest_loaded {
  deletion_jobs::iterator job;
  result<event_page> page;
};
struct batch_deleted {
  deletion_jobs::iterator job;
  journal_status status;
};
struct postponed_due {};
struct deleter_inputs : protocol<deletion_order, oldest_loaded, batch_deleted, postponed_due> {};

// The entities take turns, batch by batch. Callers wait for erasures, so these have a queue of
// their own, which gets every second turn.
//
// Invariant: a job is in one of the queues, is postponed, or has one open call.
class event_deleter {
 public:
  event_deleter(const actor_context<deleter_inputs>& ctx, std::shared_ptr<type_storage> type)
      : ctx_(ctx), self_(detail::ref_access::get(ctx.self()).actor), type_(std::move(type)) {}

  void take(deletion_order&& order) {
    watch_projections();
    const event_journal* const own = order.own_journal ? &**order.own_journal : nullptr;
    deletion_key key{order.shard, order.epoch, order.entity, reinterpret_cast<std::uintptr_t>(own)};
    if (const auto found = jobs_.find(key); found != jobs_.end()) {
      extend(found->second, std::move(order));
    } else if (jobs_.size() < deletion_jobs_max || order.cause == deletion_cause::erasure) {
      const std::optional<deletion_range> range = deletion_range::without_load(order.sequence);
      deletion_job added{std::move(order), projections_revision_, range};
      const job_ref job = jobs_.emplace(std::move(key), std::move(added)).first;
      queue_of(job).push_back(job);
    }
    begin_calls();
  }

  void take(const oldest_loaded& loaded) {
    deletion_job& job = loaded.job->second;
    if (loaded.page) {
      job.range = deletion_range::after_load(*loaded.page, job.order.sequence);
    }
    if (!job.range) {
      drop(loaded.job, loaded.page
                           ? loaded.page->status
                           : journal_status{errc::unavailable, "the journal has not replied"});
    } else if (end_call(loaded.job)) {
      queue_of(loaded.job).push_front(loaded.job);  // the load is a part of its turn
    }
    resume();
  }

  void take(const batch_deleted& deleted) {
    if (deleted.status.failed()) {
      drop(deleted.job, deleted.status);
    } else if (end_call(deleted.job)) {
      queue_of(deleted.job).push_back(deleted.job);
    }
    resume();
  }

  void take(postponed_due /*due*/) {
    for (const job_ref job : std::exchange(postponed_, {})) {
      queue_of(job).push_back(job);
    }
    resume();
  }

 private:
  using job_ref = deletion_jobs::iterator;

  [[nodiscard]] std::deque<job_ref>& queue_of(job_ref job) noexcept {
    return job->second.order.cause == deletion_cause::erasure ? erasures_ : others_;
  }

  // Null if the order is outdated.
  [[nodiscard]] static token_ptr token_of(const deletion_order& order) {
    const token_ptr token = order.token.lock();
    const bool is_owner = token != nullptr && !token->is_retired && !token->is_released;
    return is_owner && token->epoch == order.epoch ? token : nullptr;
  }

  void extend(deletion_job& job, deletion_order&& order) const {
    if (order.sequence >= job.order.sequence) {
      job.order = std::move(order);
      job.projections_revision = projections_revision_;
      if (job.range) {
        job.range->last = job.order.sequence;
      }
    }
  }

  void watch_projections() {
    std::set<std::string> running = type_->running_projections();
    if (!std::ranges::includes(projections_, running)) {
      ++projections_revision_;
    }
    projections_ = std::move(running);
  }

  void resume() {
    watch_projections();
    begin_calls();
  }

  void begin_calls() {
    while (open_records_ + deletion_range::batch_max <= open_records_max &&
           (!erasures_.empty() || !others_.empty())) {
      is_turn_of_erasures_ = others_.empty() || (!erasures_.empty() && !is_turn_of_erasures_);
      std::deque<job_ref>& queue = is_turn_of_erasures_ ? erasures_ : others_;
      const job_ref job = queue.front();
      queue.pop_front();
      take_turn(job);
    }
  }

  void take_turn(job_ref job) {
    const deletion_order& order = job->second.order;
    const token_ptr token = token_of(order);
    if (token == nullptr) {
      jobs_.erase(job);
      return;
    }
    const shard_access& access = access_of(*token);
    const journal& target = order.own_journal ? *order.own_journal : *access.store();
    if (order.cause == deletion_cause::snapshot &&
        job->second.projections_revision != projections_revision_) {
      // A new projection searches for gaps only once, so the rest must pass the gate again.
      access.delete_events(target, order.entity, order.sequence);
      jobs_.erase(job);
      return;
    }
    // Without the lease, this node would not notice an export by the next owner.
    const bool may_call = !token->may_move || access.has_lease();
    if (!may_call || !access.unless_frozen([&] { begin_call(job, target); })) {
      if (postponed_.empty()) {
        ctx_.timers().once("postponed", postponed_due{}, postponed_deletion_pause);
      }
      postponed_.push_back(job);
    }
  }

  void begin_call(job_ref job, const journal& target) {
    const std::string& entity = job->second.order.entity;
    std::optional<deletion_range>& range = job->second.range;
    CASTY_CHECK(job->second.open_records == 0, "each batch of a deletion is awaited");
    job->second.open_records = std::max(range ? range->batch_size() : 0, records_of_a_call_min);
    open_records_ += job->second.open_records;
    if (!range) {
      ctx_.pipe_to_self(begin_load(self_, target, entity, 0, 1), [job](result<event_page> page) {
        return oldest_loaded{job, std::move(page)};
      });
      return;
    }
    const auto send = [&, sequence = range->take_batch()](reply_to<journal_status> done) {
      target->delete_to(entity, sequence, std::move(done));
    };
    ctx_.pipe_to_self(detail::request_journal<journal_status>(self_, send),
                      [job](result<journal_status> reply) {
                        return batch_deleted{job, detail::status_of_call(std::move(reply))};
                      });
  }

  // False if the job has ended, too.
  bool end_call(job_ref job) {
    open_records_ -= std::exchange(job->second.open_records, 0);
    const std::optional<deletion_range>& range = job->second.range;
    const bool has_more = range && range->size() != 0;
    if (!has_more) {
      jobs_.erase(job);
    }
    return has_more;
  }

  // An outage has its own lines in the log, but nothing else explains an erasure without progress.
  void drop(job_ref job, const journal_status& failure) {
    const deletion_order& order = job->second.order;
    if (token_of(order) != nullptr &&
        (failure.failure != errc::unavailable || order.cause == deletion_cause::erasure)) {
      detail::log_limited(*detail::system_of(self_), failure_log_, log_level::warning,
                          "a deletion of events has failed, and is repeated later",
                          {{"entity", order.entity}, {"reason", failure.detail}});
    }
    job->second.range.reset();
    end_call(job);
  }

  actor_context<deleter_inputs> ctx_;
  detail::cell* self_;
  std::shared_ptr<type_storage> type_;

  deletion_jobs jobs_;
  std::deque<job_ref> erasures_;
  std::deque<job_ref> others_;
  std::vector<job_ref> postponed_;
  bool is_turn_of_erasures_ = false;
  std::uint64_t open_records_ = 0;
  std::set<std::string> projections_;
  std::uint64_t projections_revision_ = 0;  // grows when a projection begins to run
  detail::log_limit failure_log_;
};

}  // namespace

detail::actor_handle spawn_event_deleter(std::shared_ptr<type_storage> type) {
  detail::system_services* const system = detail::services_of(type->node());
  auto start = [type = std::move(type)](actor_context<deleter_inputs>& ctx) {
    const auto deleter = std::make_shared<event_deleter>(ctx, type);
    return behaviors::receive<deleter_inputs>(
        taken_by<deletion_order>(deleter), taken_by<oldest_loaded>(deleter),
        taken_by<batch_deleted>(deleter), taken_by<postponed_due>(deleter));
  };
  return detail::spawn_own(system, behaviors::setup<deleter_inputs>(std::move(start)), {},
                           {.home = detail::own_home::beside_network});
}

}  // namespace casty::sharding
