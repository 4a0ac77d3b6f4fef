/// @file
/// An actor that writes numbered rows, one that reads them, and simulated faults between them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "casty/simulation.hpp"
#include "casty/sources.hpp"

namespace streamed {

using casty::duration;
using casty::errc;

struct Row {
  std::uint64_t number = 0;
  std::string text = {};
};
struct Export {
  casty::reply_to<casty::source<Row>> reply_to;
};
struct Import {
  casty::source<Row> rows;
};

struct Progress {
  std::uint64_t rows = 0;
  duration pause = {};           // before each third row
  std::optional<errc> end = {};  // errc{}: complete
};
struct Transfer {
  std::uint64_t rows = 40;
  Progress writer = {};
  Progress reader = {};
  bool is_in_order = true;

  [[nodiscard]] bool has_ended() const { return writer.end && reader.end; }
  [[nodiscard]] bool is_complete() const {
    return writer.end == errc{} && reader.end == errc{} && reader.rows == rows && is_in_order;
  }
};
inline constexpr std::uint64_t capacity = 3;

template <class Call>
errc error_of(const Call& call) {
  try {
    (void)call();
    return errc{};
  } catch (const casty::error& failed) {
    return failed.code();
  }
}

inline casty::behavior<Export> exporter(Transfer& transfer) {
  return casty::behaviors::receive<Export>(
      [&transfer](casty::actor_context<Export>& ctx,
                  const Export& m) -> casty::task<casty::behavior<Export>> {
        Progress& own = transfer.writer;
        auto rows = casty::open_sink<Row>(ctx, {.capacity = capacity});
        m.reply_to.tell(rows.source());
        try {
          while (own.rows < transfer.rows) {
            if (own.rows % 3 == 0 && own.pause > duration()) {
              co_await ctx.sleep(own.pause);
            }
            const Row row{own.rows++, "a text that is too long for the inside of a string"};
            co_await rows.write(row);
          }
          rows.close();
          co_await rows.drained();
          own.end = errc{};
        } catch (const casty::error& failed) {
          own.end = failed.code();
        }
        co_return casty::behaviors::stopped;
      });
}

inline casty::behavior<Import> importer(Transfer& transfer) {
  return casty::behaviors::receive<Import>(
      [&transfer](casty::actor_context<Import>& ctx,
                  const Import& m) -> casty::task<casty::behavior<Import>> {
        Progress& own = transfer.reader;
        auto rows = casty::read(ctx, m.rows);
        try {
          for (;; ++own.rows) {
            if (own.rows % 3 == 0 && own.pause > duration()) {
              co_await ctx.sleep(own.pause);
            }
            const std::optional<Row> row = co_await rows.next();
            if (!row) {
              break;
            }
            transfer.is_in_order = transfer.is_in_order && row->number == own.rows;
          }
          own.end = errc{};
        } catch (const casty::error& failed) {
          own.end = failed.code();
        }
        co_return casty::behaviors::stopped;
      });
}

/// Node 0 writes, and node 1 reads. The source passes through node 2. Returns the two actors.
inline auto begin_transfer(casty::simulation::cluster& c, Transfer& transfer) {
  c.always("rows arrive once and in order", [&] { return transfer.is_in_order; });
  c.always("a part never looks complete",
           [&] { return transfer.reader.end != errc{} || transfer.reader.rows == transfer.rows; });
  c.always("drained means read",
           [&] { return transfer.writer.end != errc{} || transfer.reader.end == errc{}; });
  c.always("the writer is at most three batches ahead",
           [&] { return transfer.writer.rows <= transfer.reader.rows + (3 * (capacity + 1)); });
  const auto writer = c[0].system().spawn(exporter(transfer), "writer");
  const auto reader = c[1].system().spawn(importer(transfer), "reader");
  casty::clustered_actor_system& third = c[2].system();
  const auto from = third.lookup<Export>("/user/writer", c[0].address()).get();
  const auto to = third.lookup<Import>("/user/reader", c[1].address()).get();
  to.tell(Import{third.ask<Export>(from).get()});
  return std::pair(writer, reader);
}

template <class Scenario>
void explore(std::uint64_t seeds, const Scenario& scenario,
             const casty::cluster_options& node = {}) {
  (void)casty::simulation::explore<Transfer>(
      seeds, {.length = duration(), .node = node}, [](casty::simulation::node&, Transfer&) {},
      scenario);
}

/// 104 consecutive seeds end each side in four ways, after each row and after the end.
inline constexpr std::uint64_t seeds_of_all_ends = 104;
inline void end_one_side(casty::simulation::cluster& c, Transfer& transfer) {
  transfer.rows = 11;
  transfer.writer.pause = std::chrono::microseconds(c.below(3000));
  transfer.reader.pause = std::chrono::microseconds(c.below(3000));
  const auto [writer, reader] = begin_transfer(c, transfer);
  const auto victim = static_cast<unsigned>(c.seed() % 2);
  const std::uint64_t point = c.seed() / 8 % (transfer.rows + 2);
  c.eventually(
      "the point is reached", [&] { return transfer.reader.rows >= point || transfer.reader.end; },
      duration::seconds(5));

  if (const std::uint64_t way = c.seed() / 2 % 4; way == 0) {
    c[victim].kill();
  } else if (way == 1) {
    c[victim].cut_power();
  } else if (way == 2) {
    c[victim].kill();
    c[victim].start();
  } else if (victim == 0) {
    c[0].system().stop(writer);
  } else {
    c[1].system().stop(reader);
  }

  const std::optional<errc>& end = victim == 0 ? transfer.reader.end : transfer.writer.end;
  c.eventually("the other side ends", [&] { return end.has_value(); }, duration::seconds(31));
  c.check("the error has its documented code",
          end == errc{} || end == (victim == 0 ? errc::unavailable : errc::dead_target));
}

}  // namespace streamed
