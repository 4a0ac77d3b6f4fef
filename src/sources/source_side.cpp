#include "sources/source_side.hpp"

#include <utility>

#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"

namespace casty::detail {

namespace {

constexpr std::string_view overlapping_waits =
    "two calls wait for one sink or reader; await each call before the next one";

// Of a future with space for its name. It gets no reply, and has its side in that place.
constexpr reply_operations named_wait = [] {
  reply_operations made = reply_operations_of<source_side*>;
  made.bytes += lookup_target_bytes;
  made.chain = chain_of(made.bytes);
  return made;
}();

// Cancels the timer of a wait. The timekeeper otherwise holds each awaited future until its
// deadline, and a stream can have one for each element.
struct ended_wait : worker_call {
  explicit ended_wait(ask_state* ended) noexcept
      : worker_call{&cancel}, wait(ended, &release_holder) {
    add_holder(ended);
  }
  static void cancel(worker& /*timekeeper*/, cell* /*actor*/, worker_call& call) noexcept {
    ask_state* const ended = static_cast<ended_wait&>(call).wait.get();
    if (timer_wheel::is_set(ended->timer)) {
      timer_wheel::cancel(ended->timer);
      release_holder(ended);
    }
  }

  std::unique_ptr<ask_state, void (*)(ask_state*)> wait;
};

}  // namespace

source_side::source_side(system_services& system, source_counts& counts) noexcept
    : system_(&system), counts_(&counts) {
  ++counts.open;
}

void source_side::spawn(behavior_maker make, std::string_view name) {
  const std::shared_ptr<source_side> until_stop(this, [side = shared_from_this()](source_side*) {
    std::unique_lock lock(side->mutex_);
    side->finish(errc::unavailable, "the actor of the sink or reader has stopped");
    lock.unlock();
    side->on_stop();
  });
  const worker* const current = worker::current();
  const std::string caller = current == nullptr || current->running == nullptr
                                 ? "/thread"
                                 : shown_path_of(current->system, handle_of(current->running));
  actor_ = spawn_internal(system_, make(until_stop), caller + std::string(name), {});
  if (current != nullptr && current->running != nullptr) {
    owner_.emplace(handle_of(current->running), *this);
  }
}

bool source_side::interrupt(errc code, std::string_view reason) {
  std::unique_lock lock(mutex_);
  if (!is_open()) {
    return false;
  }
  finish(code, reason);
  lock.unlock();
  request_stop(actor_);
  return true;
}

ask_state* source_side::open_future(const reply_operations& operations, duration timeout) {
  ask_state* const ask = open_ask(system_, operations);
  set_timeout(ask, timeout);
  return ask;
}

ask_state* source_side::open_wait(std::string name, duration timeout) {
  if (const ask_state* const earlier = reply_access::ask_of(waiter_);
      earlier != nullptr && !is_future_abandoned(earlier)) {
    throw error(errc::conflict, overlapping_waits);
  }
  wait_name_ = std::move(name);
  ask_state* const wait = open_future(named_wait, timeout);
  describe_request(wait, wait_name_);
  waiter_ = reply_access::make<bool>(wait);
  stored_reply<source_side*>(wait) = this;
  waits_since_ = system_->now();
  return wait;
}

std::uint64_t source_side::blocker_of(const ask_state* awaited, double seconds_min) {
  if (awaited == nullptr || awaited->head.operations != &named_wait) {
    return 0;
  }
  source_side& side = *stored_reply<source_side*>(const_cast<ask_state*>(awaited));
  const std::lock_guard lock(side.mutex_);
  const duration waited = side.is_open() ? side.system_->now() - side.waits_since_ : duration();
  return static_cast<double>(waited.count()) / 1e9 >= seconds_min ? side.blocker_ : 0;
}

void source_side::finish(errc code, std::string_view reason) noexcept {
  if (!is_open()) {
    return;
  }
  if (code != errc{}) {
    ++counts_->broken;
    failure_ = system_->terminated.load(std::memory_order_acquire)
                   ? error(errc::system_terminated, "the stream is incomplete")
                   : error(code, reason);
  }
  --counts_->open;
  system_ = nullptr;
  wake();
}

void source_side::throw_if_broken() const {
  if (failure_) {
    throw error(*failure_);
  }
}

void source_side::throw_unreached(errc outcome) const {
  if (outcome == errc::timeout) {
    throw error(errc::timeout, "the wait for " + wait_name_);
  }
  throw error(errc::conflict, overlapping_waits);
}

ask_state* source_step::begin_wait() const {
  return side == nullptr ? nullptr : side->begin_wait(*this);
}

void source_step::end_wait(ask_state* wait) const {
  if (timeout != duration::max()) {
    use_system_of(*wait->home, [wait](system_services& system) {
      send_to(system.timekeeper(),
              make_system_message<ended_wait>(system_message::call, actor_handle{}, wait));
    });
  }
  side->end_wait(goal, future_error(wait));
}

// Also refuses a call that need not wait, so that the first test shows the mistake.
void source_step::block() const {
  if (worker::runs_several_actors()) {
    throw error(errc::would_block, "an actor cannot block on a sink or reader; use co_await");
  }
  if (const ask_handle wait(begin_wait()); wait.get() != nullptr) {
    side->end_wait(goal, wait_for_reply(wait.get()));
  }
}

side_handle& side_handle::operator=(side_handle&& other) noexcept {
  side_handle replaced(std::move(other));
  side_.swap(replaced.side_);
  return *this;
}

side_handle::~side_handle() {
  if (side_ != nullptr) {
    side_->disown();
    side_->release();
  }
}

const std::shared_ptr<source_side>& side_handle::checked() const {
  if (side_ == nullptr) {
    throw error(errc::already_taken, "the sink or reader was moved to another object");
  }
  return side_;
}

}  // namespace casty::detail
