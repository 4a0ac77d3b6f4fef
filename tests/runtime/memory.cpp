#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <thread>
#include <vector>

#include "casty/actor.hpp"
#include "runtime/memory/thread_cache.hpp"
#include "runtime/state/cell.hpp"
#include "support/resident_bytes.hpp"
#include "support/trim.hpp"

// By default, AddressSanitizer releases the memory of earlier tests every 5 s. That would hide the
// growth of the resident memory that a test measures.
extern "C" [[gnu::visibility("default")]] const char* __asan_default_options() {
  return "allocator_release_to_os_interval_ms=-1";
}

namespace {

namespace behaviors = casty::behaviors;

struct Get {
  casty::reply_to<std::uint64_t> reply;
};
struct Grow {
  std::uint64_t count;
};
struct StopAll {
  std::size_t stride = 1;  // not a factor of the number of actors, so they stop out of order
};
struct Release {};
struct TellAll {};
struct Parent : casty::protocol<Grow, StopAll, Release, TellAll> {};

casty::behavior<Get> child(std::uint64_t number) {
  return behaviors::receive<Get>([number](const Get& m) {
    m.reply.tell(number);
    return behaviors::same;
  });
}

using children = std::vector<casty::actor_ref<Get>>;

casty::behavior<Parent> parent(children& refs) {
  using context = casty::actor_context<Parent>;
  return behaviors::receive<Parent>(
      [&refs](context& ctx, Grow m) {
        for (std::uint64_t number = 0; number < m.count; ++number) {
          refs.push_back(ctx.spawn(child(number)));
        }
        return behaviors::same;
      },
      [&refs](context& ctx, StopAll m) {
        for (std::size_t each = 0; each < refs.size(); ++each) {
          ctx.stop(refs[each * m.stride % refs.size()]);
        }
        return behaviors::same;
      },
      [](Release) {
        support::release_all();
        return behaviors::same;
      },
      [&refs](TellAll) {
        for (const auto& each : refs) {
          each.tell(Get{casty::ignored});
        }
        return behaviors::same;
      });
}

constexpr std::uint64_t many = 200'000;

TEST_CASE(
    "runtime/memory: memory returns to the operating system after a peak of actors and messages") {
  children refs;
  refs.reserve(many);
  support::release_all();
  const std::size_t bytes_before = support::resident_bytes();
  std::size_t peak = 0;
  {
    casty::actor_system system({.name = "memory", .workers = 1});
    const auto root = system.spawn(parent(refs));
    root.tell(Grow{many});
    REQUIRE(system.drain(casty::duration::seconds(60)));
    for (const auto& each : refs) {
      each.tell(Get{casty::ignored});
    }
    peak = support::resident_bytes();
    root.tell(StopAll{});
    REQUIRE(system.drain(casty::duration::seconds(60)));
  }
  support::release_all();
  REQUIRE(peak > bytes_before + many * 100);
#ifndef CASTY_SANITIZED  // a sanitizer keeps memory of its own beside each byte
  CHECK(support::resident_bytes() - bytes_before <
        (peak - bytes_before) / 5 + 4 * casty::detail::reserve_bytes);
#endif
}

TEST_CASE("runtime/memory: a ref to an actor whose memory was released is stale") {
  casty::actor_system system({.name = "memory", .workers = 1});
  children gone;
  children alive;
  {
    // Cells of a thread that has ended lie where all can see them.
    casty::actor_system ended({.name = "before", .workers = 1});
    const auto root = ended.spawn(parent(gone));
    root.tell(Grow{many});
    root.tell(StopAll{});
    REQUIRE(ended.drain(casty::duration::seconds(60)));
  }
  support::release_all();
  for (std::size_t each = 0; each < gone.size(); each += 1000) {
    gone[each].tell(Get{casty::ignored});
    CHECK(gone[each].path().view() == "/dead");
  }

  // Their cells live again, as others.
  const auto root = system.spawn(parent(alive));
  root.tell(Grow{many});
  REQUIRE(system.drain(casty::duration::seconds(60)));
  const std::uint64_t handled = system.counts().handled;
  for (const auto& each : gone) {
    each.tell(Get{casty::ignored});
  }
  REQUIRE(system.drain(casty::duration::seconds(60)));
  CHECK(system.counts().handled == handled);
  for (std::size_t each = 0; each < alive.size(); each += 1000) {
    CHECK(system.ask<Get>(alive[each]).get() == each);
  }
}

bool has_memory(const casty::actor_ref<Get>& actor) {
  return casty::detail::load(casty::detail::ref_access::get(actor).actor->owner) != nullptr;
}

TEST_CASE("runtime/memory: threads that send while memory is released lose no message") {
  constexpr int passes_max = 100;
  for (int round = 0; round < 5; ++round) {
    casty::actor_system system({.name = "memory", .workers = 2});
    children refs;
    const auto root = system.spawn(parent(refs));
    root.tell(Grow{20'000});
    root.tell(StopAll{});
    REQUIRE(system.drain(casty::duration::seconds(60)));
    std::atomic<bool> is_over{false};
    std::atomic<std::uint64_t> sent{2};
    std::thread sender([&] {
      do {
        for (const auto& each : refs) {
          each.tell(Get{casty::ignored});
        }
        sent += refs.size();
      } while (!is_over);
    });
    while (sent == 2) {
      std::this_thread::yield();
    }

    std::ptrdiff_t gone = 0;  // while it sends
    for (int pass = 0; pass < passes_max && gone == 0; ++pass) {
      (void)support::release_once();
      gone = std::count_if(refs.begin(), refs.end(), std::not_fn(has_memory));
    }
    const std::uint64_t sent_before = sent;
    while (gone > 0 && sent < sent_before + 2 * refs.size()) {
      std::this_thread::yield();
    }
    is_over = true;
    sender.join();
    REQUIRE(gone > 0);
    REQUIRE(system.drain(casty::duration::seconds(60)));
    const auto counts = system.counts();
    CHECK(counts.sent == counts.handled + counts.dead);
    CHECK(counts.sent == sent);
  }
}

constexpr std::size_t stride = 7919;

TEST_CASE("runtime/memory: an ask to an actor that is long dead ends with dead_target") {
  children ended_refs;
  children refs;
  casty::actor_system other({.name = "other", .workers = 1});
  casty::actor_system system({.name = "memory", .workers = 1});
  const auto tells = other.spawn(parent(ended_refs));
  const auto root = system.spawn(parent(refs));
  {
    casty::actor_system ended({.name = "ended", .workers = 1});
    const auto first = ended.spawn(parent(ended_refs));
    first.tell(Grow{60'000});
    first.tell(StopAll{stride});
    REQUIRE(ended.drain(casty::duration::seconds(60)));
  }
  root.tell(Grow{30'000});
  root.tell(StopAll{});
  REQUIRE(system.drain(casty::duration::seconds(60)));
  support::release_all();  // both threads keep some cells, of many chunks
  root.tell(Release{});
  REQUIRE(system.drain(casty::duration::seconds(60)));
  REQUIRE(std::count_if(refs.begin(), refs.end(), has_memory) < 20'000);

  SUBCASE("for a thread") {
    for (std::size_t each = 0; each < refs.size(); each += 10) {
      const auto answer = system.ask<Get>(refs[each]).wait();
      REQUIRE_FALSE(answer.has_value());
      REQUIRE(answer.error() == casty::errc::dead_target);
    }
    CHECK(system.counts().dead_of(casty::dead_letter_reason::no_such_actor) == refs.size() / 10);
  }
  SUBCASE("for an actor") {
    root.tell(TellAll{});
    REQUIRE(system.drain(casty::duration::seconds(60)));
    CHECK(system.counts().dead_of(casty::dead_letter_reason::no_such_actor) == refs.size());
  }
  SUBCASE("for an actor of another system, which counts it") {
    tells.tell(TellAll{});
    REQUIRE(other.drain(casty::duration::seconds(60)));
    CHECK(other.counts().dead_of(casty::dead_letter_reason::no_such_actor) == ended_refs.size());
  }
}

}  // namespace
