// Measures the throughput of messages from an actor to an actor in another process, until the last
// one is confirmed. For comparison, measures the same number of bytes over TCP.
#include <sys/socket.h>

#include <array>
#include <cstring>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "support/two_nodes.hpp"

struct Item {
  std::uint64_t number;
};
struct Arrived {
  std::uint64_t in_order;
};
struct Last {
  casty::actor_ref<Arrived> tell;
};
struct Sink : casty::protocol<Item, Last> {};

namespace {

namespace asio = boost::asio;
namespace behaviors = casty::behaviors;

constexpr std::int64_t items_a_turn = 64;

// Counts the messages that arrive in order.
casty::behavior<Sink> sink() {
  return behaviors::with_state<Sink>(
      std::uint64_t{0},
      [](std::uint64_t& come, const Item& m) {
        come += m.number == come ? 1 : 0;
        return behaviors::same;
      },
      [](std::uint64_t& come, const Last& m) {
        m.tell.tell(Arrived{std::exchange(come, 0)});
        return behaviors::same;
      });
}

struct Send {
  std::int64_t count;
  casty::reply_to<bench::cost> reply;
};
struct Go {};
struct Source : casty::protocol<Arrived, Go, Send> {};

struct Sending {
  casty::actor_ref<Sink> to;
  bench::lap lap = {};
  std::uint64_t next = 0;
  std::uint64_t count = 0;
};

casty::behavior<Source> source(casty::actor_ref<Sink> to) {
  return behaviors::setup<Source>([to](casty::actor_context<Source>&) {
    return behaviors::with_state<Source>(
        std::make_shared<Sending>(Sending{to}),
        [](std::shared_ptr<Sending>& state, const Arrived& m) {
          bench::require(m.in_order == state->count, "a message is missing, or out of order");
          state->lap.end();
          return behaviors::same;
        },
        [](casty::actor_context<Source>& ctx, std::shared_ptr<Sending>& state,
           Go) -> casty::task<casty::behavior<Source>> {
          for (std::int64_t each = 0; each < items_a_turn && state->next < state->count; ++each) {
            if (!state->to.try_tell(Item{state->next})) {
              co_await state->to.send<Item>(state->next);
            }
            ++state->next;
          }
          if (state->next < state->count) {
            ctx.self().tell(Go{});
          } else {
            co_await state->to.send<Last>(ctx.self());
          }
          co_return behaviors::same;
        },
        [](casty::actor_context<Source>& ctx, std::shared_ptr<Sending>& state, const Send& m) {
          state->next = 0;
          state->count = static_cast<std::uint64_t>(m.count);
          state->lap.begin(m.reply);
          ctx.self().tell(Go{});
          return behaviors::same;
        });
  });
}

void remote_tell(benchmark::State& state) {
  bench::two_nodes nodes(state, &sink);
  const auto from = nodes.local.spawn(source(nodes.other<Sink>()));
  bench::measure(state, 1, 1'000'000, [&](std::int64_t count) {
    return nodes.local.ask<Send>(from, count).within(bench::timeout_max).get();
  });
}
BENCHMARK(remote_tell)->Apply(bench::nanoseconds)->ArgName("workers")->Arg(1)->Arg(2);

// Numbers in frames of the same size as casty's. Both sides use buffers of 64 KiB.
constexpr std::size_t frames_a_piece = (64U << 10) / bench::frame_bytes;
using piece = std::vector<std::array<char, bench::frame_bytes>>;

void send_piece(asio::ip::tcp::socket& to, piece& frames, std::uint64_t first) {
  for (auto& each : frames) {
    std::memcpy(each.data(), &first, sizeof(first));
    ++first;
  }
  asio::write(to, asio::buffer(frames));
}

// Reads a count, and then this number of frames. Confirms their arrival, and repeats.
void take_pieces(asio::ip::tcp::socket from) {
  boost::system::error_code closed;
  std::uint64_t count = 0;
  while (asio::read(from, asio::buffer(&count, sizeof(count)), closed) == sizeof(count)) {
    std::uint64_t next = 0;
    piece frames(frames_a_piece);
    while (next < count) {
      frames.resize(std::min<std::uint64_t>(frames_a_piece, count - next));
      asio::read(from, asio::buffer(frames));
      for (const auto& each : frames) {
        bench::require(std::memcmp(each.data(), &next, sizeof(next)) == 0, "out of order");
        ++next;
      }
    }
    asio::write(from, asio::buffer(&count, sizeof(count)));
  }
}

void bare_tcp_tell(benchmark::State& state) {
  const asio::ip::tcp::endpoint loopback(asio::ip::address_v4::loopback(), 0);
  const bench::other_process other([&](const auto& say) {
    asio::io_context context{1};
    asio::ip::tcp::acceptor calls(context, loopback);
    say(std::to_string(calls.local_endpoint().port()));
    take_pieces(calls.accept());
  });
  asio::io_context context{1};
  asio::ip::tcp::socket to(context);
  to.connect({loopback.address(), static_cast<std::uint16_t>(std::stoi(other.hear()))});
  bench::measure(state, 1, 1'000'000, [&](std::int64_t given) {
    const auto count = static_cast<std::uint64_t>(given);
    const bench::meter measurement;
    asio::write(to, asio::buffer(&count, sizeof(count)));
    piece frames(frames_a_piece);
    for (std::uint64_t next = 0; next < count; next += frames.size()) {
      frames.resize(std::min<std::uint64_t>(frames_a_piece, count - next));
      send_piece(to, frames, next);
    }
    std::uint64_t confirmed = 0;
    asio::read(to, asio::buffer(&confirmed, sizeof(confirmed)));
    bench::require(confirmed == count, "a frame is missing");
    return measurement.read();
  });
}
BENCHMARK(bare_tcp_tell)->Apply(bench::nanoseconds);

}  // namespace
