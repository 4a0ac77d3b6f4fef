// A member with hosted lists and the default options, for node_storage_processes.py:
//
//   node_storage_node CASTY_TOML
//
// It replies to each line of its input with one word for each list, or "-" after a failure:
//
//   append VALUE   the position of the value
//   read all       the values, each with a comma before it
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iostream>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence.hpp"

struct Append {
  std::string value;
  casty::reply_to<std::string> reply_to;
};
struct Read {
  casty::reply_to<std::string> reply_to;
  using access = casty::read_only;
};
struct List : casty::protocol<Append, Read> {};
struct Appended {
  std::string value;
  std::string padding;
};
struct Values {
  std::string text;
  std::int64_t count = 0;
};

namespace {

using namespace std::chrono_literals;

constexpr casty::entity_type<List> lists("lists");
constexpr int list_count = 18;
// So checkpoints are frequent, and some of them meet the fault.
constexpr std::size_t padding_bytes = 8000;

casty::entity_behavior<List> list() {
  return casty::behaviors::entity(
      Values{}, casty::on_event<Appended>([](Values& values, const Appended& event) {
        values.text.append(",").append(event.value);
        ++values.count;
      }),
      casty::on_command<List>(
          [](casty::entity_context<List, Appended>& ctx, const Values& values, const Append& m) {
            ctx.persist(Appended{m.value, std::string(padding_bytes, 'x')});
            return std::to_string(values.count);
          },
          [](const Values& values, const Read& /*m*/) { return values.text; }));
}

void serve(casty::clustered_actor_system& node) {
  for (std::string command, value; std::cin >> command >> value;) {
    std::vector<casty::future<std::string>> replies;
    for (int number = 0; number < list_count; ++number) {
      const auto entity = lists[std::to_string(number)].exactly_once(1s);
      replies.push_back(command == "append" ? node.ask<Append>(entity, value)
                                            : node.ask<Read>(entity));
    }
    for (casty::future<std::string>& each : replies) {
      const casty::result<std::string> reply = each.wait();
      std::cout << (reply ? *reply : "-") << ' ';
    }
    std::cout << '\n' << std::flush;
  }
}

}  // namespace

int main(int /*argument_count*/, char** arguments) try {
  casty::clustered_actor_system node(casty::cluster_options_of(casty::load_config(arguments[1])));
  node.host(lists, list(), {.num_shards = 6});
  node.started();
  serve(node);
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
