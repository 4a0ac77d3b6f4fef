// A node whose gateway returns values of many types. It prints the port, and runs until a signal.
//
// usage: json_schema_node CONFIG [text | clashes]
#include "casty/http/gateway.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <exception>
#include <iostream>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "support/clashing_types.hpp"
#include "support/enum_types.hpp"
#include "support/json_enums.hpp"

namespace json_schema_node {

namespace chrono = std::chrono;
using namespace json_enums;
using std::optional;

struct Contact {
  optional<std::string> name, street, city, country, phone, mail;
};

struct Values {
  optional<std::uint32_t> count;
  optional<std::int64_t> amount;
  optional<Currency> currency;
  optional<Rights> rights;
  optional<Size> size;
  optional<Wide> wide;
  optional<Toggle> toggle;
  optional<Box<int>::Kind> kind;
  optional<enum_types::AsText> color;
  optional<chrono::sys_time<chrono::nanoseconds>> instant;
  optional<chrono::sys_seconds> second;
  optional<chrono::sys_time<chrono::duration<std::int32_t>>> unix_time;
  optional<chrono::sys_days> day;
  optional<chrono::duration<double>> span;
  optional<chrono::year_month> month;
  optional<chrono::weekday> weekday;
  optional<std::list<optional<bool>>> answers;
  optional<std::multiset<std::int16_t>> scores;
  optional<std::unordered_map<std::string, std::vector<std::uint8_t>>> files;
  optional<std::vector<std::deque<std::int16_t>>> queues;
  optional<std::vector<Contact>> contacts;
};

// The schema of this pair has two parts, but its function reads and writes only one.
struct Key {
  std::int32_t number;
};
using Cached = std::pair<Key, std::int32_t>;
template <class Archive>
void serialize(Archive& archive, Cached& cached) {
  archive(cached.first);
}

// clang-format off
struct Echo { Values values; casty::reply_to<Values> reply_to; };
struct Drop { Values values; casty::reply_to<bool> reply_to; };
struct Store { casty::reply_to<bool> reply_to; Cached cached; std::int32_t cents; };
// clang-format on
struct Mirror : casty::protocol<Echo, Drop, Store> {};

casty::behavior<Mirror> mirror(const std::string& /*id*/) {
  return casty::behaviors::receive<Mirror>([](Echo m) { return std::move(m.values); },
                                           [](const Drop& /*m*/) { return true; },
                                           [](const Store& /*m*/) { return true; });
}

int serve(const std::vector<std::string>& words) {
  casty::clustered_actor_system node(casty::cluster_options_of(casty::load_config(words.at(0))));
  const auto mirrors = node.spawn(casty::behaviors::sharded(mirror, {.num_shards = 1}), "mirrors");
  casty::http_gateway api(node, {.int64_as_text = words.back() == "text"});
  api.expose<Echo, Drop, Store>(mirrors, {.is_event_sourced = false});
  if (words.back() == "clashes") {
    clashing::expose(api);
  }
  std::cout << api.port() << '\n' << std::flush;
  return node.run_until_signal() ? 0 : 1;
}

}  // namespace json_schema_node

int main(int count, char** words) try {
  return json_schema_node::serve({words + 1, words + count});
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
