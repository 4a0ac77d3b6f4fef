#include "sharding/wake/wake_list.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "casty/persistence/events.hpp"
#include "core/errc_traits.hpp"
#include "core/retry_schedule.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/log/entity_log.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/printable_text.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/shard_runner.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/taken_by.hpp"
#include "sharding/wake/list_pages.hpp"
#include "sharding/wake/task_parcel.hpp"
#include "sharding/wake/wake_entries.hpp"
#include "sharding/wake/wake_places.hpp"

namespace casty::sharding {

namespace {

// A silent call may only wait behind a backlog. It is repeated in case it was lost without notice.
constexpr duration first_silence = duration::seconds(60);
constexpr duration silence_max = duration::seconds(600);
constexpr duration other_behavior_timeout = duration::seconds(5);
constexpr duration wake_tick = duration::seconds(1);  // for reports, figures and failures
constexpr duration closed_list_pause = duration::milliseconds(100);
// The idle lists of a type spread their checkpoints over this time, because each one deletes
// records all over the file.
constexpr std::int64_t idle_checkpoints_ms = 30'000;
constexpr wall_ms due_soon = 5000;  // a woken entity keeps running for work within this time

struct wake_up_ended {
  std::uint64_t recovery;
  std::string entity;
  duration timeout;
  result<entity_work> report;
};
struct attempt_ended {
  courier::attempt attempt;
  result<detail::call_result> reply;
};
// Begins like `wake_requests`.
struct wake_inputs : protocol<work_announced, work_found, courier::attempt, delivery_dropped,
                              wake_review, wake_up_ended, attempt_ended> {};

// The messages that arrive during a write share the next one.
class wake_list {
 public:
  wake_list(const actor_context<wake_inputs>& ctx, std::shared_ptr<const shard_type> type,
            std::uint32_t shard)
      : ctx_(ctx),
        system_(detail::system_of(self())),
        type_(std::move(type)),
        shard_(shard),
        shard_actor_((*type_->shards)[shard]),
        name_(layout().wake_entity(shard)),
        journal_(type_->storage->named_journal()),
        log_(self(), name_, journal_),
        token_(
            std::static_pointer_cast<const detail::shard_token>(detail::fencing_token_of(self()))),
        places_(type_->storage->limits(), shard, [list = ctx.self()] { list.tell(wake_review{}); }),
        clock_offset_(wall_time() - system_->now()) {
    review_soon();
  }
  wake_list(const wake_list&) = delete;
  wake_list& operator=(const wake_list&) = delete;
  ~wake_list() {
    publish({}, {});
    set_failing(false);
  }

  void take(work_announced&& announced) {
    type_->pages->announcement_received(shard_);
    waiting_.push_back(std::move(announced));
    review_soon();
  }

  void take(work_found&& found) {
    if (!log_.is_current() || !entries_.contains(found.entity)) {
      found_.insert(std::move(found.entity));
      review_soon();
    }
  }

  void take(courier::attempt&& attempt) { begin(courier_.add(std::move(attempt))); }

  void take(delivery_dropped&& dropped) {
    courier_.drop(dropped.entity, dropped.number);
    entries_.hasten(dropped.entity, now());
    review_soon();
  }

  void take(wake_up_ended&& ended) {
    if (ended.recovery != recoveries_) {
      return;
    }
    places_.end(ended.entity);
    if (!ended.report && ended.report.error() == errc::timeout && may_wake()) {
      log_failed_wake_up(ended);
      wake(std::move(ended.entity), std::min(ended.timeout + ended.timeout, silence_max));
      return;
    }
    if (!ended.report) {
      entries_.failed(ended.entity, now());
      // It has changed to another behavior, and is event-sourced again at its next start.
      if (ended.report.error() == errc::not_event_sourced &&
          entries_.failing_for(ended.entity, now()) >= other_behavior_timeout) {
        tell(shard_actor_, event_for(&shard::stop_when_idle, ended.entity));
      }
      if (may_wake()) {
        log_failed_wake_up(ended);
      }
    } else if (entries_.reported(ended.entity, *ended.report) > now() + due_soon) {
      tell(shard_actor_, runner_event([id = std::move(ended.entity)](shard_runner& runner) {
             runner.wake_up_ended(id);
           }));
    }
    review_soon();
  }

