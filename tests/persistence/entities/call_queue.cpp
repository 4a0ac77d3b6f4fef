// The order in which calls get the slots of their performer.
#include "persistence/entities/call_queue.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>

#include <doctest/doctest.h>

namespace call_queue_test {

using casty::detail::call_lane;
using casty::detail::call_queue;
using casty::detail::lane_counts;
using enum call_lane;

// The key of each call is the number of its lane.
call_queue backlog(std::uint32_t slots, std::initializer_list<call_lane> lanes) {
  call_queue queue(slots);
  for (const call_lane lane : lanes) {
    for (std::uint64_t ticket = 0; ticket < slots + 100; ++ticket) {
      queue.add({lane, {0, ticket}}, std::to_string(static_cast<int>(lane)));
    }
  }
  return queue;
}

lane_counts fill_slots(call_queue queue, lane_counts occupied = {}) {
  while (const auto key = queue.take(occupied)) {
    ++occupied.at(std::stoul(*key));
  }
  return occupied;
}

TEST_CASE("persistence/entities/call_queue: a lane is ordered by time limit, and then by ticket") {
  call_queue queue(1);
  queue.add({urgent_first, {20, 1}}, "c");
  queue.add({urgent_first, {10, 3}}, "b");
  queue.add({urgent_first, {10, 2}}, "a");
  queue.add({urgent_first, {5, 4}}, "removed");
  queue.remove({urgent_first, {5, 4}});
  CHECK(queue.size(urgent_first) == 3);

  std::string order;
  while (const auto key = queue.take({})) {
    order += *key;
  }

  CHECK(order == "abc");
}

TEST_CASE("persistence/entities/call_queue: busy lanes share the slots by their weights") {
  CHECK(fill_slots(backlog(22, {urgent_first, first, urgent_retry, retry})) ==
        lane_counts{8, 8, 4, 2});
}

TEST_CASE("persistence/entities/call_queue: retries leave one slot in eight to first attempts") {
  for (const std::uint32_t slots : {1U, 7U, 8U, 16U, 100'000U}) {
    const lane_counts retries = fill_slots(backlog(slots, {retry}));

    CHECK(retries == lane_counts{0, 0, 0, slots - (slots / 8)});
    CHECK(fill_slots(backlog(slots, {first}), retries).at(1) == slots / 8);
  }
}

TEST_CASE("persistence/entities/call_queue: a single slot serves all lanes, retries the least") {
  call_queue queue = backlog(1, {urgent_first, first, urgent_retry, retry});

  lane_counts starts = {};
  for (int round = 0; round < 100; ++round) {
    ++starts.at(std::stoul(queue.take({}).value_or("")));
  }

  CHECK(starts.back() >= 5);
  for (std::size_t at = 1; at < starts.size(); ++at) {
    CHECK(starts.at(at - 1) >= starts.at(at));
  }
}

}  // namespace call_queue_test
