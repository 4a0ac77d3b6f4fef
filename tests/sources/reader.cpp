#include "casty/sources/reader.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <future>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/metrics.hpp"
#include "casty/sources.hpp"
#include "support/source_scenarios.hpp"

namespace reader_test {

// The types of other versions of the program.
struct LongerRow {
  std::uint64_t number = 0;
  std::string text = {};
  int added = 5;
};
template <class Element>
struct ExportOf {
  casty::reply_to<casty::source<Element>> reply_to;
};

}  // namespace reader_test

template <>
struct casty::schema<reader_test::LongerRow> {
  static constexpr std::string_view name = "streamed::Row";
};
template <class Element>
struct casty::schema<reader_test::ExportOf<Element>> {
  static constexpr std::string_view name = "streamed::Export";
};

namespace reader_test {

using namespace std::chrono_literals;
using namespace streamed;
using casty::simulation::cluster;

namespace {

casty::cluster_options members() { return {.seed_nodes = {"node0:1", "node1:1", "node2:1"}}; }

duration random_time(cluster& c, std::uint64_t milliseconds_max) {
  return duration::milliseconds(static_cast<std::int64_t>(1 + c.below(milliseconds_max)));
}

// Runs the transfer to its end, with one fault after the other.
void transfer_with_faults(cluster& c, Transfer& transfer, std::uint64_t milliseconds_max) {
  using enum casty::simulation::fault_kind;
  transfer.writer.pause = random_time(c, 4000);
  transfer.reader.pause = random_time(c, 4000);
  begin_transfer(c, transfer);
  c.run_for(100ms);
  for (int count = 0; count < 5 && !transfer.has_ended(); ++count) {
    const auto rows = transfer.writer.rows + transfer.reader.rows;
    c.run_until([&] { return transfer.writer.rows + transfer.reader.rows != rows; }, 5s);
    c.run_for(std::chrono::microseconds(c.below(500)));
    const auto node = static_cast<unsigned>(c.below(2));
    const duration lasts = random_time(c, milliseconds_max);
    const std::array<casty::simulation::fault, 6> faults{
        {{reset, {}, {}, {0, 1}},
         {half_open, {}, {}, {0, 1}},
         {pause, {}, lasts, {node}},
         {partition, {}, lasts, {node}},
         {hold, {}, lasts, {node, 1 - node}},
         {one_way_cut, {}, lasts, {node, 1 - node}}}};
    c.inject(faults.at(c.below(faults.size())));
    c.run_for(lasts + duration(5s));
  }
  c.eventually("both sides end", [&] { return transfer.has_ended(); }, 2min);
}

double running_actors(casty::actor_system& system) {
  const casty::metrics_snapshot metrics = casty::metrics_of(system);
  return metrics.value_of("casty_actors_started_total") -
         metrics.value_of("casty_actors_stopped_total");
}

struct two_real_nodes {
  two_real_nodes() {
    first.spawn(casty::behaviors::receive<Export>([rows = sink.source()](const Export& m) {
                  m.reply_to.tell(rows);
                  return casty::behaviors::same;
                }),
                "table");
  }
  casty::source_reader<Row> read() {
    const auto table = second.lookup<Export>("/user/table", first.address()).within(1min).get();
    return casty::read(second, second.ask<Export>(table).within(1min).get());
  }