  // A sleeping sender starts for its receipt, and stores it at its next wake-up.
  void take(attempt_ended&& ended) {
    const courier::attempt& attempt = ended.attempt;
    if (!ended.reply || ended.reply->failure != errc{}) {
      end_failed(attempt, ended.reply);
    } else {
      send_task(shard_actor_, attempt.sender, {detail::receipt_task{attempt.delivery.number}});
      entries_.hasten(attempt.sender, now() + detail::retry_pause_min);
      begin(courier_.end(attempt, courier::ending::applied));
    }
    review_soon();
  }

  task<behavior<wake_inputs>> review() {
    is_review_queued_ = false;
    try {
      if (access().has(storage_limit::closed)) {
        refuse_all({errc::unavailable, "an export or an import has closed the shard"});
      } else if (system_->now() < recovers_at_) {
        refuse_all(failure_);
      } else {
        co_await work();
      }
    } catch (...) {
      fail(detail::current_failure());
    }
    if (!is_wake_up_due()) {
      places_.cancel_request();
    }
    schedule();
    co_return behaviors::same;
  }

 private:
  // A checkpoint replaces the events before it.
  task<void> replay() {
    entries_ = {};
    ++recoveries_;
    const detail::entity_log::event_reader reader = [this](const stored_value& event,
                                                           std::uint64_t number) {
      entries_.replay(detail::decode_event<wake_record>(event, name_, number));
      return true;
    };
    bool has_more = co_await replay_page(reader);
    while (has_more) {
      list_pages& pages = *type_->pages;
      detail::place_wait place(self(), pages.pool(), shard_);
      if (pages.is_awaited(shard_) || !waiting_.empty()) {
        pages.pool().grant_all(shard_);
      }
      (void)co_await place;
      has_more = co_await replay_page(reader);
    }
  }
  task<bool> replay_page(const detail::entity_log::event_reader& reader) {
    auto loading = log_.load_next().outcome();
    result<event_page> reply = co_await loading;
    const event_page page = log_.checked(std::move(reply), "loading events");
    if (!page.events.empty()) {
      log_.continue_after(page.first - 1);
    }
    co_return log_.apply(page, reader);
  }
  void recovered() {
    entries_.open(admitted_epoch(),
                  (system_->platform.random->next() + (2 * admitted_epoch())) | 1U);
    entries_.hasten_retries(now());
    if (idle_checkpoint_at_ != duration::max()) {
      idle_checkpoint_at_ =
          system_->now() + wake_tick +
          duration::milliseconds(idle_checkpoints_ms * shard_ / layout().num_shards);
    }
  }

  [[nodiscard]] detail::cell* self() const noexcept {
    return detail::ref_access::get(ctx_.self()).actor;
  }
  [[nodiscard]] std::uint64_t admitted_epoch() const noexcept { return log_.admitted().epoch; }
  [[nodiscard]] const storage_layout& layout() const noexcept { return type_->storage->layout(); }
  [[nodiscard]] const shard_access& access() const noexcept { return access_of(*token_); }
  [[nodiscard]] bool is_stream() const noexcept { return layout().has_streams(); }
  [[nodiscard]] duration wall_time() const noexcept { return system_->shared_wall_time(); }
  [[nodiscard]] wall_ms now() const noexcept { return detail::whole_ms(wall_time()); }
  void log(detail::log_limit& limit, log_level level, std::string_view text,
           logger::fields fields) const {
    log_limited(*system_, limit, level, text, fields, ctx_.self().path().view());
  }
  void log_failed_wake_up(const wake_up_ended& ended) const {
    log(type_->meter->wake_log, log_level::warning,
        "an entity has not finished its wake-up, which is repeated",
        {{"type", type_->name}, {"id", ended.entity}, {"reason", to_string(ended.report.error())}});
  }
  // No later owner has read the list.
  [[nodiscard]] bool is_only_owner() const noexcept {
    return !token_->is_released && !token_->is_retired && access().has_lease();
  }
  [[nodiscard]] bool may_wake() const {
    return log_.is_current() && is_only_owner() && !token_->is_closing &&
           !access().has(storage_limit::closed | storage_limit::paused);
  }

  [[nodiscard]] bool is_wake_up_due() const {
    return entries_.next_wake_up() <= now() && may_wake();
  }

