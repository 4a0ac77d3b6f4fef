#include "runtime/services/loop_thread.hpp"

#include <algorithm>
#include <chrono>
#include <new>
#include <optional>

#include "os/threads.hpp"
#include "runtime/services/default_platform.hpp"
#include "runtime/services/futex_word.hpp"

namespace casty::detail {

namespace {

// Unlike a `thread_local`, a key takes no static thread-local storage, and its value is still
// valid when the main thread runs static destructors.
constinit std::atomic<os::thread_key> loop_thread_key = {};
constinit std::atomic<bool> has_loop_thread_key = false;

}  // namespace

loop_thread* loop_thread::current() noexcept {
  return has_loop_thread_key.load(std::memory_order_acquire)
             ? static_cast<loop_thread*>(os::thread_value(loop_thread_key))
             : nullptr;
}

std::shared_ptr<loop_thread> loop_thread::of_caller() {
  if (const loop_thread* const known = current()) {
    return known->self_;
  }
  const auto end = [](void* value) {
    const std::shared_ptr<loop_thread> ended = std::move(static_cast<loop_thread*>(value)->self_);
    ended->has_ended_.store(true);
  };
  static const std::optional<os::thread_key> key = os::new_thread_key(end);
  auto made = std::make_shared<loop_thread>();
  if (!key || !os::set_thread_value(*key, made.get())) {
    throw std::bad_alloc();
  }
  loop_thread_key = *key;
  has_loop_thread_key.store(true, std::memory_order_release);
  made->self_ = made;
  return made;
}

bool loop_thread::caller_has_duties() noexcept {
  const loop_thread* const thread = current();
  return thread != nullptr && !thread->duties_.empty();
}

duration loop_thread::now() noexcept { return std::chrono::steady_clock::now().time_since_epoch(); }

void loop_thread::add(const std::shared_ptr<loop_duty>& duty) {
  remove(duty.get());
  duties_.push_back(duty);
}

void loop_thread::remove(const loop_duty* duty) noexcept {
  std::erase_if(duties_,
                [duty](const auto& each) { return each.expired() || each.lock().get() == duty; });
}

// NOLINTNEXTLINE(bugprone-exception-escape): a stop cannot continue without memory
void loop_thread::serve_briefly() noexcept {
  const std::shared_ptr<loop_thread> thread = of_caller();
  thread->serve_and_sleep(thread->signals_.load(), now() + duration::milliseconds(1));
}

void loop_thread::serve_and_sleep(std::uint32_t seen_signals, duration deadline) noexcept {
  // A copy, because handlers may create and destroy local workers.
  for (const std::weak_ptr<loop_duty>& each : std::vector(duties_)) {
    const std::shared_ptr<loop_duty> duty = each.lock();
    if (const std::optional<duration> due = duty == nullptr ? std::nullopt : duty->serve()) {
      deadline = std::min(deadline, *due);
    } else {
      remove(duty.get());
    }
  }
  is_asleep_.store(true);
  if (signals_.load() == seen_signals) {
    (void)futex_wait(word_of(signals_), seen_signals, deadline);
  }
  is_asleep_.store(false);
}

void loop_thread::signal() noexcept {
  signals_.fetch_add(1);
  if (is_asleep_.load()) {
    futex_notify(word_of(signals_));
  }
}

bool loop_waits::wait(const std::uint32_t& word, std::uint32_t value, duration deadline) noexcept {
  const std::pair entry(&word, loop_thread::current());
  std::unique_lock lock(mutex_);
  waits_.push_back(entry);
  count_.fetch_add(1);
  lock.unlock();
  const bool has_changed = entry.second->serve_until(
      [&] { return __atomic_load_n(&word, __ATOMIC_ACQUIRE) != value; }, deadline);
  lock.lock();
  waits_.erase(std::ranges::find(waits_, entry));
  count_.fetch_sub(1);
  return has_changed;
}

void loop_waits::notify(const std::uint32_t& word) noexcept {
  // A read-modify-write, so that a wait that is counted later sees the new value of the word.
  if (count_.fetch_add(0) == 0) {
    return;
  }
  const std::lock_guard lock(mutex_);
  for (const auto& [awaited, thread] : waits_) {
    if (awaited == &word) {
      thread->signal();
    }
  }
}

}  // namespace casty::detail
