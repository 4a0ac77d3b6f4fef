// Actors on their way to another worker: what comes for them meanwhile, and that they arrive.
#include <atomic>
#include <chrono>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/system/engine.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::detail::cell;
using casty::detail::worker;
using namespace std::chrono_literals;

// Keeps its worker busy without a sleep.
void work_for(std::chrono::nanoseconds span) {
  const auto end = std::chrono::steady_clock::now() + span;
  while (std::chrono::steady_clock::now() < end) {
  }
}

struct Step {
  std::size_t from;
  std::uint64_t number;
};
struct Begin {};
struct Go {
  int rounds;
};
struct Rest {
  casty::reply_to<bool> reply_to;  // once it has been given a turn
};
struct StopLent {
  casty::reply_to<std::size_t> reply_to;  // how many children are listed that should not be
};
struct Parent : casty::protocol<Begin, Go, Rest, StopLent> {};

constexpr std::size_t crew_size = 64;
constexpr std::size_t senders_max = 4;

struct crew {
  std::vector<casty::actor_ref<Step>> members;
  std::atomic<int> worker_turns[2] = {};
  std::atomic<int> out_of_order{0};
  std::atomic<int> ended{0};
  std::atomic<bool> is_complete{false};  // all members are spawned
};

struct seen_of {
  std::uint64_t last[senders_max + 1] = {};
};

behavior<Step> busy(crew& team) {
  return behaviors::with_state<Step>(seen_of{}, [&team](seen_of& seen, const Step& m) {
    work_for(5us);
    ++team.worker_turns[worker::current()->number];
    team.out_of_order += m.number == 0 || m.number == ++seen.last[m.from] ? 0 : 1;
    return behaviors::same;
  });
}

template <class Protocol>
cell* cell_of(const casty::actor_ref<Protocol>& actor) {
  return casty::detail::ref_access::get(actor).actor;
}

bool is_elsewhere(const casty::actor_ref<Step>& child) {
  return casty::detail::load(cell_of(child)->owner) != worker::current()->inbox;
}

// Has its children on its own worker, to begin with, and waits until those that are not there
// have ended.
behavior<Parent> parent(crew& team) {
  using context = casty::actor_context<Parent>;
  return behaviors::receive<Parent>(
      [&team](context& ctx, Begin) {
        for (std::size_t each = 0; each < crew_size; ++each) {
          team.members.push_back(ctx.spawn(busy(team)));
        }
        team.is_complete = true;
        return behaviors::same;
      },
      [&team](context& ctx, Go m) {
        for (const auto& each : team.members) {
          each.tell(Step{0, 0});
        }
        if (m.rounds > 1) {
          ctx.self().tell(Go{m.rounds - 1});
        }
        return behaviors::same;
      },
      [](const Rest& m) {
        m.reply_to.tell(true);
        return behaviors::same;
      },
      [&team](context& ctx, const StopLent& m) {
        int lent = 0;
        for (const auto& each : team.members) {
          if (is_elsewhere(each)) {
            ctx.stop(each);
            ++lent;
          }
        }
        for (int seen = team.ended; seen < lent; seen = team.ended) {
          team.ended.wait(seen);
        }
        std::size_t listed = 0;
        for ([[maybe_unused]] const casty::any_ref& each : ctx.children()) {
          ++listed;
        }
        m.reply_to.tell(listed + static_cast<std::size_t>(lent) - crew_size);
        return behaviors::same;
      });
}

casty::system_options two_workers() {
  return {.name = "way", .workers = 2, .log = casty::log_level::off};
}

// A thread that has looked where an actor lives, and does not push until it may go on.
class slow_sender {
 public:
  explicit slow_sender(const cell* to)
      : thread_([this, to] {
          const casty::detail::send_guard begun(to);
          to_.store(begun.to());
          to_.notify_all();
          goes_on_.wait(false);
        }) {
    to_.wait(nullptr);
  }
  slow_sender(const slow_sender&) = delete;
  slow_sender& operator=(const slow_sender&) = delete;
  ~slow_sender() { go_on(); }

  [[nodiscard]] casty::detail::worker_inbox& to() const { return *to_; }
  void go_on() {
    if (thread_.joinable()) {
      goes_on_ = true;
      goes_on_.notify_all();
      thread_.join();
    }
  }

 private:
  std::atomic<casty::detail::worker_inbox*> to_{nullptr};
  std::atomic<bool> goes_on_{false};
  std::thread thread_;
};

template <class Condition>
void wait_until(Condition holds) {
  while (!holds()) {
    std::this_thread::yield();
  }
}

