#include "runtime/actor/timers.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "casty/core/error.hpp"
#include "runtime/actor/states.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/stashed_results.hpp"
#include "runtime/messaging/urgent_messages.hpp"
#include "runtime/services/effect_sink.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr std::int64_t interval_min = 1000;
constexpr duration wall_check_interval = duration::seconds(10);
constexpr duration wall_jump_min = duration::milliseconds(100);

void check(const timer_plan& plan) {
  if (plan.copy != nullptr && plan.delay.count() < interval_min) {
    throw error(errc::bad_argument, "the interval of a timer must be at least 1 us");
  }
}

// Makes a timer, which owns the message of the plan. The delay counts from now, not from the start
// of the worker's round.
std::unique_ptr<keyed_timer> make_timer(const timer_plan& plan, const system_services& system) {
  try {
    check(plan);
    return std::make_unique<keyed_timer>(plan, system.now().count());
  } catch (...) {
    discard(plan.message);
    throw;
  }
}

timers_of_actor& timers_of(cell* owner) {
  rare_data& rare = rare_data_of(owner);
  if (rare.timers == nullptr) {
    rare.timers = std::make_unique<timers_of_actor>();
  }
  return *rare.timers;
}

bool drop_timer(cell* owner, std::string_view key) noexcept {
  if (owner->rare == nullptr || owner->rare->timers == nullptr) {
    return false;
  }
  timers_of_actor& timers = *owner->rare->timers;
  const auto found = timers.by_key.find(key);
  if (found == timers.by_key.end()) {
    return false;
  }
  timers.by_serial.erase(found->second->serial);
  timers.by_stamp.erase({work_stamp{found->second->stamp}, found->second->serial});
  timers.by_key.erase(found);
  return true;
}

// Reports timers that the actor itself starts or cancels. Null while the actor stops or restarts,
// because the runtime then cancels its timers.
effect_sink* sink_for(const cell* owner) noexcept {
  return (owner->flags & (stopping | restarting)) != 0
             ? nullptr
             : sink_of(worker::current()->system, handle_of(owner));
}

// The stamp of the timer that a new one replaces. A timer that fires once has just ended if the
// handler of its message sets it again.
std::optional<work_stamp> stamp_of_key(const cell* owner, const std::string& key) noexcept {
  const auto& timers = owner->rare->timers->by_key;
  if (const auto found = timers.find(key); found != timers.end()) {
    return work_stamp{found->second->stamp};
  }
  const work_origin* const origin = current_origin(owner);
  const bool is_current =
      origin != nullptr && origin->kind == work_kind::timer && origin->key == key;
  return is_current ? std::optional(origin->stamp) : std::nullopt;
}

// In ascending order.
std::vector<std::string> keys_of_ending(const timers_of_actor& timers, const ending_work& ending) {
  std::vector<std::string> keys;
  if (ending.includes(0)) {  // a restart
    for (const auto& [key, timer] : timers.by_key) {
      if (ending.includes(timer->stamp)) {
        keys.push_back(key);
      }
    }
    return keys;
  }
  // The work that ends lies between the kept spans, which may be empty or overlap.
  for (const ending_work::span& kept : ending.kept) {
    for (auto next = timers.by_stamp.lower_bound({kept.end, 0});
         next != timers.by_stamp.end() && ending.includes(next->first); ++next) {
      keys.push_back(timers.by_serial.at(next->second)->key);
    }
  }
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  return keys;
}

bool is_to(const keyed_timer& timer, const cell* owner) noexcept {
  return timer.to == handle_of(owner);
}

// Sends the message of an expired timer to another actor. If the copy constructor of the message
// throws, the timer ends.
void send_to_other(worker& worker, keyed_timer& timer) noexcept {
  try {
    envelope* message = timer.take_message();
    message->flags = envelope::passes_bound;
    post(message);
  } catch (...) {
    worker.system.log.write_exception("the message of a timer cannot be copied, the timer ends",
                                      std::current_exception());
    timer.copy = nullptr;
  }
}

