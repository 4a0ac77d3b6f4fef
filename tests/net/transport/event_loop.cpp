#include "net/transport/event_loop.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <future>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <boost/asio/post.hpp>

namespace {

using casty::duration;
using casty::net::event_loop;

duration now() { return std::chrono::steady_clock::now().time_since_epoch(); }

// A loop and the thread that owns it. The test's thread runs the loop as a guest.
struct guest_loop {
  ~guest_loop() {
    loop.stop();
    owner.join();
  }
  void wait(duration until) {
    while (!loop.wait(until)) {
      std::this_thread::yield();  // the loop has not started yet
    }
  }

  event_loop loop;
  std::thread owner{[this] { loop.run(); }};
};

TEST_CASE("net/transport/event_loop: a waiting guest runs posted tasks, in order") {
  guest_loop guest;
  const auto this_thread = std::this_thread::get_id();
  std::vector<int> called;
  std::atomic<bool> has_run_here{false};
  std::atomic<bool> is_over{false};
  std::jthread other([&] {
    for (int each = 0; each < 1000 || !has_run_here; ++each) {
      guest.loop.post([&, each] {
        called.push_back(each);
        has_run_here = has_run_here || std::this_thread::get_id() == this_thread;
      });
      std::this_thread::yield();
    }
    guest.loop.post([&] { is_over = true; });
  });
  while (!is_over) {
    guest.wait(now() + duration::milliseconds(1));  // the owner may have run the last task
  }
  REQUIRE(called.size() >= 1000);
  for (std::size_t each = 0; each < called.size(); ++each) {
    REQUIRE(called[each] == static_cast<int>(each));
  }
}

TEST_CASE(
    "net/transport/event_loop: a wait ends at its deadline, or when it is interrupted before or "
    "during it") {
  guest_loop guest;
  const duration soon = now() + duration::milliseconds(5);
  while (now() < soon) {
    guest.wait(soon);
  }
  for (int each = 0; each < 200; ++each) {
    guest.wait(now());
    guest.loop.interrupt();
    guest.wait(duration::max());
    std::atomic<bool> has_interrupted{false};
    std::jthread other([&] {
      has_interrupted = true;
      guest.loop.interrupt();
    });
    while (!has_interrupted) {
      guest.wait(duration::max());
    }
  }
}

TEST_CASE("net/transport/event_loop: the owner runs posted tasks while no guest comes") {
  guest_loop guest;
  std::atomic<bool> is_called{false};
  guest.loop.post([&] { is_called = true; });
  while (!is_called) {
    std::this_thread::yield();
  }
  guest.wait(now());  // and gives the loop up to a guest that waits
}

TEST_CASE("net/transport/event_loop: poll returns even if tasks keep arriving") {
  guest_loop guest;
  std::atomic<bool> is_over{false};
  std::function<void()> again = [&] {
    if (!is_over) {
      boost::asio::post(guest.loop.context(), again);
    }
  };
  boost::asio::post(guest.loop.context(), again);
  while (!guest.loop.poll()) {
    guest.wait(now());  // a busy owner gives the loop only to a guest that waits
  }
  is_over = true;
}

TEST_CASE("net/transport/event_loop: wait and poll fail while the loop does not run") {
  event_loop loop;
  CHECK_FALSE(loop.wait(duration::max()));
  CHECK_FALSE(loop.poll());
}

TEST_CASE("net/transport/event_loop: a guest that waits for a busy owner can be interrupted") {
  std::promise<void> has_begun;
  std::promise<void> may_end;
  guest_loop guest;
  guest.loop.post([&] {
    has_begun.set_value();
    may_end.get_future().wait();
  });
  has_begun.get_future().wait();

  guest.loop.interrupt();
  CHECK(guest.loop.wait(duration::max()));
  CHECK(guest.loop.wait(now()));
  std::atomic<bool> has_interrupted{false};
  std::jthread other([&] {
    has_interrupted = true;
    guest.loop.interrupt();
  });
  CHECK(guest.loop.wait(duration::max()));
  CHECK(has_interrupted);  // the first interrupt has ended with its wait

  may_end.set_value();
}

TEST_CASE("net/transport/event_loop: a wait handles all ready events only if it expects batches") {
  for (const bool expects_batches : {false, true}) {
    event_loop loop;
    int handled = 0;
    for (int each = 0; each < 3; ++each) {
      boost::asio::post(loop.context(), [&handled] { ++handled; });
    }
    if (expects_batches) {
      loop.expect_batches();
    }

    loop.run_for({});

    CHECK(handled == (expects_batches ? 3 : 1));
  }
}

}  // namespace
