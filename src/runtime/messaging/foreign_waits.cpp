#include "runtime/messaging/foreign_waits.hpp"

#include <algorithm>
#include <utility>

#include "runtime/messaging/ask.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

// Lives in the relay, so its destructor runs whether the library resumes or destroys the handle.
// It has the replier's reference to the ask.
class foreign_wait::return_notice {
 public:
  explicit return_notice(std::shared_ptr<foreign_wait> wait) noexcept
      : wait_(std::move(wait)), ask_(wait_->ask_.get()) {}
  return_notice(const return_notice&) = delete;
  return_notice& operator=(const return_notice&) = delete;
  ~return_notice() {
    wait_->phase_ = phase::returned;
    if (begin_reply(ask_, *ask_->head.operations)) {
      send_reply(ask_, errc::no_reply);
    }
  }

  // Within a turn of its actor, the task continues at once, as the caller of `resume` expects.
  void on_resume() const noexcept {
    wait_->is_resumed_ = true;
    wait_->has_result_ = true;
    if (wait_->is_leaked_) {
      wait_->dispose_of_result();
    }
    const cell* const running = actor_in_turn();
    if (running != nullptr && handle_of(running) == wait_->actor_ &&
        wait_->phase_.exchange(phase::returned) == phase::taken) {
      wait_->complete();
    }
  }

 private:
  std::shared_ptr<foreign_wait> wait_;
  ask_state* ask_;
};

relay foreign_wait::relay_for_library(std::unique_ptr<return_notice> notice) {
  notice->on_resume();
  co_return;
}

foreign_wait::foreign_wait(cell* actor, std::coroutine_handle<> task, task_promise_base& promise,
                           const reply_operations& operations, bool is_cancellable)
    : actor_(handle_of(actor)),
      task_(task),
      promise_(&promise),
      name_(operations.request),
      is_cancellable_(is_cancellable),
      ask_(open_ask(actor, operations)) {
  // The timer is never due, but the log finds suspended handlers by their timers.
  set_timeout(ask_.get(), duration::max());
  ::new (payload_address(&ask_.get()->head)) foreign_wait_start{current_worker->now};
}

void foreign_wait::show() const noexcept {
  if (list_ != nullptr && actor_.actor->rare->awaited == nullptr) {
    actor_.actor->rare->awaited = ask_.get();
  }
}

void foreign_wait::complete() noexcept {
  const foreign_waits* const list = list_;
  if (list == nullptr) {
    return;
  }
  close();
  if (keeps_frames()) {
    for (const std::coroutine_handle<> frame : std::exchange(kept_frames_, {})) {
      forget_resume(frame);
      frame.destroy();
    }
  } else if ((actor_.actor->flags & (stopping | restarting)) == 0) {
    task_.resume();
  }
  if (!list->tasks.empty()) {
    list->tasks.front()->show();
  }
}

void foreign_wait::close() noexcept {
  if (list_ == nullptr) {
    return;
  }
  const std::shared_ptr<foreign_wait> self = *position_;
  std::exchange(list_, nullptr)->tasks.erase(position_);
  is_cancelled_ = !has_returned();
  forget_awaited(ask_.get());
  ask_ = ask_handle(nullptr);
  destroy_wakeup(wakeup_);
}

void foreign_wait::leak() noexcept {
  close();
  is_leaked_ = true;
  dispose_of_result();
}

void foreign_wait::dispose_of_result() noexcept {
  if (!has_result_.exchange(false) || disposal_.dispose == nullptr) {
    return;
  }
  try {
    disposal_.dispose(disposal_.awaiter);
  } catch (...) {  // NOLINT(bugprone-empty-catch): no task is left to handle the failure
  }
}

// True if `task` is the waiting task, or awaits it through other tasks.
bool foreign_wait::suspends(const task_promise_base& task) const noexcept {
  const task_promise_base* each = promise_;
  while (each != nullptr && each != &task) {
    each = each->continuation ? each->awaiting : nullptr;
  }
  return each != nullptr;
}

// For a relay that the library will not use any more.
void foreign_wait::discard_relay() noexcept {
  if (!has_returned()) {
    is_resumed_ = true;
    relay_.destroy();
  }
}

foreign_slot::~foreign_slot() {
  if (wait_ != nullptr) {
    const std::shared_ptr<foreign_wait> wait = std::exchange(wait_->slot_reference_, nullptr);
    wait->close();
    wait->dispose_of_result();
  }
}

