// An actor streams 100,000 rows to a thread of another node, as fast as that thread takes them.
#include <cstdio>
#include <optional>
#include <string>
#include <utility>

#include "casty/cluster.hpp"
#include "casty/sources.hpp"

namespace behaviors = casty::behaviors;

// part: writing
struct Row {
  int number;
  std::string text;
};
struct Export {
  casty::reply_to<casty::source<Row>> reply_to;
};
struct Write {
  casty::sink<Row> rows;
};

casty::task<casty::behavior<Write>> write_rows(Write m) {
  for (int number = 1; number <= 100'000; ++number) {
    const Row row{number, "row " + std::to_string(number)};
    co_await m.rows.write(row);  // waits while the reader is behind
  }
  m.rows.close();
  co_return behaviors::stopped;
}

// A child writes, so the table can take its next message.
casty::behavior<Export> table() {
  return behaviors::receive<Export>([](casty::actor_context<Export>& ctx, const Export&) {
    auto rows = casty::open_sink<Row>(ctx);
    casty::source<Row> source = rows.source();
    ctx.spawn(behaviors::receive<Write>(&write_rows)).tell(Write{std::move(rows)});
    return source;
  });
}
// end of part

// part: reading
void print_some(casty::actor_system& system, const casty::actor_ref<Export>& from) {
  auto rows = casty::read(system, system.ask<Export>(from).get());
  while (const std::optional<Row> row = rows.next().get()) {  // throws if the stream breaks
    if (row->number % 50'000 == 0) {
      std::printf("%s\n", row->text.c_str());
    }
  }
  std::printf("complete\n");
}
// end of part

int main() {
  const casty::cluster_options options{.name = "reports", .log = casty::log_level::warning};
  casty::clustered_actor_system first(options);
  casty::clustered_actor_system second(options);
  first.spawn(table(), "table");
  print_some(second, second.lookup<Export>("/user/table", first.address()).get());
}
// row 50000
// row 100000
// complete
