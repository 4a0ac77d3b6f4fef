// A node whose reminder can crash its process. noted_attempt_processes.py runs it:
//
//     PROGRAM FOLDER PORT SEED_PORT...
//
// It replies with a line to each command of its input:
//
//   remind ID CRASHES   sets a reminder, in 2 s
//   count ID            the reminders of that entity that have ended, or "failed"
#include <chrono>
#include <csignal>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/sqlite_journal.hpp"

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;

struct Remind {
  bool crashes;
  casty::reply_to<int> reply_to;
};
struct Due {
  bool crashes;
};
struct Count {
  casty::reply_to<int> reply_to;
};
struct Alarm : casty::protocol<Remind, Due, Count> {};
struct Rung {};

casty::behavior<Alarm> alarm(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = 0,
      .on_event = casty::on_event<Rung>([](int count, Rung /*e*/) { return count + 1; }),
      .on_command = casty::on_command<Alarm>(
          [](casty::command_context<Alarm>& ctx, const Remind& m) {
            ctx.reminders().once("ring", Due{m.crashes}, 2s);
            m.reply_to.tell(0);
            return behaviors::same;
          },
          [](Due m) {
            if (m.crashes) {
              (void)std::raise(SIGKILL);
            }
            return behaviors::persisted(Rung{});
          },
          [](int count, const Count& m) {
            m.reply_to.tell(count);
            return behaviors::same;
          })});
}

void serve(const std::vector<std::string>& words) {
  casty::cluster_options options{.port = static_cast<std::uint16_t>(std::stoi(words.at(2))),
                                 .data_dir = words.at(1) + "/data"};
  for (auto each = words.begin() + 3; each != words.end(); ++each) {
    options.seed_nodes.push_back("127.0.0.1:" + *each);
  }
  casty::clustered_actor_system node(options);
  const casty::journal journal = casty::sqlite_journal(words[1] + "/alarms.db");
  const auto alarms =
      node.spawn(behaviors::sharded([=](const std::string& id) { return alarm(id, journal); },
                                    {.journal = journal, .replication = {.replicas = 2}}),
                 "alarms");
  for (std::string verb, id; std::cin >> verb >> id;) {
    bool crashes = false;
    const casty::result<int> reply =
        verb == "remind" && std::cin >> crashes
            ? node.ask<Remind>(alarms[id].exactly_once(), crashes).wait()
            : node.ask<Count>(alarms[id].exactly_once()).wait();
    std::cout << (reply ? std::to_string(*reply) : "failed") << '\n' << std::flush;
  }
}

}  // namespace

int main(int count, char** words) {
  try {
    serve({words, words + count});
    return 0;
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
