/// @file
/// A thread for work that would block the network's thread, such as disk writes.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "net/transport/transport.hpp"
#include "runtime/services/watched_thread.hpp"

namespace casty::net {

/// Runs tasks one after the other. Its end waits for all of them, unless one is stuck. So a task
/// must own all that it uses.
///
/// @thread  Any.
class blocking_thread {
 public:
  explicit blocking_thread(transport& transport)
      : queue_(std::make_shared<task_queue>(transport)),
        thread_(casty::detail::disk_step_timeout,
                [queue = queue_](casty::detail::thread_progress& progress) {
                  queue->run_tasks(progress);
                }) {}
  blocking_thread(const blocking_thread&) = delete;
  blocking_thread& operator=(const blocking_thread&) = delete;
  ~blocking_thread() {
    const std::lock_guard lock(queue_->mutex);
    queue_->network = nullptr;
    queue_->changed.notify_one();
  }

  /// Runs `work` after all earlier work, and then `done` on the network's thread. Work that ends
  /// after the destructor has begun drops its `done`.
  void run(std::function<void()> work, std::function<void()> done) {
    {
      const std::lock_guard lock(queue_->mutex);
      queue_->tasks.push_back({std::move(work), std::move(done)});
    }
    queue_->changed.notify_one();
  }

 private:
  struct task {
    std::function<void()> work;
    std::function<void()> done;
  };

  struct task_queue {
    explicit task_queue(transport& transport) : network(&transport) {}

    void run_tasks(casty::detail::thread_progress& progress) {
      std::unique_lock lock(mutex);
      while (true) {
        progress.become_idle();
        changed.wait(lock, [this] { return network == nullptr || !tasks.empty(); });
        if (tasks.empty()) {
          return;
        }
        task next = std::move(tasks.front());
        tasks.pop_front();
        lock.unlock();
        progress.begin_step();
        next.work();
        next.work = nullptr;  // may close a file
        lock.lock();
        if (network != nullptr) {
          network->post(std::move(next.done));
        }
      }
    }

    std::mutex mutex;
    std::condition_variable changed;
    std::deque<task> tasks;
    transport* network;  // null when the owner ends
  };

  std::shared_ptr<task_queue> queue_;
  casty::detail::watched_thread thread_;
};

}  // namespace casty::net