  casty::cluster_options options{.name = "rows", .workers = 2, .log = casty::log_level::off};
  casty::clustered_actor_system first{options};
  casty::clustered_actor_system second{options};
  casty::sink<Row> sink = casty::open_sink<Row>(first, {.capacity = 100});
};

}  // namespace

TEST_CASE("sources/reader: the end of either side at any point ends the other side") {
  explore(seeds_of_all_ends, &end_one_side);
}

TEST_CASE("sources/reader: a stream survives broken connections, late replies and short pauses") {
  explore(30, [](cluster& c, Transfer& transfer) {
    transfer_with_faults(c, transfer, 4000);

    c.check("the stream is complete", transfer.is_complete());
  });
}

TEST_CASE("sources/reader: both sides end after faults that are long enough to lose a node") {
  explore(30, [](cluster& c, Transfer& transfer) {
    c.sometimes("the stream breaks", [&] { return transfer.reader.end == errc::unavailable; });
    transfer_with_faults(c, transfer, 30'000);
  });
}

TEST_CASE("sources/reader: both sides end after faults that remove a member") {
  explore(
      10,
      [](cluster& c, Transfer& transfer) {
        c.run_for(15s);
        transfer_with_faults(c, transfer, 30'000);
      },
      members());
}

TEST_CASE("sources/reader: a side may rest for minutes, and no actor or proxy remains") {
  explore(2, [](cluster& c, Transfer& transfer) {
    c.run_for(1s);
    const double before = running_actors(c[0].system()) + running_actors(c[1].system());
    transfer.rows = 13;
    (c.seed() % 2 == 0 ? transfer.writer : transfer.reader).pause = 3min;

    begin_transfer(c, transfer);

    c.eventually("the stream is complete", [&] { return transfer.is_complete(); }, 16min);
    c.run_for(1s);
    CHECK(running_actors(c[0].system()) + running_actors(c[1].system()) == before);
  });
}

TEST_CASE("sources/reader: streams with 200 MB of batches share a slow link") {
  explore(1, [](cluster& c, Transfer& /*transfer*/) {
    const Row row{7, std::string(1'000'000, 'x')};
    c[0].system().spawn(casty::behaviors::receive<Export>(
                            [&row](casty::actor_context<Export>& ctx, const Export& m) {
                              auto rows = casty::open_sink<Row>(ctx);
                              m.reply_to.tell(rows.source());
                              (void)rows.write(row);
                              rows.close();
                              return casty::behaviors::same;
                            }),
                        "writer");
    auto& node = c[1].system();
    const auto writer = node.lookup<Export>("/user/writer", c[0].address()).get();
    std::vector<casty::source<Row>> sources;
    std::generate_n(std::back_inserter(sources), 200,
                    [&] { return node.ask<Export>(writer).get(); });
    c[1].set_bandwidth(10'000'000);

    std::vector<casty::source_reader<Row>> readers;
    std::ranges::transform(sources, std::back_inserter(readers),
                           [&](const auto& each) { return casty::read(node, each); });
    c.run_for(100ms);

    CHECK(node.ask<Export>(writer).within(10s).wait());  // all batches take 20 s
    for (auto& each : readers) {
      CHECK(each.next().get().value_or(Row()).number == 7);
      CHECK_FALSE(each.next().get());
    }
  });
}

TEST_CASE("sources/reader: an element may gain a field, but not change its type") {
  explore(1, [](cluster& c, Transfer& transfer) {
    c[0].system().spawn(exporter(transfer), "writer");
    auto& node = c[1].system();

    const auto newer = node.lookup<ExportOf<LongerRow>>("/user/writer", c[0].address()).get();
    auto reader = casty::read(node, node.ask<ExportOf<LongerRow>>(newer).get());

    CHECK(reader.next().get().value().added == 5);
    CHECK(node.lookup<ExportOf<bool>>("/user/writer", c[0].address()).wait().error() ==
          errc::schema_mismatch);
  });
}

TEST_CASE("sources/reader: a stalled reader does not keep the node of an entity from leaving") {
  explore(
      3,
      [](cluster& c, Transfer& transfer) {
        unsigned owner = 0;
        std::vector<casty::sharded_ref<Export>> tables;
        tables.reserve(c.size());
        for (unsigned at = 0; at < c.size(); ++at) {
          tables.push_back(
              c[at].system().spawn(casty::behaviors::sharded([&, at](const std::string&) {
                                     owner = at;
                                     return exporter(transfer);
                                   }),
                                   "tables"));
        }
        c.run_for(15s);
        const auto rows = c[0].system().ask<Export>(tables[0]["a"]).get();
        const unsigned other = (owner + 1) % c.size();
        transfer.reader.pause = 1min;
        c[other].system().spawn(importer(transfer), "reader");
        c[0].system().lookup<Import>("/user/reader", c[other].address()).get().tell(Import{rows});
        c.run_for(1s);

        const duration since = c.now();
        c[owner].stop();

        CHECK(c.now() - since < duration(4s));
        CHECK(transfer.writer.end == errc::unavailable);
        CHECK(c[other].system().ask<Export>(tables[other]["a"]).wait().has_value());
        c.eventually(
            "the stream breaks", [&] { return transfer.reader.end == errc::unavailable; }, 5min);
      },
      members());
}

TEST_CASE("sources/reader: threads stream over sockets") {
  constexpr std::uint64_t count = 50'000;
  two_real_nodes nodes;
  auto writing = std::async(std::launch::async, [&] {
    for (Row row; row.number < count; ++row.number) {
      nodes.sink.write(row).get();
    }
    nodes.sink.close();
    nodes.sink.drained().get();
  });

  std::uint64_t in_order = 0;
  for (auto reader = nodes.read(); const auto row = reader.next().get();) {
    in_order += row->number == in_order ? 1U : 0U;
  }

  CHECK(in_order == count);
  CHECK_NOTHROW(writing.get());
}

TEST_CASE("sources/reader: only an element above the limit of a message breaks the stream") {
  constexpr std::size_t limit = 16U << 20U;
  two_real_nodes nodes;
  nodes.sink.write({0, std::string(500'000, 'x')}).get();
  auto writing = nodes.sink.write({1, std::string(limit - 200, 'x')});
  auto reader = nodes.read();
  CHECK(reader.next().get().value().number == 0);
  CHECK(reader.next().get().value().number == 1);
  writing.get();

  CHECK(error_of([&] {
          nodes.sink.write({2, std::string(limit, 'x')}).get();
          nodes.sink.close();
          nodes.sink.drained().get();
        }) == errc::dead_target);
  CHECK(error_of([&] { reader.next().get(); }) == errc::too_large);
}

TEST_CASE("sources/reader: termination ends the waits of threads") {
  two_real_nodes nodes;
  auto reader = nodes.read();
  auto unread = casty::open_sink<Row>(nodes.second, {.capacity_bytes = 1});
  auto reading = std::async(std::launch::async, [&] { reader.next().get(); });
  auto writing = std::async(std::launch::async, [&] { unread.write({}).get(); });
  CHECK(reading.wait_for(50ms) == std::future_status::timeout);

  CHECK(nodes.second.terminate());

  CHECK(error_of([&] { reading.get(); }) == errc::system_terminated);
  CHECK(error_of([&] { writing.get(); }) == errc::system_terminated);
}

}  // namespace reader_test