  // Of a write that no announcement waits for. A list that release 0.5 has stored may be
  // scattered, and may never change again.
  [[nodiscard]] duration next_write() const {
    if (entries_.has_changes()) {
      return writes_at_;
    }
    return entries_.is_scattered() && may_wake() ? idle_checkpoint_at_ : duration::max();
  }

  void review_soon() {
    if (!std::exchange(is_review_queued_, true)) {
      ctx_.self().tell(wake_review{});
    }
  }

  task<void> work() {
    if (!log_.is_current()) {
      places_.clear();
      if (!is_stream()) {
        co_await check_layout();
      }
      auto recovering = log_.recover([this] { return replay(); }, [this] { recovered(); });
      co_await recovering;
    }
    for (const std::string& each : std::exchange(found_, {})) {
      if (!entries_.contains(each)) {
        entries_.hasten(each, now());
      }
    }
    watch_clock();
    places_.end_slow(system_->now());
    while (is_wake_up_due() && places_.has_place()) {
      std::string entity = entries_.begin_wake_up();
      places_.begin(entity, system_->now());
      wake(std::move(entity), first_silence);
    }
    if (!waiting_.empty() || (is_only_owner() && system_->now() >= next_write())) {
      co_await write();
      set_failing(false);
    } else if (!entries_.is_waking()) {
      set_failing(false);
    }
  }

  // With another number of shards, the entries would be in the wrong lists.
  task<void> check_layout() {
    const std::string entity = layout().wake_layout_entity();
    auto loading = reply_of_journal(begin_load(self(), journal_, entity, 0, 1));
    const event_page page = co_await loading;
    if (page.events.empty()) {
      auto storing = checked_call<journal_status>(self(), [&](reply_to<journal_status> done) {
        journal_->persist(entity, 0, {stored_value::of(wake_layout{layout().num_shards})},
                          std::move(done));
      });
      (void)co_await storing;
    } else if (const std::uint32_t stored = decode_own<wake_layout>(page.events.front()).num_shards;
               stored != layout().num_shards) {
      throw error(errc::bad_argument,
                  "the journal has the reminders and deliveries of '" + layout().type + "' in " +
                      std::to_string(stored) + " shards, but num_shards is " +
                      std::to_string(layout().num_shards) +
                      "; set it back, and change it with an export and an import");
    }
  }

  // A journal without fencing takes the write of a former owner, so the grants need the lease.
  task<void> write() {
    idle_checkpoint_at_ = duration::max();  // a full disk must not cause one replay after another
    std::vector<wake_ticket> tickets;
    while (tickets.size() < std::min(waiting_.size(), wake_record::entries_max / 2)) {
      const work_announced& each = waiting_[tickets.size()];
      tickets.push_back(
          entries_.announce(each.entity, each.announced.due, each.announced.has_deliveries));
      if (each.announced.made_at > now()) {
        entries_.hasten(each.entity, now());
      }
    }
    std::vector<stored_value> events;
    events.push_back(stored_value::of(entries_.take_record(log_.sequence())));
    // An unconfirmed record may be lost with its epoch, while the deletion arrives in the next one.
    const bool is_early = !entries_.ends_checkpoint();
    auto writing = log_.append(events, {.epoch = admitted_epoch(), .is_early = is_early}).outcome();
    result<journal_status> reply = co_await writing;
    log_.end_append(std::move(reply));
    if (const std::uint64_t replaced = entries_.written(); replaced != 0 && log_.is_current()) {
      log_.delete_events(replaced);
    }
    writes_at_ = entries_.has_changes() ? duration() : system_->now() + wake_tick;
    if (!is_stream() && !is_only_owner()) {
      refuse_all({errc::unavailable, "the shard may have another owner"});
      co_return;
    }
    for (const wake_ticket& ticket : tickets) {
      waiting_.front().announced.reply_to.tell(
          {{}, entries_.id(), ticket, is_stream() ? admitted_epoch() : 0});
      waiting_.pop_front();
    }
  }

  void refuse_all(const journal_status& status) {
    for (const work_announced& each : std::exchange(waiting_, {})) {
      each.announced.reply_to.tell({status});
    }
  }

