/// @file
/// Chooses the next actor in a simulated node, and runs the world while the node waits.
#pragma once

#include <cstdint>
#include <map>

#include "casty/runtime/platform.hpp"
#include "runtime/scheduler/network_worker.hpp"
#include "simulation/drifting_clock.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

// A base class, because it must be constructed before the scheduler that uses it.
struct node_random {
  testkit::seeded_random source;
};

/// It also steps the routing workers, which have the numbers behind the ordinary ones.
class node_scheduler final : private node_random,
                             public testkit::stepped_scheduler,
                             private worker_loop,
                             public process {
 public:
  /// The limit for waits without a deadline.
  static constexpr duration wait_max = duration::seconds(3600);

  node_scheduler(world& world, duration begins_at, unsigned workers, bool is_adversarial)
      : node_random{testkit::seeded_random(world.random())},
        stepped_scheduler(
            source, workers + static_cast<unsigned>(casty::detail::routing_threads_for(workers))),
        ordinary_workers_(workers),
        world_(world),
        time_(world, begins_at),
        is_adversarial_(is_adversarial),
        number_(world.add(*this)) {}

  [[nodiscard]] drifting_clock& time() noexcept { return time_; }
  [[nodiscard]] testkit::seeded_random& random() noexcept { return source; }
  [[nodiscard]] process_number number() const noexcept { return number_; }
  /// Removes the process from the world. Its actors can still be stopped, in a time of their own.
  void leave() noexcept;
  [[nodiscard]] bool has_left() const noexcept { return has_left_; }

  /// The worker runs no turn for this time.
  void occupy(unsigned worker, duration span);

  // scheduler
  [[nodiscard]] unsigned workers() const noexcept override { return ordinary_workers_; }
  void start(worker_loop& loops) override;
  bool stop(duration until) noexcept override;
  bool wait(const std::uint32_t& word, std::uint32_t value, duration until) noexcept override;
  [[nodiscard]] scheduler::turn choose(unsigned runnable) noexcept override;

  // process
  bool turn() noexcept override { return stepped_scheduler::step(); }
  [[nodiscard]] duration next_due() const noexcept override {
    return time_.in_world(stepped_scheduler::next_due());
  }

 private:
  // worker_loop: the workers of the system, apart from those that are occupied
  void run(unsigned worker) noexcept override { workers_->run(worker); }
  bool step(unsigned worker) noexcept override;
  [[nodiscard]] bool has_ended(unsigned worker) const noexcept override {
    return !exists(worker) || workers_->has_ended(worker);
  }
  [[nodiscard]] bool is_idle(unsigned worker) const noexcept override {
    return !exists(worker) || workers_->is_idle(worker);
  }
  [[nodiscard]] duration next_due(unsigned worker) const noexcept override;

  // Routing workers start with the first sharded type.
  [[nodiscard]] bool exists(unsigned worker) const noexcept {
    return worker < ordinary_workers_ || worker < workers_->scheduled_count();
  }
  void end_occupation(unsigned worker) noexcept;

  unsigned ordinary_workers_;
  casty::detail::worker_pool* workers_ = nullptr;
  std::map<unsigned, duration> occupied_until_;
  world& world_;
  drifting_clock time_;
  bool is_adversarial_;
  bool has_left_ = false;
  process_number number_;
  // For adversarial turns: how the scheduler chooses, and for how many more turns.
  enum class pick_policy : std::uint8_t { newest, oldest, any } pick_policy_ = pick_policy::any;
  std::uint64_t left_ = 0;
};

}  // namespace casty::simulation