relay_handle foreign_slot::begin(std::coroutine_handle<> task, task_promise_base& promise,
                                 const reply_operations& operations, bool is_cancellable) {
  cell* const actor = actor_in_turn();
  if (actor == nullptr || promise.is_outside_of_actor) {
    promise.is_outside_of_actor = true;
    return nullptr;
  }
  foreign_waits& list = foreign_waits_of(actor);
  const auto wait =
      std::make_shared<foreign_wait>(actor, task, promise, operations, is_cancellable);
  auto notice = std::make_unique<foreign_wait::return_notice>(wait);
  wait->position_ = list.tasks.insert(list.tasks.end(), wait);
  wait->list_ = &list;
  wait->slot_reference_ = wait;
  wait_ = wait.get();
  wait->wakeup_ = wakeup_of(wait, &wait->wakeup_).handle;
  wait->relay_ = foreign_wait::relay_for_library(std::move(notice)).handle;
  wait->outer_ = std::exchange(list.current, wait);
  return wait->relay_;
}

// The notice of another thread arrives after this turn, so the ask is awaited in time.
bool foreign_slot::suspend(bool is_handle_taken, result_disposal disposal) noexcept {
  wait_->list_->current = std::move(wait_->outer_);
  if (!is_handle_taken) {
    wait_->discard_relay();
  }
  auto expected = foreign_wait::phase::offered;
  if (!wait_->phase_.compare_exchange_strong(expected, foreign_wait::phase::taken)) {
    wait_->close();
    return false;
  }
  wait_->disposal_ = disposal;
  // If the library waits for casty, observers show that wait.
  const ask_state*& shown = wait_->actor_.actor->rare->awaited;
  const ask_state* const of_guest = wait_->guests == 0 ? nullptr : shown;
  (void)await_reply(wait_->ask_.get(), wait_->wakeup_);
  shown = of_guest == nullptr ? shown : of_guest;
  return true;
}

void foreign_slot::resume() const {
  if (wait_ == nullptr) {
    return;
  }
  wait_->has_result_ = false;
  if (!wait_->is_resumed_) {
    throw error(errc::no_reply, std::string(wait_->name()) +
                                    " has destroyed the coroutine handle instead of resuming it");
  }
}

void destroy_suspended(std::coroutine_handle<> frame, task_promise_base& promise) noexcept {
  forget_resume(frame);
  const cell* const actor = actor_in_turn();
  if (actor == nullptr || actor->rare == nullptr || actor->rare->foreign == nullptr) {
    frame.destroy();
    return;
  }
  const foreign_waits& list = *actor->rare->foreign;
  const auto guest = std::ranges::find(list.guests, std::exchange(promise.continuation, nullptr),
                                       &guest_wait::wakeup);
  if (guest != list.guests.end()) {
    (*guest)->close();
  }
  const auto found =
      std::ranges::find_if(list.tasks, [&](const auto& each) { return each->suspends(promise); });
  const std::shared_ptr<foreign_wait> wait = found == list.tasks.end() ? nullptr : *found;
  if (wait != nullptr && (wait->is_held() || wait->keeps_frames())) {
    wait->kept_frames_.push_back(frame);
  } else if (wait != nullptr && wait->task_ == frame) {
    wait->close();
    frame.destroy();
    if (wait->guests == 0) {
      wait->discard_relay();
    }
  } else {
    frame.destroy();
  }
}

foreign_waits& foreign_waits_of(cell* actor) {
  rare_data& rare = rare_data_of(actor);
  if (rare.foreign == nullptr) {
    rare.foreign.reset(new foreign_waits);
  }
  return *rare.foreign;
}

void foreign_waits_deleter::operator()(foreign_waits* waits) const noexcept {
  timer_wheel::cancel(waits->next_check);
  while (!waits->tasks.empty()) {
    waits->tasks.front()->close();
  }
  while (!waits->guests.empty()) {
    waits->guests.front()->leave_actor();
  }
  delete waits;
}

void destroy_wakeup(std::coroutine_handle<>& handle) noexcept {
  if (handle) {
    forget_resume(handle);
    std::exchange(handle, nullptr).destroy();
  }
}

std::optional<std::int64_t> start_of_foreign_wait(const ask_state* block) noexcept {
  if (block == nullptr || block->head.operations->name != meta::type_name<foreign_wait_start>) {
    return std::nullopt;
  }
  return stored_reply<foreign_wait_start>(const_cast<ask_state*>(block)).time_ns;
}

}  // namespace casty::detail