  // A new epoch is usual, and so is one conflict: another shard has stored the layout, or a late
  // write has arrived.
  void fail(const journal_status& status) {
    log_.close();
    ++recoveries_;
    places_.clear();
    if ((status.failure == errc::conflict || admitted_epoch() != token_->epoch) && !is_failing_) {
      review_soon();
    } else {
      failure_ = status;
      recovers_at_ = system_->now() + (is_failing_ ? wake_tick : duration());
      refuse_all(status);
      if (status.failure != errc::unavailable) {
        log(type_->meter->wake_log, log_level::error,
            "reminders and deliveries wait, because a wake list has failed",
            {{"type", type_->name}, {"reason", status.detail}});
      }
    }
    set_failing(true);
  }

  void watch_clock() {
    const duration offset = wall_time() - system_->now();
    const wall_ms jump = detail::whole_ms(offset - std::exchange(clock_offset_, offset));
    if (std::abs(jump) > detail::whole_ms(wake_tick)) {
      log(type_->meter->clock_log, log_level::warning,
          "the wall clock has jumped, and reminders follow it",
          {{"type", type_->name}, {"seconds", jump / 1000}});
    }
    entries_.see_time(now());
  }

  // The receiver of a delivery may run a new program now, although this shard has stayed here.
  void watch_members() {
    const auto current = type_->storage->services().sessions.view()->composition;
    if (std::exchange(composition_, current).value_or(current) != current) {
      access().wakes().restart_backoff(now());
      entries_.hasten_retries(now());
    }
  }

  void schedule() {
    const duration steady = system_->now();
    const bool are_figures_due = steady >= publishes_at_;
    if (are_figures_due) {
      publishes_at_ = steady + wake_tick;
      watch_members();
      wake_figures figures = entries_.figures(now());
      figures.poison_messages += static_cast<std::int64_t>(courier_.poison());
      publish(figures,
              courier_.poison() != 0 ? courier_.poison_sender() : entries_.poison_entity());
    }
    const bool needs_ticks = entries_.is_waking() || courier_.poison() != 0;
    duration delay = are_figures_due && !needs_ticks ? duration::max() : publishes_at_ - steady;
    if (!log_.is_current()) {
      delay = wake_tick;
    } else if (!waiting_.empty()) {
      review_soon();
    } else if (const duration write_at = next_write();
               !entries_.empty() || write_at != duration::max()) {
      delay = std::min(
          {delay,
           places_.waits() ? wake_tick : detail::delay_until(entries_.next_wake_up(), wall_time()),
           write_at != duration::max() ? write_at - steady : delay});
      delay = std::max(delay, may_wake() ? duration() : closed_list_pause);
    }
    if (delay != duration::max()) {
      ctx_.timers().once("review", wake_review{}, delay);
    }
  }

  void wake(std::string entity, duration timeout) {
    pending<entity_work> report = ctx_.await<entity_work>([&](reply_to<entity_work> done) {
      send_task(shard_actor_, entity,
                {.content = detail::wake_up_task{entries_.id()}, .report_to = std::move(done)});
    });
    ctx_.pipe_to_self(std::move(report).within(timeout),
                      [recovery = recoveries_, timeout,
                       id = std::move(entity)](result<entity_work> ended) mutable {
                        return wake_up_ended{recovery, std::move(id), timeout, std::move(ended)};
                      });
  }

  // The floor of this list says nothing about a delivery from before an import.
  void begin(std::optional<courier::attempt>&& attempt) {
    using detail::call_result;
    if (!attempt) {
      return;
    }
    detail::stored_delivery& delivery = attempt->delivery;
    const bool has_floor = log_.is_current() && delivery.number.list == entries_.id();
    detail::delivery_task content{
        .mark = {attempt->sender, delivery.number, has_floor ? entries_.floor() : wake_ticket()},
        .message = std::exchange(delivery.message, {delivery.message.name}),
        .added_at = delivery.added_at};
    const wall_ms tried_since = std::max(delivery.added_at, access().wakes().owned_since());
    const duration timeout =
        std::clamp(duration::milliseconds(now() - tried_since), first_silence, silence_max);
    const actor_handle to = find_shard_actor(*type_->directory, delivery.type, delivery.id);
    pending<call_result> receipt = ctx_.await<call_result>([&](reply_to<call_result> done) {
      if (to.actor == nullptr) {
        detail::reply_access::fail(done, errc::unknown_type);
      } else {
        send_task(to, delivery.id, {std::move(content), {}, std::move(done)});
      }
    });
    ctx_.pipe_to_self(std::move(receipt).within(timeout),
                      [sent = std::move(*attempt)](result<call_result> reply) mutable {
                        return attempt_ended{std::move(sent), std::move(reply)};
                      });
  }

