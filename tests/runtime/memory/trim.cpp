#include "runtime/memory/trim.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "runtime/memory/sanitizers.hpp"
#include "runtime/memory/thread_cache.hpp"
#include "support/many_blocks.hpp"
#include "support/trim.hpp"

namespace {

using namespace casty::detail;
using support::give_back;
using support::keep_one_a_slab;
using support::take_blocks;

#ifndef CASTY_RUNTIME_ASAN  // else blocks bypass the pool

constexpr std::size_t many = 300'000;
constexpr std::uint32_t other_bytes = support::block_bytes / 2;

struct pieces {
  unsigned count = 0;
  unsigned largest = 0;
  trim_result outcome = trim_result::in_progress;
};

pieces pass(std::int64_t now = support::after_a_while()) {
  pieces total;
  trim_state mine;
  do {
    total.outcome = trim_some(mine, now);
    ++total.count;
    total.largest = std::max(total.largest, mine.handled);
  } while (total.outcome == trim_result::in_progress);
  return total;
}

TEST_CASE("runtime/memory/trim: memory is released in pieces, with one check if none can be") {
  support::release_all();
  std::vector<void*> blocks = take_blocks(many);
  const std::vector<void*> pinned_blocks = keep_one_a_slab(blocks);
  give_back(blocks);
  (void)pass();  // it was in use a moment ago

  const pieces in_vain = pass();
  CHECK(in_vain.outcome == trim_result::in_vain);
  CHECK(in_vain.count == 1);

  give_back(pinned_blocks);
  const pieces in_full = pass();
  CHECK(in_full.outcome == trim_result::again);
  CHECK(in_full.count >= many / 2 / trim_piece_max);
  CHECK(in_full.largest <= trim_piece_max);
}

TEST_CASE("runtime/memory/trim: blocks can be allocated while a pass is in progress") {
  std::vector<void*> blocks = take_blocks(many);
  const std::vector<void*> pinned_blocks = keep_one_a_slab(blocks);
  give_back(blocks);
  (void)pass();
  const std::int64_t now = support::after_a_while();
  trim_state mine;
  (void)trim_some(mine, now);

  const std::uint64_t slabs_before = fresh_slabs();
  const std::vector<void*> again = take_blocks(many - pinned_blocks.size());
  CHECK(fresh_slabs() == slabs_before);
  while (trim_some(mine, now) == trim_result::in_progress) {
  }
  give_back(again);
  give_back(pinned_blocks);
  support::release_all();
}

TEST_CASE(
    "runtime/memory/trim: another pass follows a peak, even if other memory cannot be released") {
  support::release_all();
  std::vector<void*> blocks = take_blocks(many);
  const std::vector<void*> pinned_blocks = keep_one_a_slab(blocks);
  give_back(blocks);
  (void)pass();

  give_back(take_blocks(many, other_bytes), other_bytes);
  CHECK(pass().outcome == trim_result::again);
  CHECK(pass().outcome == trim_result::again);
  CHECK(pass().outcome == trim_result::in_vain);
  give_back(pinned_blocks);
  support::release_all();
}

TEST_CASE("runtime/memory/trim: a thread that has left a finished pass takes part in the next") {
  support::release_all();
  give_back(take_blocks(many));
  (void)pass();
  trim_state mine;
  REQUIRE(trim_some(mine, support::after_a_while()) == trim_result::in_progress);
  std::thread([] { support::release_all(); }).join();

  give_back(take_blocks(many, other_bytes), other_bytes);
  CHECK(trim_some(mine, support::after_a_while()) == trim_result::again);
  support::release_all();
}

TEST_CASE("runtime/memory/trim: memory that was needed since a pass began is not released") {
  constexpr std::size_t idle = 2 * reserve_bytes / support::block_bytes;
  support::release_all();
  give_back(take_blocks(many));
  (void)pass();
  const std::int64_t now = support::after_a_while();
  trim_state mine;
  REQUIRE(trim_some(mine, now) == trim_result::in_progress);

  const std::uint64_t slabs_before = fresh_slabs();
  give_back(take_blocks(many - idle));
  REQUIRE(fresh_slabs() == slabs_before);
  CHECK(pass(now).outcome == trim_result::again);
  give_back(take_blocks(many - idle));
  CHECK(fresh_slabs() == slabs_before);
  support::release_all();
}

TEST_CASE("runtime/memory/trim: a pass that has not continued for a second is given up") {
  support::release_all();
  give_back(take_blocks(many));
  (void)pass();
  const std::int64_t now = support::after_a_while();
  trim_state mine;
  REQUIRE(trim_some(mine, now) == trim_result::in_progress);

  trim_state other;
  CHECK(trim_some(other, now + memory_is_kept_ns / 2) == trim_result::in_progress);
  CHECK_FALSE(other.has_begun);
  CHECK(trim_some(mine, now + memory_is_kept_ns) == trim_result::in_progress);
  CHECK_FALSE(mine.has_begun);
  CHECK(trim_some(other, now + 2 * memory_is_kept_ns) == trim_result::in_progress);
  CHECK(other.has_begun);
  support::release_all();
}

TEST_CASE("runtime/memory/trim: a new pass does not begin right after the last one") {
  support::release_all();
  give_back(take_blocks(many));
  const std::int64_t now = support::after_a_while();
  (void)pass(now);

  CHECK(pass(now + 1'000'000).outcome == trim_result::later);
  CHECK(pass(now - 1'000'000).outcome == trim_result::later);
  const std::uint64_t slabs_before = fresh_slabs();
  give_back(take_blocks(many));
  CHECK(fresh_slabs() == slabs_before);

  (void)pass(now + memory_is_kept_ns);  // the blocks were needed since
  CHECK(pass(now + 2 * memory_is_kept_ns).outcome == trim_result::again);
  give_back(take_blocks(many));
  CHECK(fresh_slabs() > slabs_before);
  support::release_all();
}

// Uses blocks in its destructor, like a thread-local object that sends a last message.
struct late_taker {
  ~late_taker() {
    for (int each = 0; each < 2; ++each) {
      give_back(take_blocks(10));
    }
    void* block = allocate_block(other_bytes);
    give_back(take_blocks(10));
    free_block(block, other_bytes);
  }
};

TEST_CASE(
    "runtime/memory/trim: a block that a thread allocates after the end of its cache is not lost") {
  const auto run_thread = [] {
    std::thread([] {
      thread_local late_taker before_its_blocks;
      (void)&before_its_blocks;
      give_back(take_blocks(1));
      give_back(take_blocks(1, other_bytes), other_bytes);
    }).join();
  };
  give_back(take_blocks(2 * things_kept_max));
  run_thread();

  const std::uint64_t slabs_before = fresh_slabs();
  for (int each = 0; each < 300; ++each) {
    run_thread();
  }
  CHECK(fresh_slabs() == slabs_before);
}

TEST_CASE("runtime/memory/trim: blocks are taken in the order of their addresses") {
  support::release_all();
  give_back(take_blocks(many));  // in disorder
  std::vector<void*> blocks = take_blocks(many);

  std::size_t neighbours = 0;
  for (std::size_t each = 1; each < blocks.size(); ++each) {
    const auto* previous = static_cast<unsigned char*>(blocks[each - 1]);
    neighbours += blocks[each] == previous + support::block_bytes ? 1 : 0;
  }
  CHECK(neighbours > many / 10 * 9);
  give_back(blocks);
  support::release_all();
}

#endif

struct number {
  number* next;
};

constexpr std::size_t numbers = 64;

struct alignas(1024) number_group {
  mapped_group<numbers> head{{}, 0, nullptr, nullptr, 0, numbers};
  number members[numbers];
};

struct number_traits {
  using thing = number;
  using group = mapped_group<numbers>;
  static constexpr unsigned kept_max = 2 * batch_size;
  static number*& next(number* each) noexcept { return each->next; }
  static number_group& home_of(number* each) noexcept {
    constexpr std::size_t bytes = sizeof(number_group);
    return *reinterpret_cast<number_group*>(reinterpret_cast<std::size_t>(each) / bytes * bytes);
  }
  static group& group_of(number* each) noexcept { return home_of(each).head; }
  static unsigned position_of(number* each) noexcept {
    return static_cast<unsigned>(each - home_of(each).members);
  }
  static number* at(group& within, unsigned position) noexcept {
    return &reinterpret_cast<number_group&>(within).members[position];
  }
};

// Threads end while others are at the depot all the time.
TEST_CASE("runtime/memory/trim: free blocks of a thread that ends are available to others") {
  constexpr std::size_t threads = 4;
  constexpr std::size_t each_has = 2 * numbers;
  constexpr std::size_t rounds = 2000;
  depot<number_traits> shared;
  constexpr std::size_t total = threads * each_has * rounds;
  std::vector<number_group> things(total / numbers);
  std::vector<std::thread> running;
  for (std::size_t mine = 0; mine < threads; ++mine) {
    running.emplace_back([&, mine] {
      for (std::size_t round = 0; round < rounds; ++round) {
        free_chain<number> chain;
        for (std::size_t each = 0; each < each_has; ++each) {
          number_group& home = things[(mine * rounds + round) * 2 + each / numbers];
          give<number_traits>(&home.members[each % numbers], chain, shared);
        }
        give_all(chain, shared);
      }
    });
  }
  for (std::thread& each : running) {
    each.join();
  }

  CHECK(shared.held() == total);
  std::size_t found = 0;
  unsigned count = 0;
  for (number* first = shared.try_take(count); first != nullptr; first = shared.try_take(count)) {
    for (; first != nullptr; first = first->next) {
      ++found;
    }
  }
  CHECK(found == total);
}

}  // namespace