// Lets the crew work until one of them has left this inbox; null when none does. It cannot use an
// ask: after a long round, a worker runs no turn until its migration has ended.
cell* wait_for_one_to_leave(const casty::actor_ref<Parent>& first, const crew& team,
                            const casty::detail::worker_inbox& home) {
  constexpr int rounds = 20;
  cell* leaves = nullptr;
  for (int attempt = 1; attempt <= 1000 && leaves == nullptr; ++attempt) {
    first.tell(Go{rounds});
    wait_until([&] {
      for (const auto& each : team.members) {
        leaves = casty::detail::load(cell_of(each)->owner) == &home ? leaves : cell_of(each);
      }
      return leaves != nullptr || team.worker_turns[0] == attempt * rounds * int{crew_size};
    });
  }
  return leaves;
}

struct parks {
  std::coroutine_handle<>& at;
  [[nodiscard]] bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiting) const noexcept { at = waiting; }
  void await_resume() const noexcept {}
};

casty::task<void> notes_where(std::coroutine_handle<>& parked, std::atomic<int>& where) {
  const parks until_woken{parked};
  co_await until_woken;
  where = static_cast<int>(worker::current()->number);
}

// This happens if a future completes before the migration, and a slow thread reports it late.
TEST_CASE(
    "runtime/scheduler/migration_in_flight: an actor that is resumed while it migrates continues "
    "on the new worker") {
  crew team;
  std::coroutine_handle<> parked;
  std::atomic<int> where{-1};
  const casty::task<void> task = notes_where(parked, where);
  casty::detail::ask_state future{};
  casty::actor_system system(two_workers());
  const auto first = system.spawn(parent(team));
  slow_sender holds_up(cell_of(first));
  first.tell(Begin{});
  wait_until([&team] { return team.is_complete.load(); });
  cell* leaves = wait_for_one_to_leave(first, team, holds_up.to());
  REQUIRE(leaves != nullptr);

  using namespace casty::detail;
  const actor_handle to = handle_of(leaves);
  auto* wait = ::new (allocate_block(sizeof(future_wait))) future_wait{to, parked, &future, false};
  send_to(holds_up.to(), make_system_message<future_wakeup>(system_message::wake, to, wait));
  wait_until([&] { return holds_up.to().empty(); });
  wait_until([&] { return home_of(leaves)->empty(); });
  CHECK(where.load() == -1);

  holds_up.go_on();
  REQUIRE(system.drain(casty::duration::seconds(60)));
  CHECK(where.load() == 1);
}

TEST_CASE(
    "runtime/scheduler/migration_in_flight: actors arrive while threads send without a pause") {
  crew team;
  struct Note {};
  std::atomic<std::uint64_t> noted{0};
  casty::actor_system system(two_workers());
  const auto first = system.spawn(parent(team));
  (void)system.spawn(behaviors::receive<Note>(behaviors::ignore<Note>));
  const auto sink = system.spawn(behaviors::receive<Note>([&noted](Note) {
    ++noted;
    return behaviors::same;
  }));
  first.tell(Begin{});
  (void)system.ask<Rest>(first).get();
  std::atomic<bool> have_arrived{false};
  std::atomic<std::uint64_t> sent{0};
  std::vector<std::thread> threads;
  for (std::size_t each = 1; each <= senders_max; ++each) {
    threads.emplace_back([&, each] {
      for (std::uint64_t number = 1; !have_arrived; ++number) {
        for (int note = 0; note < 100; ++note) {
          sink.tell(Note{});
        }
        sent += 100;
        team.members[number % crew_size].tell(Step{each, 1 + (number - 1) / crew_size});
        while (sent - noted > 100'000 && !have_arrived) {
          std::this_thread::yield();
        }
      }
    });
  }
  for (int attempt = 0; attempt < 1000 && team.worker_turns[1] == 0; ++attempt) {
    first.tell(Go{20});
    (void)system.ask<Rest>(first).get();
  }
  have_arrived = true;
  for (std::thread& each : threads) {
    each.join();
  }
  REQUIRE(system.drain(casty::duration::seconds(60)));

  CHECK(team.worker_turns[1] != 0);
  CHECK(team.out_of_order == 0);
  CHECK(noted == sent);
}

TEST_CASE(
    "runtime/scheduler/migration_in_flight: children that have stopped on other workers are not "
    "listed") {
  crew team;
  casty::actor_system system(two_workers());
  system.event_stream().subscribe([&team](const casty::actor_stopped&) {
    ++team.ended;
    team.ended.notify_all();
  });
  const auto first = system.spawn(parent(team));
  first.tell(Begin{});
  for (int attempt = 0; attempt < 1000 && team.worker_turns[1] == 0; ++attempt) {
    first.tell(Go{20});
    REQUIRE(system.drain(casty::duration::seconds(60)));
  }
  REQUIRE(team.worker_turns[1] != 0);

  CHECK(system.ask<StopLent>(first).within(casty::duration::seconds(60)).get() == 0);
}

}  // namespace
