// The puts whose instructions `count` measures: data_scenarios pipelined|single COUNT.
//
// One node keeps a map of 1,000 keys in memory. An actor on its only worker has 500 puts in flight,
// or one, so the batches do not depend on the timing of threads.
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "casty/ddata.hpp"

namespace {

using Map = casty::distributed_map<std::string, std::int64_t>;

constexpr std::int64_t keys = 1000;

struct Run {
  casty::reply_to<std::int64_t> reply_to;  // the number of new keys
};

casty::behavior<Run> runner(const Map& map, int in_flight, std::int64_t count) {
  return casty::behaviors::receive<Run>(
      [=](casty::actor_context<Run>& /*ctx*/, const Run& m) -> casty::task<casty::behavior<Run>> {
        std::vector<casty::future<bool>> replies;
        std::int64_t added = 0;
        for (std::int64_t number = 0; number < count; replies.clear()) {
          for (int each = 0; each < in_flight; ++each, ++number) {
            replies.push_back(map.put("key:" + std::to_string(number % keys), number));
          }
          for (casty::future<bool>& each : replies) {
            const bool is_new = co_await each;
            added += is_new ? 1 : 0;
          }
        }
        m.reply_to.tell(added);
        co_return casty::behaviors::same;
      });
}

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    if (argument_count != 3) {
      std::fputs("usage: data_scenarios pipelined|single COUNT\n", stderr);
      return 2;
    }
    casty::clustered_actor_system node(
        {.name = "counted", .workers = 1, .log = casty::log_level::error});
    const auto hour = casty::duration::seconds(3600);
    const Map map = node.distributed().map<std::string, std::int64_t>("map", {.timeout = hour});
    const int in_flight = std::string(arguments[1]) == "single" ? 1 : 500;
    const auto running = node.spawn(runner(map, in_flight, std::stoll(arguments[2])));
    return node.ask<Run>(running).within(hour).get() == keys ? 0 : 1;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
