#include "casty/wire/detail/whole_value.hpp"

#include <thread>

#include <doctest/doctest.h>

#include "casty/wire/codec.hpp"

namespace {

int after_round_trip(int number) {
  casty::wire::byte_buffer bytes;
  casty::wire::encode(bytes, number);
  return casty::wire::decode<int>(bytes.view());
}

struct LastWords {
  int* decoded;
  // NOLINTNEXTLINE(bugprone-exception-escape): a failure ends the test
  ~LastWords() { *decoded = after_round_trip(7); }
};

TEST_CASE("wire/detail/whole_value: the codec works after a thread has destroyed its archives") {
  int early = 0;
  int late = 0;

  std::thread([&] {
    const thread_local LastWords destroyed_last{&late};
    early = after_round_trip(5);
  }).join();

  CHECK(early == 5);
  CHECK(late == 7);
}

}  // namespace
