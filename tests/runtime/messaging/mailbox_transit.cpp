// A capacity bounds the memory while the thread of the receiver does not run.
#include "runtime/messaging/mailbox_transit.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <future>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/local_worker.hpp"

namespace mailbox_transit_test {

using namespace std::chrono_literals;
using casty::errc;
using casty::overflow;
using Numbers = std::vector<int>;
namespace behaviors = casty::behaviors;

struct Show {
  int number;
  std::shared_ptr<void> image = nullptr;
};
struct Alarm {
  static constexpr bool casty_urgent = true;

  int number;
};
struct Count {
  casty::reply_to<std::size_t> reply_to;
};
struct View : casty::protocol<Show, Alarm, Count> {};

// The actor runs only in `window.run_for`.
struct Paused {
  explicit Paused(overflow policy)
      : view(system.spawn(
            behaviors::receive<View>([this](const Show& m) { shown.push_back(m.number); },
                                     [this](Alarm m) { shown.push_back(m.number); },
                                     [this](const Count& /*m*/) { return shown.size(); }),
            {.mailbox = {.capacity = 2, .overflow = policy}, .on = &window})) {
    window.run_for(1s);
  }

  // The thread of the timers destroys dead letters. Waits until it has done its earlier work. A
  // future of casty would run the local worker meanwhile.
  void await_timekeeper() {
    const auto is_done = std::make_shared<std::promise<void>>();
    const std::future<void> done = is_done->get_future();
    const auto last = behaviors::receive<int>([is_done](int /*m*/) { is_done->set_value(); });
    system.schedule("last", system.spawn(last), 0, 1ms);
    done.wait();
  }
  [[nodiscard]] long images() {
    await_timekeeper();
    return image.use_count() - 1;
  }
  Numbers resume() {
    while (window.run_for(1s)) {
    }
    return shown;
  }

  Numbers shown;
  std::shared_ptr<int> image = std::make_shared<int>();
  casty::actor_system system{{.workers = 2, .log = casty::log_level::error}};
  casty::local_worker window{system};
  casty::actor_ref<View> view;
};

namespace {

TEST_CASE("runtime/messaging/mailbox_transit: a paused actor holds only its capacity") {
  for (const overflow policy :
       {overflow::drop_new, overflow::drop_oldest, overflow::backpressure}) {
    Paused paused(policy);
    const casty::reply_to<Show> as_reply = paused.view;

    for (int number = 0; number < 1000; number += 2) {
      paused.view.tell(Show{number, paused.image});
      as_reply.tell(Show{number + 1, paused.image});
    }

    CHECK(paused.images() == 2);
    CHECK(paused.resume() == (policy == overflow::drop_oldest ? Numbers{998, 999} : Numbers{0, 1}));
  }
}

TEST_CASE("runtime/messaging/mailbox_transit: urgent messages have their own capacity") {
  Paused paused(overflow::drop_oldest);

  for (int number = 1; number <= 5; ++number) {
    paused.view.tell(Show{number});
    paused.view.tell(Alarm{-number});
  }

  CHECK(paused.resume() == Numbers{-4, -5, 4, 5});
}

TEST_CASE("runtime/messaging/mailbox_transit: try_tell succeeds, a send waits, and an ask fails") {
  Paused paused(overflow::drop_new);
  errc sent = errc::timeout;

  for (int number = 0; number < 5; ++number) {
    CHECK(paused.view.try_tell(Show{number}));
  }
  paused.view.send<Show>(5).then([&sent](errc failure) { sent = failure; });

  CHECK(sent == errc::timeout);
  CHECK(paused.system.ask<Count>(paused.view).wait().error() == errc::mailbox_full);
  paused.window.run_for(1s);
  CHECK(sent == errc{});
  CHECK(paused.shown == Numbers{0, 1, 5});
}

TEST_CASE("runtime/messaging/mailbox_transit: no message overtakes one that does not count") {
  Paused paused(overflow::drop_oldest);

  paused.view.tell(Show{1});
  paused.system.schedule("tick", paused.view, Show{2}, 0ms);
  paused.await_timekeeper();
  paused.view.tell(Show{3});

  CHECK(paused.resume() == Numbers{1, 2, 3});
}

TEST_CASE("runtime/messaging/mailbox_transit: a dropped message may send in its destructor") {
  Paused paused(overflow::drop_oldest);
  std::atomic<bool> has_sent = false;
  const auto sender = paused.system.spawn(behaviors::receive<Alarm>([&](Alarm /*m*/) {
    paused.view.tell(Show{1, {nullptr, [&](void* /*none*/) { paused.view.tell(Show{4}); }}});
    paused.view.tell(Show{2});
    paused.view.tell(Show{3});
    has_sent = true;
    has_sent.notify_one();
  }));

  sender.tell(Alarm{});
  has_sent.wait(false);

  CHECK(paused.resume() == Numbers{3, 4});
}

TEST_CASE("runtime/messaging/mailbox_transit: the messages of each thread stay in order") {
  constexpr int senders = 3;
  constexpr int messages = 20'000;
  for (const overflow policy : {overflow::drop_new, overflow::drop_oldest}) {
    casty::actor_system system({.workers = 2});
    Numbers last(senders, -1);
    int reordered = 0;
    const auto receiver = system.spawn(
        behaviors::receive<Show>([&](const Show& m) {
          reordered += std::exchange(last[m.number % senders], m.number) >= m.number ? 1 : 0;
        }),
        {.mailbox = {.capacity = 8, .overflow = policy}});

    std::vector<std::thread> threads;
    threads.reserve(senders);
    for (int sender = 0; sender < senders; ++sender) {
      threads.emplace_back([receiver, sender] {
        for (int number = sender; number < messages * senders; number += senders) {
          receiver.tell(Show{number});
        }
      });
    }
    for (std::thread& each : threads) {
      each.join();
    }
    REQUIRE(system.drain(60s));

    CHECK(reordered == 0);
    CHECK(system.counts().handled + system.counts().dead == senders * messages);
  }
}

TEST_CASE("core/pending_send: a cancelled send ends at once, and its message never arrives") {
  Paused paused(overflow::backpressure);
  std::vector<errc> ends;
  const auto note = [&ends](errc failure) { ends.push_back(failure); };
  paused.view.tell(Show{1});
  paused.view.tell(Show{2});
  casty::waiting_send cancelled = paused.view.send<Show>(3, paused.image).then_cancellable(note);
  casty::waiting_send accepted = paused.view.send<Show>(4).then_cancellable(note);

  CHECK(cancelled.cancel());

  CHECK(ends == std::vector{errc::mailbox_full});
  CHECK(paused.resume() == Numbers{1, 2, 4});
  CHECK(paused.images() == 0);
  CHECK_FALSE(accepted.cancel());
  CHECK_FALSE(cancelled.cancel());
  CHECK(ends == std::vector{errc::mailbox_full, errc{}});
}

}  // namespace

}  // namespace mailbox_transit_test
