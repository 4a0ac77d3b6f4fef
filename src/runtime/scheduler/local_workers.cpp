#include "runtime/scheduler/local_workers.hpp"

#include <algorithm>

#include "runtime/messaging/delivery.hpp"
#include "runtime/scheduler/local_slot.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// Above the numbers of all shared workers and dedicated threads.
constexpr unsigned first_local_number = 10'000;
// The time that the other workers get to end, if they may be waiting for a loop that does not run.
constexpr duration split_family_timeout = duration::seconds(1);

// A system that is leaked, because a local worker still uses it. The list lets leak checkers reach
// it.
struct kept_system {
  const system_services* system;
  kept_system* next;
};
[[gnu::used]] constinit std::atomic<kept_system*> kept_systems = nullptr;

}  // namespace

void refuse_system_thread() {
  const worker* const current = worker::current();
  if (worker::is_worker_thread() && (current == nullptr || current->use != worker_use::local)) {
    throw error(errc::would_block,
                "a local_worker cannot use a thread of an actor system; post the call to your "
                "event loop");
  }
}

std::shared_ptr<local_slot> local_workers::open(std::uint64_t id,
                                                const std::shared_ptr<local_wake>& wake,
                                                bool binds_caller, duration stop_timeout) {
  worker_inbox& timekeeper = system_.timekeeper();
  const std::lock_guard lock(mutex_);
  if (system_.terminated.load(std::memory_order_acquire)) {
    throw error(errc::system_terminated, "a terminated system cannot get a local_worker");
  }
  for (unsigned at = 0;; ++at) {
    if (at == slots_.size()) {
      workers_.reserve(at + 1);
      auto added = std::make_unique<worker>(system_, first_local_number + at, worker_use::local);
      slots_.push_back(std::make_shared<local_slot>(*added, timekeeper));
      workers_.push_back(std::move(added));
      is_empty_.store(false, std::memory_order_release);
    }
    if (slots_[at]->open(id, wake, binds_caller, stop_timeout)) {
      return slots_[at];
    }
  }
}

std::vector<std::shared_ptr<local_slot>> local_workers::slots() const {
  const std::lock_guard lock(mutex_);
  return slots_;
}

std::vector<worker*> local_workers::workers() const {
  const std::lock_guard lock(mutex_);
  std::vector<worker*> listed(workers_.size());
  std::ranges::transform(workers_, listed.begin(), [](const auto& each) { return each.get(); });
  return listed;
}

std::vector<worker*> local_workers::attended_workers() const {
  std::vector<worker*> attended;
  for (const auto& each : slots()) {
    if (worker* const served = each->attended_worker()) {
      attended.push_back(served);
    }
  }
  return attended;
}

worker& local_workers::announce_spawn(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  for (const auto& each : slots_) {
    if (worker* const home = each->id() == id ? each->announce_spawn(id) : nullptr) {
      return *home;
    }
  }
  if (system_.terminated.load(std::memory_order_acquire)) {
    throw error(errc::system_terminated, "a terminated system cannot spawn actors");
  }
  throw error(errc::bad_argument,
              "the local_worker of spawn_options.on has stopped, or belongs to another system");
}

// A message, so that it arrives after the actor.
local_spawn::~local_spawn() {
  const auto arrive = [](worker& home, cell* /*actor*/, worker_call& /*call*/) {
    home.inbox->count_arrival();
  };
  send_to(*home_.inbox,
          make_system_message<worker_call>(system_message::call, actor_handle{}, +arrive));
}

bool local_workers::count(duration sleep_limit, std::vector<worker_count>& counts) const {
  for (const auto& each : slots()) {
    const std::optional<worker_count> counted = each->count(sleep_limit);
    if (!counted) {
      return false;
    }
    counts.push_back(*counted);
  }
  return true;
}

duration local_workers::terminate(duration deadline) noexcept {
  const std::vector<std::shared_ptr<local_slot>> stopping = slots();
  for (const auto& each : stopping) {
    each->stop(each->id());
  }
  const auto continues = [](const auto& each) { return each->continue_termination(); };
  while (std::ranges::count_if(stopping, continues) != 0 && system_.now() < deadline) {
    loop_thread::serve_briefly();
  }
  if (!has_split_families_ || have_stopped() || system_.platform.scheduler->chooses()) {
    return deadline;
  }
  return std::min(deadline, system_.now() + split_family_timeout);
}

bool local_workers::detach() noexcept {
  if (std::ranges::count_if(slots(), [](const auto& each) { return !each->detach(); }) == 0) {
    return true;
  }
  system_.log.write(
      log_level::error,
      "the actors of a local_worker have not stopped, and will stop when their thread "
      "runs or destroys it; keep its loop running until the system has terminated",
      {});
  if (auto* const kept = new (std::nothrow) kept_system{&system_, nullptr}) {
    kept->next = kept_systems.exchange(kept);
  }
  return false;
}

bool local_workers::have_stopped() const noexcept {
  return empty() || std::ranges::all_of(slots(), [](const auto& each) { return each->id() == 0; });
}

bool local_workers::step_with(worker& shared) noexcept {
  const std::vector<std::shared_ptr<local_slot>> stepped = slots();
  const std::size_t candidates = stepped.size() + 1;
  const std::size_t first = system_.platform.random->next() % candidates;
  for (std::size_t each = 0; each < candidates; ++each) {
    const std::size_t at = (first + each) % candidates;
    if (at == stepped.size() ? shared.advance() : stepped[at]->step()) {
      return true;
    }
  }
  return false;
}

}  // namespace casty::detail
