#include "persistence/entities/call_runner.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/runtime/context.hpp"
#include "core/error_detail.hpp"
#include "persistence/entities/attempt_slots.hpp"
#include "persistence/entities/call_monitor.hpp"
#include "persistence/entities/tracked_call.hpp"

namespace casty::detail {

namespace {

// Further calls wait in their entities, which offer them again.
constexpr std::size_t calls_of_a_lane_max = 10'000;
constexpr std::size_t known_calls_max = 200'000;
constexpr duration call_review_interval = duration::seconds(1);
// A former owner reports its attempts at each review.
constexpr duration listening_time = duration::seconds(2);
constexpr duration claim_time = duration::seconds(3);
constexpr duration report_timeout = duration::seconds(10);
constexpr duration refused_outcome_pause = duration::seconds(300);  // the next offer ends it
// After its timeout, a hung attempt delays suspects and a stop for this long. So does an outcome.
constexpr duration obstruction_max = duration::seconds(300);
constexpr wall_ms near_limit = 60'000;  // and one timeout
constexpr wall_ms young_call = 60'000;  // the former owner may not have tried it

struct report_ended {
  std::string reminder_key;
  std::uint64_t report = 0;
  std::optional<attempt_step> step;  // none: an outcome
  std::uint64_t attempt = 0;
  result<call_result> reply;
};
struct calls_review {};
struct timeouts_review {};
struct runner_messages : protocol<call_offer, call_notice, attempt_ended, report_ended,
                                  calls_review, timeouts_review> {};

// Invariants:
//  - A call has one attempt at most, besides abandoned ones.
//  - An attempt begins only under a valid offer, and uses it up.
//  - A queued call is either in `queue_` or in `deferred_`.
class call_table {
 public:
  call_table(const actor_context<runner_messages>& ctx, runner_settings settings)
      : ctx_(ctx),
        system_(system_of(ref_access::get(ctx.self()).actor)),
        settings_(std::move(settings)),
        queue_(options().at_once),
        slots_(settings_.function, ctx.self(), settings_.kept),
        monitor_(*system_, settings_.meter, settings_.prefix) {}

  void take_offer(call_offer&& offer);
  void take_notice(const call_notice& notice);
  void end_attempt(attempt_ended&& ended);
  void end_report(const report_ended& ended);
  void review();
  void review_timeouts();

 private:
  [[nodiscard]] duration now() const noexcept { return system_->now(); }
  [[nodiscard]] wall_ms wall_time() const noexcept { return whole_ms(system_->shared_wall_time()); }
  [[nodiscard]] const call_options& options() const noexcept { return settings_.function->options; }
  [[nodiscard]] tracked_call* find(const std::string& key) {
    const auto found = calls_.find(key);
    return found == calls_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] bool awaits_former_owner(const tracked_call& call) const {
    return now() < call.listens_until || claims_.contains(call.offer.reminder_key);
  }

  void inherit(tracked_call& call) const;
  void enqueue(tracked_call& call);
  void dequeue(const tracked_call& call);
  void pause(tracked_call& call);
  void forget(tracked_call& call);
  void resume_deferred();
  void begin_attempts();
  [[nodiscard]] bool is_for_next_owner(const tracked_call& call) const;
  [[nodiscard]] bool must_wait(const tracked_call& call) const;
  void begin_attempt(tracked_call& call);
  void take_verdict(tracked_call* call, const report_ended& verdict);
  void start_performer(tracked_call& call);
  void set_outcome(tracked_call& call, stored_message&& message, bool is_reply);
  void end_report_of_outcome(tracked_call& call, call_outcome& outcome,
                             const result<call_result>& reply);
  void advance(tracked_call& call);
  void send_report(tracked_call& call, entity_task content);
  void review_call(tracked_call& call);
  void review_later();