void on_actor_timer(worker& worker, worker_timer& expired) noexcept {
  auto& timer = static_cast<keyed_timer&>(expired);
  cell* owner = timer.actor;
  const bool again = timer.copy != nullptr;
  if (timer.in_mailbox) {
    // The previous message is still in the mailbox, so this one is left out.
  } else if (is_to(timer, owner)) {
    timer.in_mailbox = true;
    envelope* const entry =
        make_system_message<expired_timer>(system_message::timer, handle_of(owner), timer.serial);
    if (timer.message->operations->is_urgent) {
      enqueue_urgent(worker, owner, entry);
    } else {
      worker.enqueue(owner, entry);
    }
  } else {
    send_to_other(worker, timer);
  }
  if (timer.copy != nullptr) {
    timer.set_next_due(worker.now);
    worker.timers.set(timer);
  } else if (again || !is_to(timer, owner)) {
    drop_timer(owner, std::string(timer.key));
  }
}

duration wall_offset_of(const system_services& system) noexcept {
  return system.platform.clock->wall_time() - system.now();
}

// The timer of durable reminders also expires when the wall clock has jumped. It checks that
// without a message, which would count against a receive timeout.
void on_wall_timer(worker& worker, worker_timer& expired) noexcept {
  auto& timer = static_cast<keyed_timer&>(expired);
  const duration jump = wall_offset_of(worker.system) - timer.wall_offset;
  if (timer.due >= timer.deadline || std::max(jump, duration() - jump) > wall_jump_min) {
    on_actor_timer(worker, timer);
    return;
  }
  timer.due = std::min(timer.deadline, worker.now + wall_check_interval.count());
  worker.timers.set(timer);
}

void on_system_timer(worker& worker, worker_timer& expired) noexcept {
  auto& timer = static_cast<keyed_timer&>(expired);
  const bool lives = load(timer.to.actor->generation) == timer.to.generation;
  send_to_other(worker, timer);
  if (timer.copy != nullptr && lives) {
    timer.set_next_due(worker.now);
    worker.timers.set(timer);
  } else {
    worker.system_timers->by_key.erase(timer.key);
  }
}

void on_receive_timeout(worker& worker, worker_timer& expired) noexcept {
  auto& timer = static_cast<keyed_timer&>(expired);
  cell* owner = timer.actor;
  timers_of_actor& timers = *owner->rare->timers;
  if ((owner->flags & (waiting | scheduled)) != 0 || !owner->mail.empty()) {
    timers.last_message = worker.now;  // not idle
  }
  const duration since = duration::nanoseconds(timers.last_message);
  timer.due = (since + duration::nanoseconds(timer.interval)).count();
  if (timer.due <= worker.now) {
    worker.enqueue(owner, make_system_message<expired_timer>(system_message::timer,
                                                             handle_of(owner), timer.serial));
    timer.due = (duration::nanoseconds(worker.now) + duration::nanoseconds(timer.interval)).count();
  }
  worker.timers.set(timer);
}

}  // namespace

keyed_timer::keyed_timer(const timer_plan& plan, std::int64_t now)
    : key(plan.key),
      to(plan.to),
      message(plan.message),
      copy(plan.copy),
      interval(plan.delay.count()) {
  due = (duration::nanoseconds(now) + plan.delay).count();
}

keyed_timer::~keyed_timer() {
  timer_wheel::cancel(*this);
  if (message != nullptr) {
    discard(message);
  }
}

envelope* keyed_timer::take_message() {
  return copy != nullptr ? copy(message) : std::exchange(message, nullptr);
}

void keyed_timer::set_next_due(std::int64_t now) noexcept {
  due = (duration::nanoseconds(due) + duration::nanoseconds(interval)).count();
  if (due <= now) {
    due = now + interval - (now - due) % interval;
  }
}

void timers_of_actor::set_stamp(keyed_timer& timer, work_stamp stamp) {
  by_stamp.erase({work_stamp{timer.stamp}, timer.serial});
  timer.stamp = stamp & stamp_mask;
  if (stamp != 0) {
    by_stamp.emplace(work_stamp{timer.stamp}, timer.serial);
  }
}

void set_timer(cell* owner, const timer_plan& plan) {
  worker& worker = *worker::current();
  std::unique_ptr<keyed_timer> made = make_timer(plan, worker.system);
  timers_of_actor& timers = timers_of(owner);
  if (owner->rare->states != nullptr && plan.key != own_timer_key) [[unlikely]] {
    made->stamp = stamp_timer(owner, made->key, stamp_of_key(owner, made->key)) & stamp_mask;
  }
  (void)drop_timer(owner, made->key);
  made->actor = owner;
  made->on_expired = &on_actor_timer;
  if (plan.key == own_timer_key) [[unlikely]] {
    made->on_expired = &on_wall_timer;
    made->wall_offset = wall_offset_of(worker.system);
    made->deadline = made->due;
    made->due = std::min(made->due, (worker.system.now() + wall_check_interval).count());
  }
  made->serial = ++worker.last_timer;
  keyed_timer& set = *made;
  timers.by_serial.emplace(set.serial, &set);
  timers.by_key.emplace(set.key, std::move(made));
  timers.set_stamp(set, set.stamp);
  worker.timers.set(set);
  if (effect_sink* sink = sink_for(owner)) {
    sink->on_timer_set(set.key, plan.delay, set.copy != nullptr);
  }
}

