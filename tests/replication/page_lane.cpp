#include "replication/page_lane.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace {

using namespace casty::replication;
using casty::duration;
using casty::streams::stream_record;

note page_of(std::size_t bytes) {
  const stream_record record{
      .index = 1, .entity = "alice", .values = {casty::stored_value::of(std::string(bytes, 'x'))}};
  return {.body = append_records{0, 1, {}, {std::make_shared<const stream_record>(record)}}};
}

TEST_CASE("replication/page_lane: the largest record fills a link, and keeps its queue short") {
  for (const std::int64_t ns_for_a_byte : {100, 1000, 5000}) {
    page_lane lane;
    page_assembly assembly;
    const auto bytes = static_cast<std::int64_t>(lane.push(page_of((8U << 20U) - 100)));
    std::deque<std::pair<duration, page_piece>> replies;
    duration now;
    duration free_at;
    duration longest_queue;
    std::string arrived;

    for (; !lane.is_idle(); replies.pop_front()) {
      while (const std::optional<page_piece> piece = lane.next_piece(now)) {
        free_at = std::max(free_at, now) +
                  duration::nanoseconds(std::ssize(piece->bytes) * ns_for_a_byte);
        longest_queue = std::max(longest_queue, free_at - now);
        replies.emplace_back(free_at + duration::milliseconds(20), *piece);
      }
      now = replies.front().first;
      arrived = assembly.add(replies.front().second);
      lane.receive({replies.front().second.end}, now);
    }

    CHECK(read_notes(arrived).size() == 1);
    CHECK(now.count() < bytes * ns_for_a_byte * 12 / 10);
    CHECK(longest_queue < duration::milliseconds(250));
  }
}

TEST_CASE("replication/page_lane: lost pieces lose their page, and the lane continues") {
  page_lane lane;
  page_assembly assembly;
  (void)lane.push(page_of(100'000));
  (void)lane.push(page_of(50'000));
  while (lane.next_piece({})) {
  }
  std::string arrived;

  for (int tick = 0; tick < 20; ++tick) {
    lane.tick(0);
  }
  while (const std::optional<page_piece> piece = lane.next_piece({})) {
    arrived += assembly.add(*piece);
    lane.receive({piece->end}, {});
  }

  CHECK(lane.is_idle());
  CHECK(read_notes(arrived).size() == 1);
  CHECK(arrived.size() < 60'000);
}

TEST_CASE("replication/page_lane: the window exceeds what busy primaries write in a round trip") {
  page_lane lane;
  lane.tick(4'000'000);
  CHECK(lane.window() < 10'000);
  for (int tick = 0; tick < 10; ++tick) {
    lane.tick(100'000);
  }
  CHECK(lane.window() > 300'000);
}

}  // namespace
