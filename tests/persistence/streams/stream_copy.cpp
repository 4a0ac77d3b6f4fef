#include "persistence/streams/stream_copy.hpp"

#include <malloc.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/stream_model.hpp"

namespace {

using namespace support;

TEST_CASE("persistence/streams/stream_copy: records of each size stay intact, also in a copy") {
  streams::record_list records;
  for (std::uint64_t index = 1; index < 4200; index += index < 200 || index > 4000 ? 1 : 100) {
    records.push_back(one_event(index, "", index, index - 1));
  }
  streams::stream_copy original;
  original.apply(confirmed_append(0, 0, records));

  const streams::stream_copy copy = original;
  original = {};

  CHECK(text_of(copy.read(0, SIZE_MAX).records) == text_of(records));
}

#ifdef __GLIBC__
// It does not count the allocations of a sanitizer.
std::int64_t allocated_bytes() {
  const auto heap = ::mallinfo2();
  return static_cast<std::int64_t>(heap.uordblks + heap.hblkhd);
}

TEST_CASE("persistence/streams/stream_copy: an empty event takes at most 48 bytes") {
  constexpr std::uint64_t entities = 100;
  const std::int64_t before = allocated_bytes();
  streams::stream_copy copy;
  std::int64_t event_bytes_max = 0;

  for (std::uint64_t at = 0; at < 60'000; ++at) {
    const std::string entity = "an entity with a long name " + std::to_string(at % entities);
    copy.apply(confirmed_append(0, at, {one_event(at + 1, entity, (at / entities) + 1, 0)}));
    if (at >= 20'000 && at % 500 == 0) {
      event_bytes_max =
          std::max(event_bytes_max, (allocated_bytes() - before) / static_cast<std::int64_t>(at));
    }
  }

  CHECK(event_bytes_max <= 48);
}

TEST_CASE("persistence/streams/stream_copy: compaction frees small records") {
  constexpr std::uint64_t events = 20'000;
  const std::int64_t before = allocated_bytes();
  streams::stream_copy copy;
  for (std::uint64_t index = 1; index <= events; ++index) {
    copy.apply(confirmed_append(0, index - 1, {one_event(index, "alice", index, 100)}));
  }

  copy.apply(confirmed_append(0, events, {deletion(events + 1, "alice", events - 1)}));

  CHECK(allocated_bytes() - before < 50'000);
  CHECK(copy.load("alice", 0, 10).first == events);
}
#endif

}  // namespace
