// Measures a source whose reader is in another process: the rate of the elements of
// remote_tell.cpp, and the further memory of both processes while 1 GB flows to a slow reader.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "casty/sources.hpp"
#include "support/resident.hpp"
#include "support/single_run.hpp"
#include "support/two_nodes.hpp"

struct Item {
  std::uint64_t number;
};
struct TakeItems {
  casty::source<Item> items;
};
struct Taken {
  std::int64_t bytes = 0;
  std::int64_t further_memory = 0;
};
struct TakeSlowly {
  casty::source<std::string> parts;
  casty::reply_to<Taken> reply;
};
struct Consumer : casty::protocol<TakeItems, TakeSlowly> {};

namespace {

namespace behaviors = casty::behaviors;
using consumer_task = casty::task<casty::behavior<Consumer>>;

constexpr std::int64_t mebibyte = 1 << 20;

consumer_task take_items(casty::actor_context<Consumer>& ctx, TakeItems m) {
  auto items = casty::read(ctx, m.items);
  for (std::uint64_t number = 0;; ++number) {
    const std::optional<Item> item = co_await items.next();
    if (!item) {
      co_return behaviors::same;
    }
    bench::require(item->number == number, "an element is missing, or out of order");
  }
}

// Rests for 10 ms after each MiB.
consumer_task take_slowly(casty::actor_context<Consumer>& ctx, TakeSlowly m) {
  const std::int64_t before = bench::resident();
  auto parts = casty::read(ctx, m.parts);
  for (Taken taken;;) {
    const std::optional<std::string> part = co_await parts.next();
    if (!part) {
      m.reply.tell(taken);
      co_return behaviors::same;
    }
    taken.bytes += std::ssize(*part);
    if (taken.bytes % mebibyte < std::ssize(*part)) {
      co_await ctx.sleep(casty::duration::milliseconds(10));
      taken.further_memory = std::max(taken.further_memory, bench::resident() - before);
    }
  }
}

casty::behavior<Consumer> consumer() {
  return behaviors::receive<Consumer>(&take_items, &take_slowly);
}

struct Send {
  casty::actor_ref<Consumer> to;
  std::int64_t count;
  casty::reply_to<bench::cost> reply;
};

casty::task<casty::behavior<Send>> send_items(casty::actor_context<Send>& ctx, Send m) {
  const bench::meter measurement;
  auto items = casty::open_sink<Item>(ctx);
  m.to.tell(TakeItems{items.source()});
  for (Item item{0}; item.number < static_cast<std::uint64_t>(m.count); ++item.number) {
    co_await items.write(item);
  }
  items.close();
  co_await items.drained();
  m.reply.tell(measurement.read());
  co_return behaviors::same;
}

void remote_source(benchmark::State& state) {
  bench::two_nodes nodes(state, &consumer);
  const auto to = nodes.other<Consumer>();
  const auto from = nodes.local.spawn(behaviors::receive<Send>(&send_items));
  bench::measure(state, 1, 1'000'000, [&](std::int64_t count) {
    return nodes.local.ask<Send>(from, to, count).within(bench::timeout_max).get();
  });
}
BENCHMARK(remote_source)->Apply(bench::nanoseconds)->ArgName("workers")->Arg(1)->Arg(2);

void slow_reader(benchmark::State& state) {
  bench::two_nodes nodes(state, &consumer);
  const auto to = nodes.other<Consumer>();
  const std::int64_t total = bench::is_tiny() ? 3 * mebibyte : 1'000'000'000;
  const std::string part(static_cast<std::size_t>(state.range(1)), 'x');
  const std::int64_t before = bench::resident();
  Taken written;
  Taken taken;
  bench::measure_once(state, [&] {
    auto parts = casty::open_sink<std::string>(nodes.local);
    auto reply = nodes.local.ask<TakeSlowly>(to, parts.source()).within(casty::duration::max());
    for (; written.bytes < total; written.bytes += std::ssize(part)) {
      parts.write(part).get();
      if (written.bytes % mebibyte < std::ssize(part)) {
        written.further_memory = std::max(written.further_memory, bench::resident() - before);
      }
    }
    parts.close();
    taken = reply.get();
  });
  bench::require(taken.bytes == written.bytes, "bytes are missing");
  bench::require(bench::is_tiny() || written.further_memory + taken.further_memory <= 32'000'000,
                 "the stream needs more than 32 MB");
  state.counters["writer_bytes"] = static_cast<double>(written.further_memory);
  state.counters["reader_bytes"] = static_cast<double>(taken.further_memory);
}
BENCHMARK(slow_reader)
    ->Apply(bench::single_run)
    ->ArgNames({"workers", "bytes"})
    ->Args({2, 100})
    ->Args({2, mebibyte});

}  // namespace
