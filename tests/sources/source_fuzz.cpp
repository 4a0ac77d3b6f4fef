#include "casty/sources/source.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "casty/sources.hpp"
#include "casty/testkit/test_system.hpp"
#include "casty/wire/codec.hpp"

// For libFuzzer: a reader gets damaged batches, and a sink gets arbitrary pulls. Both must end, and
// succeed only after the end of the stream. node_inbound_fuzz.cpp covers the refs of a pull.

namespace {

namespace behaviors = casty::behaviors;
using casty::detail::reader_presence;
using casty::detail::source_access;
using Batch = casty::detail::source_batch<std::string>;
using Pull = casty::detail::source_pull<std::string>;
using Input = std::span<const std::uint8_t>;

void require(bool truth) {
  if (!truth) {
    std::abort();
  }
}

// Takes three bytes of the input: the form of a valid batch, a position in it, and its damage.
Batch damaged_batch(Input& input, std::uint64_t first) {
  Batch batch{{first, input[0] > 200}, {}};
  batch.elements.resize(input[0] % 4U, "row");
  casty::wire::byte_buffer encoded;
  casty::wire::encode(encoded, batch);
  std::vector<std::byte> bytes(encoded.view().begin(), encoded.view().end());
  if (input[1] < bytes.size()) {
    bytes[input[1]] = std::byte{input[2]};
  }
  input = input.subspan(3);
  return casty::wire::decode<Batch>(bytes);
}

void feed_reader(Input input) {
  std::uint64_t sent = 0;
  bool is_whole = true;
  bool has_ended = false;
  casty::testkit::test_system system(1, {.log = casty::log_level::off});
  const auto sink = system.spawn(behaviors::receive<Pull>([&](const Pull& pull) {
    if (input.size() >= 3 && !pull.header.confirms_end) {
      Batch batch = damaged_batch(input, sent);
      is_whole = is_whole && batch.header.first == sent && batch.header.failure == casty::errc{};
      has_ended = batch.header.is_last;
      sent += batch.elements.size();
      pull.reply.tell(std::move(batch));
    }
    return behaviors::same;
  }));
  auto reader = casty::read(system, source_access::make(sink));
  try {
    std::uint64_t count = 0;
    while (reader.next().get()) {
      ++count;
    }
    require(is_whole && has_ended && count == sent);
  } catch (const casty::error&) {
    require(!is_whole || !has_ended);
  }
  system.stop(sink);
  system.expect_no_actors();
}

void pull_from_sink(Input input) {
  constexpr std::size_t count = 3;
  casty::testkit::test_system system(1, {.log = casty::log_level::off});
  auto sink = casty::open_sink<std::string>(system, {.capacity_bytes = SIZE_MAX});
  for (std::size_t at = 0; at < count; ++at) {
    sink.write("row", casty::detail::source_batch_bytes).get();
  }
  sink.close();
  const auto idle = behaviors::receive<reader_presence>(behaviors::ignore<reader_presence>);
  const auto first = system.spawn(idle);
  const auto second = system.spawn(idle);
  std::size_t received = 0;
  for (const std::uint8_t each : input) {
    const casty::detail::pull_header header{each % 5 == 0 ? second : first,
                                            each < 32 ? each : received, each > 200};
    if (const auto batch = system.ask<Pull>(source_access::get(sink.source()), header).wait()) {
      require(batch->elements.empty() || batch->header.first == received);
      received += batch->elements.size();
    }
  }
  system.stop(first);
  system.stop(second);
  try {
    sink.drained().get();
    require(received == count);
  } catch (const casty::error& failed) {
    require(failed.code() == casty::errc::corrupt || failed.code() == casty::errc::dead_target);
  }
  system.expect_no_actors();
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  feed_reader({data, size});
  pull_from_sink({data, size});
  return 0;
}
