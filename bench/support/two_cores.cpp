#include "support/two_cores.hpp"

#include <pthread.h>
#include <sched.h>

#include <atomic>
#include <thread>
#include <vector>

#include "runtime/state/worker.hpp"

namespace bench {

namespace {

#if defined(__x86_64__)
void relax() noexcept { __builtin_ia32_pause(); }
#else
void relax() noexcept {}
#endif

// Alone in its cache line, and in the adjacent one, which the CPU fetches together with it.
struct alignas(128) turn {
  std::atomic<std::int64_t> number{0};
};

void hand_over(turn& current, std::int64_t first, std::int64_t last) noexcept {
  for (std::int64_t number = first; number <= last; number += 2) {
    while (current.number.load(std::memory_order_acquire) != number) {
      relax();
    }
    current.number.store(number + 1, std::memory_order_release);
  }
}

}  // namespace

std::array<int, 2> two_cores() noexcept {
  static const std::array<int, 2> found = [] {
    cpu_set_t allowed;
    CPU_ZERO(&allowed);
    std::vector<int> cores;
    if (::sched_getaffinity(0, sizeof(allowed), &allowed) == 0) {
      for (int core = 0; core < CPU_SETSIZE; ++core) {
        if (CPU_ISSET(core, &allowed)) {
          cores.push_back(core);
        }
      }
    }
    require(!cores.empty(), "no core to run on");
    return std::array<int, 2>{cores.front(), cores.back()};
  }();
  return found;
}

void keep_to(int core) noexcept {
  cpu_set_t only;
  CPU_ZERO(&only);
  CPU_SET(core, &only);
  require(::pthread_setaffinity_np(::pthread_self(), sizeof(only), &only) == 0,
          "a thread cannot be tied to a core");
}

double line_transfer() {
  using clock = std::chrono::steady_clock;
  constexpr std::int64_t stretches = 101;
  constexpr std::int64_t handovers = 500;  // per measurement; short, to avoid preemption
  turn current;
  std::thread other([&] {
    keep_to(two_cores()[1]);
    hand_over(current, 1, (stretches + 1) * handovers);
  });
  std::vector<double> samples;
  std::thread timer([&] {
    keep_to(two_cores()[0]);
    hand_over(current, 0, handovers - 1);  // waits until the other thread has started
    for (std::int64_t each = 1; each <= stretches; ++each) {
      const auto begin = clock::now();
      hand_over(current, each * handovers, (each + 1) * handovers - 1);
      const std::chrono::duration<double, std::nano> passed = clock::now() - begin;
      samples.push_back(passed.count() / handovers);
    }
  });
  timer.join();
  other.join();
  std::nth_element(samples.begin(), samples.begin() + stretches / 2, samples.end());
  return samples[stretches / 2];
}

casty::behavior<Settle> settler() {
  return casty::behaviors::receive<Settle>([](const Settle& m) {
    keep_to(m.core);
    if (m.actors == placement::apart) {
      casty::detail::worker::current()->inbox->refuse_actors();
    }
    m.reply.tell(static_cast<unsigned long>(::pthread_self()));
    return casty::behaviors::stopped;
  });
}

two_workers::two_workers(placement actors) {
  // On a busy machine, the other worker may take over an actor that its own worker has not started
  // in time.
  constexpr int attempts = 100;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    std::array<unsigned long, 2> threads{};
    for (std::size_t worker = 0; worker < threads.size(); ++worker) {
      const auto actor = system.spawn(settler());
      threads[worker] =
          system.ask<Settle>(actor, two_cores()[worker], actors).within(timeout_max).get();
    }
    if (threads[0] != threads[1]) {
      return;
    }
  }
  require(false, "one worker takes over all actors");
}

}  // namespace bench
