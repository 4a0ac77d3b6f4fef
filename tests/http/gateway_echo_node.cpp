// A node whose entities reply with the fields that they have received. It prints the port of its
// gateway, and runs until a signal.
//
// usage: echo_node CONFIG
#include "casty/http/gateway.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence.hpp"

namespace echo_test {

struct Fields {
  std::string text;
  std::chrono::sys_seconds time;
  std::chrono::sys_time<std::chrono::nanoseconds> instant;
  std::optional<std::chrono::year_month_day> date;
  std::chrono::seconds span;
  std::int64_t count;
  double ratio;
  bool flag;
  std::optional<int> limit;
  std::vector<std::string> tags;
  std::vector<std::byte> bytes;
};

struct Echo {
  using access = casty::read_only;
  std::string text;
  casty::reply_to<Fields> reply_to;
  std::chrono::sys_seconds time = {};
  std::chrono::sys_time<std::chrono::nanoseconds> instant = {};
  std::optional<std::chrono::year_month_day> date = {};
  std::chrono::seconds span = {};
  std::int64_t count = 1;
  double ratio = 0;
  bool flag = false;
  std::optional<int> limit = 10;
  std::vector<std::string> tags = {};
  std::vector<std::byte> bytes = {};
};
struct Mirror : casty::protocol<Echo> {};
constexpr casty::entity_type<Mirror> mirrors("mirrors");

Fields echo(const Echo& m) {
  return {m.text,  m.time, m.instant, m.date, m.span, m.count,
          m.ratio, m.flag, m.limit,   m.tags, m.bytes};
}

int run(const std::vector<std::string>& words) {
  casty::clustered_actor_system node(casty::cluster_options_of(casty::load_config(words.at(0))));
  node.host(mirrors,
            casty::behaviors::entity(0, casty::on_event<int>([](int event) { return event; }),
                                     casty::on_command<Mirror>(echo)),
            {.num_shards = 1});
  casty::http_gateway api(node);
  api.expose<Echo>(mirrors, {.applies_defaults = true});
  node.started();
  std::cout << api.port() << '\n' << std::flush;
  return node.run_until_signal() ? 0 : 1;
}

}  // namespace echo_test

int main(int count, char** words) try {
  return echo_test::run({words + 1, words + count});
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