bool cancel_timer(cell* owner, std::string_view key) noexcept {
  const bool was_stashed = drop_stashed_results(owner, work_kind::timer, key);
  if (!drop_timer(owner, key)) {
    return was_stashed;
  }
  if (effect_sink* sink = sink_for(owner)) {
    sink->on_timer_cancelled(key);
  }
  return true;
}

static void drop_keyed_timers(cell* owner) noexcept {
  if (owner->rare != nullptr && owner->rare->timers != nullptr) {
    auto kept = owner->rare->timers->by_key.extract(std::string(own_timer_key));
    if (effect_sink* sink = sink_for(owner)) {
      for (const auto& [key, timer] : owner->rare->timers->by_key) {
        sink->on_timer_cancelled(key);
      }
    }
    std::erase_if(owner->rare->timers->by_serial, [&](const auto& each) {
      return kept.empty() || each.first != kept.mapped()->serial;
    });
    std::erase_if(owner->rare->timers->by_stamp, [owner](const auto& each) {
      return !owner->rare->timers->by_serial.contains(each.second);
    });
    // The table is emptied first, because the destructors of the messages may start timers.
    const auto cancelled = std::exchange(owner->rare->timers->by_key, {});
    owner->rare->timers->by_key.insert(std::move(kept));
  }
}

void cancel_keyed_timers(cell* owner) noexcept {
  drop_stashed_results(owner, work_kind::timer);
  drop_keyed_timers(owner);
}

void cancel_timers(cell* owner) noexcept {
  if (owner->rare != nullptr && owner->rare->timers != nullptr) {
    cancel_receive_timeout(owner);
    (void)drop_timer(owner, own_timer_key);
    drop_keyed_timers(owner);
    if (owner->rare->timers->by_key.empty() && owner->rare->timers->idle == nullptr) {
      owner->rare->timers.reset();
    }
  }
}

// A stashed message may have another owner than the present timer with its key, so it stays.
bool cancel_timers(cell* owner, const ending_work& ending) noexcept {
  const timers_of_actor* const timers = owner->rare->timers.get();
  if (timers == nullptr) {
    return false;
  }
  const std::vector<std::string> keys = keys_of_ending(*timers, ending);
  for (const std::string& each : keys) {
    effect_sink* const sink = sink_for(owner);
    if (drop_timer(owner, each) && sink != nullptr) {
      sink->on_timer_cancelled(each);
    }
  }
  const bool ends_timeout = timers->idle != nullptr && ending.includes(timers->idle->stamp);
  if (ends_timeout) {
    cancel_receive_timeout(owner);
  }
  return ends_timeout || !keys.empty();
}

bool has_timer(const cell* owner, std::string_view key) noexcept {
  return owner->rare != nullptr && owner->rare->timers != nullptr &&
         owner->rare->timers->by_key.contains(key);
}

void set_receive_timeout(cell* owner, const timer_plan& plan) {
  worker& worker = *worker::current();
  std::unique_ptr<keyed_timer> made = make_timer(plan, worker.system);
  timers_of_actor& timers = timers_of(owner);
  made->actor = owner;
  made->on_expired = &on_receive_timeout;
  if (owner->rare->states != nullptr) [[unlikely]] {
    const auto replaced =
        timers.idle == nullptr ? std::nullopt : std::optional(work_stamp{timers.idle->stamp});
    made->stamp = stamp_timer(owner, "the receive timeout", replaced) & stamp_mask;
  }
  made->serial = ++worker.last_timer;
  timers.last_message = worker.system.now().count();
  timers.idle = std::move(made);
  owner->flags |= idle_timed;
  worker.timers.set(*timers.idle);
  if (effect_sink* sink = sink_for(owner)) {
    sink->on_receive_timeout_set(plan.delay);
  }
}

static bool has_receive_timeout(const cell* actor) noexcept {
  return (actor->flags & idle_timed) != 0 && actor->rare->timers != nullptr &&
         actor->rare->timers->idle != nullptr;
}

