/// @file
/// A thread for work that would block the network's thread, such as disk writes.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "net/transport/transport.hpp"
#include "runtime/services/thread_name.hpp"

namespace casty::net {

/// Runs tasks one after the other. Its end waits for all of them.
///
/// @thread  Any.
class blocking_thread {
 public:
  /// @param name         A literal.
  /// @param end_timeout  Limits the wait of the destructor. The remaining work then continues
  ///                     without its `done`, so it must own all that it uses.
  template <std::size_t Bytes>
  blocking_thread(transport& transport, const char (&name)[Bytes],
                  std::optional<duration> end_timeout = {})
      : end_timeout_(end_timeout),
        queue_(std::make_shared<task_queue>()),
        thread_([queue = queue_, &transport, &name] {
          detail::name_this_thread(name);
          run_tasks(*queue, transport);
        }) {}
  blocking_thread(const blocking_thread&) = delete;
  blocking_thread& operator=(const blocking_thread&) = delete;
  ~blocking_thread() {
    run({}, {});
    std::unique_lock lock(queue_->mutex);
    if (end_timeout_ &&
        !queue_->changed.wait_for(lock, std::chrono::nanoseconds(end_timeout_->count()),
                                  [this] { return queue_->tasks.empty(); })) {
      queue_->is_abandoned = true;
      thread_.detach();
      return;
    }
    lock.unlock();
    thread_.join();
  }

  /// Runs `work` after all earlier work, and then `done` on the network's thread.
  void run(std::function<void()> work, std::function<void()> done) {
    const std::lock_guard lock(queue_->mutex);
    queue_->tasks.push_back({std::move(work), std::move(done)});
    queue_->changed.notify_all();
  }

 private:
  struct task {
    std::function<void()> work;  // empty in the last task
    std::function<void()> done;
  };
  struct task_queue {
    std::mutex mutex;
    std::condition_variable changed;
    std::deque<task> tasks;
    bool is_abandoned = false;  // the transport may have ended
  };

  static void run_tasks(task_queue& queue, transport& transport) {
    std::unique_lock lock(queue.mutex);
    while (true) {
      queue.changed.wait(lock, [&] { return !queue.tasks.empty(); });
      task next = std::move(queue.tasks.front());
      queue.tasks.pop_front();
      if (!next.work) {
        queue.changed.notify_all();
        return;
      }
      lock.unlock();
      std::exchange(next.work, {})();  // its destructor may block, too
      lock.lock();
      if (!queue.is_abandoned) {
        transport.post(std::move(next.done));
      }
    }
  }

  std::optional<duration> end_timeout_;
  std::shared_ptr<task_queue> queue_;
  std::thread thread_;
};

}  // namespace casty::net
