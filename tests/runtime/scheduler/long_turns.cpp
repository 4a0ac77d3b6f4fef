// Real threads, each with a clock that only its handlers advance.
#include "runtime/scheduler/long_turns.hpp"
#include "casty/runtime/ask_many.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "runtime/scheduler/worker_pool.hpp"
#include "runtime/services/default_platform.hpp"

namespace long_turns_test {

namespace {

namespace behaviors = casty::behaviors;
namespace detail = casty::detail;
using casty::duration;

struct Job {
  casty::reply_to<unsigned> reply_to;  // the number of the worker
};
struct Start {
  casty::reply_to<std::vector<unsigned>> reply_to;
};

class work_clock final : public casty::clock {
 public:
  explicit work_clock(duration start) noexcept : start_(start) {}
  [[nodiscard]] duration now() const noexcept override { return start_ + worked(); }
  [[nodiscard]] static duration& worked() noexcept {
    thread_local duration of_thread;
    return of_thread;
  }

 private:
  duration start_;
};

casty::task<casty::behavior<Start>> ask_children(casty::actor_context<Start>& ctx,
                                                 std::size_t count, duration length, Start m) {
  const detail::worker_pool& pool = pool_of(detail::worker::current()->system);
  while (pool.workers_wanting_work != pool.workers.size() - 1) {
    std::this_thread::yield();
  }
  // A job lasts until each worker that should get one has begun it. No worker can take a second
  // share before.
  const auto used = std::make_shared<std::atomic<unsigned>>(0);  // a bit for each worker
  const auto expected =
      static_cast<int>(length == duration() ? 0 : std::min<std::size_t>(count, 4));
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  const auto work = [=](const Job& /*m*/) {
    detail::worker& own = *detail::worker::current();
    const bool is_first = used->fetch_or(1U << own.number) == 0;
    while (!is_first && std::popcount(used->load()) < expected &&
           std::chrono::steady_clock::now() < end) {
      std::this_thread::yield();
    }
    work_clock::worked() = work_clock::worked() + length;
    (void)own.interrupt_turn();  // as after a real millisecond
    return own.number;
  };
  std::vector<casty::actor_ref<Job>> children;
  children.reserve(count);
  while (children.size() < count) {
    children.push_back(ctx.spawn(behaviors::receive<Job>(work)));
  }
  auto asked = ctx.ask_all<Job>(children).within(duration::seconds(3600));
  const std::vector<casty::result<unsigned>> replies = co_await asked;
  std::vector<unsigned> workers;
  workers.reserve(replies.size());
  for (const casty::result<unsigned>& each : replies) {
    workers.push_back(each.value());
  }
  m.reply_to.tell(workers);
  co_return behaviors::stopped;
}

// The number of jobs that each of four workers runs.
std::map<unsigned, int> jobs_by_worker(std::size_t children, duration length) {
  detail::default_platform threads(4);
  work_clock time(threads.now() + duration::seconds(3600));  // deadlines meet the real clock
  casty::actor_system system({.log = casty::log_level::error}, {&time, &threads, &threads});
  const auto start = [=](casty::actor_context<Start>& ctx, const Start& m) {
    return ask_children(ctx, children, length, m);
  };
  std::map<unsigned, int> counts;
  for (const unsigned each :
       system.ask<Start>(system.spawn(behaviors::receive<Start>(start))).get()) {
    ++counts[each];
  }
  return counts;
}

TEST_CASE("runtime/scheduler/long_turns: after one long job, the other children use all workers") {
  for (const std::size_t children : {2U, 4U, 12U}) {
    const std::map<unsigned, int> counts = jobs_by_worker(children, duration::milliseconds(100));

    CHECK(counts.size() == std::min<std::size_t>(children, 4));
  }
}

TEST_CASE("runtime/scheduler/long_turns: cheap children stay with their parent") {
  CHECK(jobs_by_worker(5, duration()).size() == 1);
}

TEST_CASE("runtime/scheduler/long_turns: a round that others may have caused has to recur") {
  const detail::message_operations& job = detail::operations_of<Job>;
  const detail::message_operations& other = detail::operations_of<Start>;
  constexpr std::int64_t doubtful_ns = 2 * detail::unfair_round_ns;
  detail::job_detector jobs;

  CHECK_FALSE(jobs.is_job(&job, doubtful_ns));
  CHECK_FALSE(jobs.is_job(nullptr, 0));
  CHECK_FALSE(jobs.is_job(&job, doubtful_ns));
  CHECK(jobs.is_job(&job, doubtful_ns));
  CHECK_FALSE(jobs.is_job(&other, doubtful_ns));
  CHECK(jobs.is_job(&job, doubtful_ns));  // it is known by now
  CHECK(jobs.is_job(&other, detail::certainly_long_ns));
}

}  // namespace

}  // namespace long_turns_test