void cancel_receive_timeout(cell* owner) noexcept {
  drop_stashed_results(owner, work_kind::receive_timeout);
  if (has_receive_timeout(owner)) {
    owner->rare->is_unchanged = false;
    owner->flags &= static_cast<std::uint16_t>(~idle_timed);
    owner->rare->timers->idle.reset();
    if (effect_sink* sink = sink_for(owner)) {
      sink->on_receive_timeout_cancelled();
    }
  }
}

template <class Use>
static void for_each_timer(cell* actor, const Use& use) noexcept {
  if (actor->rare == nullptr || actor->rare->timers == nullptr) {
    return;
  }
  for (const auto& [key, timer] : actor->rare->timers->by_key) {
    use(*timer);
  }
  if (actor->rare->timers->idle != nullptr) {
    use(*actor->rare->timers->idle);
  }
}

void detach_timers(cell* actor) noexcept {
  for_each_timer(actor, [](keyed_timer& timer) { timer_wheel::cancel(timer); });
}

// A timer that does not repeat, and whose message is in the mailbox, is not set again.
void attach_timers(worker& worker, cell* actor) noexcept {
  for_each_timer(actor, [&](keyed_timer& timer) {
    if (timer.copy != nullptr || !timer.in_mailbox) {
      worker.timers.set(timer);
    }
  });
}

void note_activity(cell* actor) noexcept {
  actor->rare->is_unchanged = false;
  if (has_receive_timeout(actor)) {
    actor->rare->timers->last_message = worker::current()->system.now().count();
  } else {
    actor->flags &= static_cast<std::uint16_t>(~idle_timed);
  }
}

void set_timer(system_services* system, const timer_plan& plan) {
  std::unique_ptr<keyed_timer> made = make_timer(plan, *system);
  made->on_expired = &on_system_timer;
  send_to(system->timekeeper(), make_system_message<system_timer_start>(
                                    system_message::set_timer, actor_handle{}, std::move(made)));
}

void cancel_timer(system_services* system, std::string_view key) {
  if (system->has_timekeeper()) {
    send_to(system->timekeeper(), make_system_message<system_timer_cancel>(
                                      system_message::cancel_timer, actor_handle{}, key));
  }
}

void change_system_timer(worker& worker, system_timer_start& order) {
  if (worker.system_timers == nullptr) {
    worker.system_timers = std::make_unique<timers_of_system>();
  }
  std::unique_ptr<keyed_timer>& place = worker.system_timers->by_key[order.timer->key];
  place = std::move(order.timer);
  worker.timers.set(*place);
}

void change_system_timer(worker& worker, const system_timer_cancel& order) noexcept {
  if (worker.system_timers != nullptr) {
    worker.system_timers->by_key.erase(order.key);
  }
}

envelope* unwrap_timer(cell* actor, const expired_timer& end) {
  if (actor->rare->timers == nullptr) {
    return nullptr;
  }
  timers_of_actor& timers = *actor->rare->timers;
  work_origin& origin = worker::current()->origin;
  if (timers.idle != nullptr && timers.idle->serial == end.serial) {
    envelope* const message = timers.idle->take_message();
    origin.set(work_kind::receive_timeout, timers.idle->stamp, message);
    return message;
  }
  const auto found = timers.by_serial.find(end.serial);
  if (found == timers.by_serial.end()) {
    return nullptr;
  }
  keyed_timer& timer = *found->second;
  timer.in_mailbox = false;
  origin.key = timer.key;
  origin.has_key = true;
  envelope* message = timer.take_message();
  origin.set(work_kind::timer, timer.stamp, message);
  if (timer.copy == nullptr) {
    drop_timer(actor, origin.key);
  }
  return message;
}

// Runs all expired timers. Callbacks of futures may take long, and would delay the timers of the
// system. So the worker of these timers calls one callback, then reads the clock again.
bool worker::expire() noexcept {
  bool any = false;
  while (timer_node* due = timers.pop(now)) {
    auto& expired = static_cast<worker_timer&>(*due);
    expired.on_expired(*this, expired);
    any = true;
  }
  while (timer_node* due = ask_timeouts.pop(now)) {
    expire_ask(*this, ask_of(due));
    any = true;
    if (use == worker_use::timers) {
      break;
    }
  }
  return any;
}

std::int64_t worker::next_due() noexcept {
  return std::min(ask_timeouts.next_due(), timers.next_due());
}

}  // namespace casty::detail