  // A receiver that has replied has also published its failure.
  void end_failed(const courier::attempt& attempt, const result<detail::call_result>& reply) {
    const bool is_poison = reply || detail::traits_of(reply.error()).is_lasting;
    stored_message_failed failed{attempt.delivery.type + '/' + attempt.delivery.id,
                                 attempt.delivery.message.name,
                                 reply ? reply->reason : std::string(to_string(reply.error()))};
    if (!reply && reply.error() == errc::unknown_type) {
      failed.reason = "the node of the sender has not spawned the type of the receiver";
    } else if (!reply && reply.error() == errc::bad_argument) {
      failed.reason = "the receiver is a singleton, whose id is '" + attempt.delivery.type + "'";
    }
    system_->measures.stuck_work.note({failed.entity, failed.message}, failed.reason);
    const std::size_t known_poison = courier_.poison();
    begin(
        courier_.end(attempt, is_poison ? courier::ending::poison : courier::ending::not_reached));
    detail::log_limit none;
    const bool is_new = courier_.poison() > known_poison;
    if (is_new) {
      (void)type_->meter->delivery_log.allows(system_->now().count());
    }
    log(is_new ? none : type_->meter->delivery_log, log_level::warning,
        "a delivery has failed, and stays in the outbox",
        {{"from", type_->name + '/' + attempt.sender},
         {"to", failed.entity},
         {"message", failed.message},
         {"reason", failed.reason}});
    if (is_poison && !reply) {
      ctx_.system().event_stream().publish(failed);
    }
  }

  void publish(const wake_figures& figures, const std::string& poison_entity) {
    const wake_figures former = std::exchange(published_, figures);
    detail::entity_meter& meter = *type_->meter;
    meter.scheduled += figures.scheduled - former.scheduled;
    meter.late += figures.late - former.late;
    meter.open_deliveries += figures.open_deliveries - former.open_deliveries;
    meter.poison_messages += figures.poison_messages - former.poison_messages;
    if (figures.poison_messages != 0 || former.poison_messages != 0) {
      meter.poison_entities.change([&](auto& named) {
        named.erase(shard_);
        if (figures.poison_messages != 0) {
          detail::append_printable(named[shard_], poison_entity);
        }
      });
    }
  }

  void set_failing(bool is_failing) noexcept {
    if (std::exchange(is_failing_, is_failing) != is_failing) {
      type_->meter->failing_lists += is_failing ? 1 : -1;
    }
  }

  actor_context<wake_inputs> ctx_;
  detail::system_services* system_;
  std::shared_ptr<const shard_type> type_;
  std::uint32_t shard_;
  actor_handle shard_actor_;
  std::string name_;
  journal journal_;
  detail::entity_log log_;
  token_ptr token_;
  wake_places places_;
  wake_entries entries_;
  courier courier_;
  std::deque<work_announced> waiting_;
  std::set<std::string> found_;
  std::uint64_t recoveries_ = 0;
  std::optional<decltype(cluster::session_view::composition)> composition_;
  duration clock_offset_;
  duration writes_at_;  // the reports, unless an announcement comes first
  duration idle_checkpoint_at_;
  duration recovers_at_;
  journal_status failure_;
  duration publishes_at_;
  wake_figures published_;
  bool is_review_queued_ = false;
  bool is_failing_ = false;
};

}  // namespace

detail::behavior_base wake_list_behavior(std::shared_ptr<const shard_type> type,
                                         std::uint32_t shard) {
  using context = actor_context<wake_inputs>;
  return behaviors::setup<wake_inputs>([type = std::move(type), shard](context& ctx) {
    const auto list = std::make_shared<wake_list>(ctx, type, shard);
    return behaviors::receive<wake_inputs>(
        taken_by<work_announced>(list), taken_by<work_found>(list),
        taken_by<courier::attempt>(list), taken_by<wake_up_ended>(list),
        taken_by<delivery_dropped>(list), taken_by<attempt_ended>(list),
        [list](context& /*ctx*/, wake_review /*due*/) { return list->review(); });
  });
}

}  // namespace casty::sharding
