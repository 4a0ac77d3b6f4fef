/// @file
/// `admin_jobs`: work that one request of an operator begins, and later requests poll.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "casty/core/duration.hpp"
#include "observe/local_server.hpp"

namespace casty::cluster {

/// A request returns at once, but a survey, a listing or a transfer takes long, and runs on other
/// threads. So its worker writes a `State`, and requests read that by its id.
///
/// Invariants:
///  - The registry keeps one job for each possible client, and drops the oldest ones.
///  - A job ends also if its worker is destroyed without a result, as when the node terminates.
///
/// @thread  The event loop. A `job` may be used on any thread.
template <class State>
class admin_jobs {
 public:
  class job {
   public:
    job(std::string id, State state) : id_(std::move(id)), state_(std::move(state)) {}

    [[nodiscard]] const std::string& id() const noexcept { return id_; }
    /// Returns the result of `use(State&, bool has_worker)`, which runs under a lock.
    template <class Use>
    auto with_state(Use use) {
      const std::lock_guard lock(mutex_);
      return use(state_, !worker_.expired());
    }

   private:
    friend admin_jobs;

    std::string id_;
    std::mutex mutex_;
    State state_;
    std::weak_ptr<job> worker_;
  };

  /// @param now  Keeps a restarted node from repeating an id. With 0, the ids count from 1.
  [[nodiscard]] std::string new_id(duration now) {
    last_id_ = std::max(last_id_ + 1, now.count());
    return std::to_string(last_id_);
  }
  /// The job has a worker as long as a copy of the result exists.
  [[nodiscard]] std::shared_ptr<job> begin(std::string id, State state) {
    if (jobs_.size() == observe::local_server::clients_max) {
      jobs_.pop_front();
    }
    const auto kept = jobs_.emplace_back(std::make_shared<job>(std::move(id), std::move(state)));
    std::shared_ptr<job> worker(std::make_shared<std::shared_ptr<job>>(kept), kept.get());
    kept->worker_ = worker;
    return worker;
  }
  /// Null if the job is unknown, or later ones have replaced it.
  [[nodiscard]] job* find(const std::string& id) const {
    const auto found = std::ranges::find(jobs_, id, &job::id);
    return found == jobs_.end() ? nullptr : found->get();
  }
  [[nodiscard]] job* last() const noexcept { return jobs_.empty() ? nullptr : jobs_.back().get(); }
  void forget(const std::string& id) {
    std::erase_if(jobs_, [&](const auto& each) { return each->id() == id; });
  }

 private:
  std::deque<std::shared_ptr<job>> jobs_;
  std::int64_t last_id_ = 0;
};

}  // namespace casty::cluster