  actor_context<runner_messages> ctx_;
  system_services* system_;
  runner_settings settings_;
  call_queue queue_;
  attempt_slots slots_;
  call_monitor monitor_;
  std::map<std::string, tracked_call> calls_;  // by the key of their reminder
  std::set<std::string> deferred_;             // they wait for something other than a slot
  std::map<std::string, duration> claims_;     // of former owners, with their ends
  std::uint64_t last_ticket_ = 0;              // of positions and reports
  bool lacks_threads_ = false;                 // until an attempt ends, or until the next review
};

void call_table::take_offer(call_offer&& offer) {
  const auto [found, is_new] = calls_.try_emplace(offer.reminder_key);
  tracked_call& call = found->second;
  const bool is_inherited = !offer.is_first && (is_new || call.offer.owner.has_ended());
  const bool has_just_expired = offer.unanswered && !call.offer.unanswered;
  call.offer = std::move(offer);
  call.next_report_at = {};
  if (is_inherited) {
    inherit(call);
  }
  // The reports of a former owner may have failed until this offer was committed.
  if (has_just_expired && call.may_run_elsewhere) {
    call.listens_until = now() + listening_time;
  }
  if (std::optional<stored_message> reply = slots_.kept_reply(call.offer.reminder_key)) {
    set_outcome(call, std::move(*reply), true);
  }
  if (call.is(call_phase::waiting) || call.is(call_phase::queued)) {
    enqueue(call);
  }
  advance(call);
  begin_attempts();
  call.offer.stop_delay.reset();
  review_later();
}

// An attempt that overlaps another one is better than no attempt before the time limit.
void call_table::inherit(tracked_call& call) const {
  call.needs_note = call.offer.owner.is_sharded();
  // The runner of a single actor ends with that actor, and so sends no claims.
  call.may_run_elsewhere = call.offer.owner.has_peers() && settings_.kept == nullptr;
  call.is_retry = call.is_retry || wall_time() - call.offer.began > young_call;
  const bool has_time = wall_time() + hand_off_time < call.offer.deadline;
  if (call.may_run_elsewhere && has_time) {
    call.listens_until = now() + listening_time;
  }
}

void call_table::take_notice(const call_notice& notice) {
  if (notice.news == call_news::runs_elsewhere) {
    claims_[notice.reminder_key] = now() + claim_time;
    review_later();
  } else if (tracked_call* const call = find(notice.reminder_key)) {
    if (call->has_reply()) {
      monitor_.reply_came_too_late(call->offer.entity, notice.reminder_key);
    }
    forget(*call);
  }
}

// A call that is queued already keeps its ticket, but may have become urgent.
void call_table::enqueue(tracked_call& call) {
  if (call.is(call_phase::queued)) {
    dequeue(call);
  } else {
    call.become(call_phase::queued);
    call.position.rank.second = ++last_ticket_;
    call.trace = current_trace;
  }
  const bool is_urgent =
      call.offer.deadline - wall_time() <= near_limit + whole_ms(options().timeout);
  call.position.rank.first = is_urgent ? call.offer.deadline : 0;
  call.position.lane = call.is_retry ? (is_urgent ? call_lane::urgent_retry : call_lane::retry)
                                     : (is_urgent ? call_lane::urgent_first : call_lane::first);
  if (queue_.size(call.position.lane) < calls_of_a_lane_max) {
    queue_.add(call.position, call.offer.reminder_key);
  } else {
    pause(call);
  }
}

void call_table::dequeue(const tracked_call& call) {
  if (call.is(call_phase::queued)) {
    queue_.remove(call.position);
    deferred_.erase(call.offer.reminder_key);
  }
}

void call_table::pause(tracked_call& call) {
  dequeue(call);
  call.become(call_phase::waiting);
  call.offer.call = {};
}

void call_table::forget(tracked_call& call) {
  dequeue(call);
  call.become(call_phase::stored);
  monitor_.forget(call.offer);
  for (const std::uint64_t each : call.open_attempts) {
    slots_.detach(each, call.has_reply());
  }
  if (call.outcome) {
    slots_.discard_reply(call.offer.reminder_key);
  }
  calls_.erase(calls_.find(call.offer.reminder_key));
}

// Suspects come last, because each of them stops all other noted attempts.
void call_table::resume_deferred() {
  const std::set<std::string> resumed = std::exchange(deferred_, {});
  for (const bool are_suspects : {false, true}) {
    for (const std::string& key : resumed) {
      if (const tracked_call& call = calls_.at(key); call.is_suspect == are_suspects) {
        queue_.add(call.position, key);
      }
    }
    begin_attempts();
  }
}

void call_table::begin_attempts() {
  // A stop that begins now must not miss an attempt.
  const node_calls::guard stop_delay = system_->calls.delay_stop();
  while (!lacks_threads_) {
    const std::optional<std::string> key = queue_.take(slots_.occupied());
    if (!key) {
      return;
    }
    tracked_call& call = calls_.at(*key);
    call.may_be_attempted(wall_time()) ? begin_attempt(call) : pause(call);
  }
}

// An attempt that begins during a stop may lose its reply. But an actor outside of shards finishes
// its mailbox at a stop, including the first attempts of these commands.
bool call_table::is_for_next_owner(const tracked_call& call) const {
  return system_->calls.is_stopping() && call.offer.stop_delay == nullptr &&
         (call.offer.owner.is_sharded() || call.is_retry) &&
         call.offer.deadline - wall_time() > hand_off_time;
}

bool call_table::must_wait(const tracked_call& call) const {
  return is_for_next_owner(call) || awaits_former_owner(call) || (call.note && call.note->end) ||
         call.offer.owner.lacks_lease();
}

void call_table::begin_attempt(tracked_call& call) {
  const bool waits = must_wait(call);
  const bool lacks_note = call.needs_note && !call.note;  // an abandoned attempt shares its note
  node_calls::guard turn;
  if (lacks_note && !waits) {
    turn = system_->calls.try_noted_attempt(call.is_suspect);
  }
  if (waits || (lacks_note && turn == nullptr)) {
    deferred_.size() < calls_of_a_lane_max ? (void)deferred_.insert(call.offer.reminder_key)
                                           : pause(call);
    return;
  }
  try {
    call.attempt = slots_.reserve(call.offer, call.position.lane);
  } catch (const error& failure) {
    lacks_threads_ = true;
    monitor_.lacks_thread(call.offer, std::string(detail_of(failure)));
    queue_.add(call.position, call.offer.reminder_key);
    return;
  }
  call.become(call_phase::running);
  if (!lacks_note) {
    start_performer(call);
    return;
  }
  call.note = {std::move(turn), system_->calls.delay_stop(),
               now() + options().timeout + obstruction_max};
  send_report(call, attempt_task{.step = call.is_suspect ? attempt_step::begins_alone
                                                         : attempt_step::begins});
}

// `call` is null if it has ended meanwhile. A report that has failed may have stored its note.
void call_table::take_verdict(tracked_call* call, const report_ended& verdict) {
  const bool is_running = call != nullptr && call->is(call_phase::running);
  const errc answer = verdict.reply ? verdict.reply->failure : errc::unavailable;
  if (is_running && answer == errc{} && call->may_be_attempted(wall_time()) &&
      !awaits_former_owner(*call)) {
    start_performer(*call);
    return;
  }
  (void)slots_.release(verdict.attempt);
  if (!is_running || !call->note) {
    return;
  }
  if (answer == errc::would_block) {
    call->is_suspect = true;
    call->note.reset();
    enqueue(*call);
  } else if (answer == errc{} || !verdict.reply) {
    call->note->end = attempt_step::withdrawn;
    enqueue(*call);
  } else {  // it is closed or held, so the next review forgets it
    call->note.reset();
    call->offer.valid_until = 0;
    pause(*call);
  }
}

void call_table::start_performer(tracked_call& call) {
  call.is_retry = true;
  call.open_attempts.insert(call.attempt);
  {
    const trace_switch traced(call.trace);
    slots_.start(call.attempt, std::exchange(call.offer.call, {}), settings_.prefix);
  }
  if (settings_.function->blocks && !ctx_.timers().is_set("timeout")) {
    const trace_switch untraced;
    ctx_.timers().once("timeout", timeouts_review{}, options().timeout);
  }
}

void call_table::end_attempt(attempt_ended&& ended) {
  const attempt_slots::attempt attempt = slots_.release(ended.attempt);
  lacks_threads_ = false;
  tracked_call* const call = find(attempt.reminder_key);
  if (call == nullptr && ended.outcome) {
    slots_.discard_reply(attempt.reminder_key);
    if (!attempt.is_redundant) {
      monitor_.reply_came_too_late(attempt.entity, attempt.reminder_key);
    }
  } else if (call != nullptr) {
    call->open_attempts.erase(ended.attempt);
    const bool is_last = ended.attempt == call->attempt;
    if (is_last && call->note) {
      call->note->end = attempt_step::ended;
      call->needs_note = false;
      call->is_suspect = false;
    }
    if (ended.outcome) {
      set_outcome(*call, std::move(*ended.outcome), true);
    } else if (!attempt.is_abandoned) {
      monitor_.attempt_failed(call->offer, ended.failure);
    }
    if (is_last && call->is(call_phase::running)) {
      pause(*call);
    }
    advance(*call);
  }
  begin_attempts();
}

// A reply replaces an `unanswered` that is not stored yet.
void call_table::set_outcome(tracked_call& call, stored_message&& message, bool is_reply) {
  if (!call.outcome || (is_reply && !call.outcome->is_reply)) {
    dequeue(call);
    call.outcome = {std::move(message), system_->calls.delay_stop(), is_reply, now()};
    call.offer.call = {};
    call.next_report_at = {};
    call.become(call_phase::replied);
  }
}

// Ends a call at its time limit, and sends the report that is due.
void call_table::advance(tracked_call& call) {
  if (call.offer.unanswered && !call.outcome && !awaits_former_owner(call) &&
      !call.offer.owner.has_ended()) {
    set_outcome(call, stored_message(*call.offer.unanswered), false);
  }
  if (call.open_report != 0 || now() < call.next_report_at) {
    return;
  }
  if (call.outcome) {
    ++call.outcome->reports;
    send_report(call, outcome_task{call.offer.reminder_key, call.outcome->message});
  } else if (call.note && call.note->end) {
    send_report(call, attempt_task{.step = *call.note->end});
  }
}

void call_table::send_report(tracked_call& call, entity_task content) {
  std::optional<attempt_step> step;
  if (auto* const attempt = std::get_if<attempt_task>(&content)) {
    attempt->reminder_key = call.offer.reminder_key;
    attempt->process = call.offer.owner.process();
    step = attempt->step;
  }
  const std::uint64_t report = ++last_ticket_;
  if (step != attempt_step::continues) {
    call.open_report = report;
  }
  pending<call_result> reply = ctx_.await<call_result>([&](reply_to<call_result> done) {
    settings_.send(call.offer.entity, {std::move(content), {}, std::move(done)});
  });
  ctx_.pipe_to_self(std::move(reply).within(report_timeout),
                    [key = call.offer.reminder_key, report, step,
                     attempt = call.attempt](result<call_result> given) {
                      return report_ended{key, report, step, attempt, std::move(given)};
                    });
}

void call_table::end_report(const report_ended& ended) {
  if (ended.step == attempt_step::continues) {
    return;
  }
  tracked_call* call = find(ended.reminder_key);
  call = call != nullptr && call->open_report == ended.report ? call : nullptr;
  const bool had_note = call != nullptr && call->note;
  if (call != nullptr) {
    call->open_report = 0;
    call->next_report_at = ended.reply ? duration() : now() + call_review_interval;
  }
  if (ended.step == attempt_step::begins || ended.step == attempt_step::begins_alone) {
    take_verdict(call, ended);
  } else if (call != nullptr && !ended.step && call->outcome) {
    end_report_of_outcome(*call, *call->outcome, ended.reply);
  } else if (call != nullptr && ended.reply) {
    call->note.reset();
  }
  if (tracked_call* const open = find(ended.reminder_key)) {
    advance(*open);
  }
  had_note && !system_->calls.has_noted_attempts() ? resume_deferred() : begin_attempts();
}

void call_table::end_report_of_outcome(tracked_call& call, call_outcome& outcome,
                                       const result<call_result>& reply) {
  const bool is_reply = outcome.is_reply && outcome.reports != 0;  // else it has come meanwhile
  const bool is_stored = reply && reply->failure == errc{};
  if (is_stored) {
    // An earlier report may have closed the call, although it has failed.
    const bool has_counted = reply->has_existed || (is_reply && outcome.reports > 1);
    if (!is_reply && has_counted) {
      monitor_.ended_unanswered(call.offer);
    }
    if (outcome.is_reply && !(is_reply && has_counted)) {
      monitor_.reply_came_too_late(call.offer.entity, call.offer.reminder_key);
    }
    forget(call);
    return;
  }
  if (!reply && reply.error() == errc::too_large) {  // claims would block the new owner for ever
    monitor_.reply_cannot_follow(call.offer);
    forget(call);
    return;
  }
  if (reply) {
    call.next_report_at = now() + refused_outcome_pause;
    outcome.stop_delay.reset();
  }
  if (is_reply) {
    monitor_.outcome_not_stored(call.offer,
                                reply ? reply->reason : std::string(to_string(reply.error())));
  }
}

void call_table::review_call(tracked_call& call) {
  const bool is_surplus = call.is(call_phase::waiting) && calls_.size() > known_calls_max;
  if (call.is_idle() &&
      (!call.has_valid_offer(wall_time()) || (is_surplus && !call.offer.unanswered))) {
    forget(call);
    return;
  }
  if (call.note) {
    // Neither an orderly stop nor a hung attempt may look like a crash.
    const bool is_overdue = now() >= call.note->turn_ends_at;
    if ((is_overdue || system_->calls.is_stopping()) && !call.note->end) {
      call.note->end = attempt_step::withdrawn;
    }
    if (is_overdue) {
      call.note->turn.reset();
      call.note->stop_delay.reset();
    }
  }
  if (call.outcome && now() - call.outcome->decided_at >= obstruction_max) {
    call.outcome->stop_delay.reset();
  }
  const bool is_in_time =
      call.is(call_phase::running) && now() < slots_.attempts().at(call.attempt).times_out_at;
  if ((is_in_time || call.is(call_phase::replied)) && call.offer.owner.has_ended()) {
    send_report(call, attempt_task{.step = attempt_step::continues});
  }
  advance(call);
}

void call_table::review() {
  std::erase_if(claims_, [time = now()](const auto& each) { return each.second <= time; });
  for (auto each = calls_.begin(); each != calls_.end();) {
    review_call((each++)->second);
  }
  slots_.end_stop_delays(now() - obstruction_max);
  lacks_threads_ = false;
  resume_deferred();
  review_timeouts();
  monitor_.publish(calls_, slots_);
  if (!calls_.empty() || !claims_.empty() || !slots_.attempts().empty()) {
    review_later();
  }
}

void call_table::review_timeouts() {
  const duration time = now();
  duration next = duration::max();
  for (const auto& [number, each] : slots_.attempts()) {
    if (!each.thread || each.is_abandoned) {
      continue;
    }
    if (time < each.times_out_at) {
      next = std::min(next, each.times_out_at);
      continue;
    }
    const bool is_abandoned = slots_.abandon(number);
    if (tracked_call* const call = find(each.reminder_key);
        call != nullptr && call->is(call_phase::running)) {
      monitor_.attempt_hangs(call->offer, is_abandoned);
    }
  }
  if (next != duration::max()) {
    ctx_.timers().once("timeout", timeouts_review{}, next - time);
  }
  begin_attempts();
}

void call_table::review_later() {
  if (!ctx_.timers().is_set("review")) {
    const trace_switch untraced;
    ctx_.timers().once("review", calls_review{}, call_review_interval);
  }
}

}  // namespace

behavior_base call_runner(runner_settings settings) {
  using context = actor_context<runner_messages>;
  return behaviors::setup<runner_messages>([settings = std::move(settings)](context& ctx) {
    const auto table = std::make_shared<call_table>(ctx, settings);
    return behaviors::receive<runner_messages>(
        [table](call_offer m) { table->take_offer(std::move(m)); },
        [table](const call_notice& m) { table->take_notice(m); },
        [table](attempt_ended m) { table->end_attempt(std::move(m)); },
        [table](const report_ended& m) { table->end_report(m); },
        [table](calls_review /*m*/) { table->review(); },
        [table](timeouts_review /*m*/) { table->review_timeouts(); });
  });
}

void offer_call(const actor_handle& runner, call_offer offer) {
  ref_access::make<runner_messages>(runner).tell(std::move(offer));
}

void notify_runner(const actor_handle& runner, call_notice notice) {
  ref_access::make<runner_messages>(runner).tell(std::move(notice));
}

}  // namespace casty::detail
