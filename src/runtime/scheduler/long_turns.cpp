#include "runtime/scheduler/long_turns.hpp"

#include <algorithm>
#include <cstddef>
#include <new>
#include <span>
#include <vector>

#include "runtime/scheduler/migration.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace casty::detail {

namespace {

// Bounds the time of one deal.
constexpr unsigned dealt_actors_max = 8192;

// The actors for one of the idle workers. If there are enough workers, only the actor that has had
// the job stays. Then each actor has a worker for its next job.
[[nodiscard]] leaving_actors share_of_jobs(const run_queue& runnable, const message_operations* job,
                                           const cell* staying, std::size_t idle_workers) {
  std::vector<cell*> waiting;
  runnable.visit(dealt_actors_max, [&](cell* actor) {
    const envelope* const next = actor->mail.first();
    if (next != nullptr && next->operations == job && actor != staying && may_leave(actor)) {
      waiting.push_back(actor);
    }
  });
  leaving_actors share;
  if (!waiting.empty()) {
    const std::size_t size = std::max<std::size_t>(waiting.size() / (idle_workers + 1), 1);
    for (cell* const each : std::span(waiting).last(size)) {
      share.add(each);
    }
  }
  return share;
}

}  // namespace

// Deals the actors whose next message is a job to all idle workers, in equal shares. The next job
// would make them wait again, so no turn runs before the last share has left.
void worker::deal_jobs() noexcept {
  try {
    while (may_begin_migration()) {
      const std::size_t idle_workers = pool_of(system).workers_wanting_work.load();
      if (idle_workers == 0) {
        break;
      }
      const leaving_actors share =
          share_of_jobs(runnable_, dealt_job_, last_interrupted_, idle_workers);
      if (share.all().empty() || !offer_actors(share)) {
        break;
      }
    }
  } catch (const std::bad_alloc&) {  // NOLINT(bugprone-empty-catch): the actors stay
  }
  if (migration_target_ == nullptr) {
    dealt_job_ = nullptr;
  } else {
    migrates_at_once_ = true;
  }
}

}  // namespace casty::detail
