// A member with replicated lists in a SQLite file, for journal_files.py:
//
//   replicator_node ADDRESS DATA_DIR JOURNAL HISTORY NAME SEED...
//
// The node appends values to all lists all the time. Each value contains NAME, and is sent once.
// After each reply, the node adds the line "LIST POSITION VALUE" to the file HISTORY.
//
// For each line on its standard input, the node prints all lists as JSON, with null for a list that
// does not reply. At the end of the input, it leaves the cluster.
#include <array>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <fstream>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/sqlite_journal.hpp"

using Values = std::vector<std::string>;

struct Append {
  std::string value;
  casty::reply_to<std::uint64_t> reply_to;  // the position of the value
};
struct Read {
  casty::reply_to<Values> reply_to;
};
struct List : casty::protocol<Append, Read> {};
struct Appended {
  std::string value;
};

struct Tick {};
struct AppendEnded {
  std::size_t list;
  std::string line;  // empty after a failure
};
struct Load : casty::protocol<Tick, AppendEnded> {};

namespace {

namespace behaviors = casty::behaviors;

constexpr std::uint32_t num_shards = 6;
constexpr std::size_t num_lists = 18;
constexpr casty::duration ask_timeout = casty::duration::seconds(1);

casty::behavior<List> list(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = Values{},
      .on_event = casty::on_event<Appended>([](Values values, const Appended& event) {
        values.push_back(event.value);
        return values;
      }),
      .on_command = casty::on_command<List>(
          [](const Values& values, const Append& command) {
            command.reply_to.tell(values.size());
            return behaviors::persisted(Appended{command.value});
          },
          [](const Values& values, const Read& command) {
            command.reply_to.tell(values);
            return behaviors::same;
          }),
      // So copies have gaps, and entities recover from snapshots.
      .snapshots = {.events = 25, .deletes_events = true}});
}

struct load_state {
  casty::sharded_ref<List> lists;
  std::ofstream history;
  std::string name;
  std::uint64_t sent = 0;
  std::array<bool, num_lists> is_waiting = {};
};

void append(casty::actor_context<Load>& ctx, load_state& state, std::size_t number) {
  const std::string id = std::to_string(number);
  const std::string value = "value-" + state.name + '-' + std::to_string(++state.sent);
  ctx.pipe_to_self(ctx.ask<Append>(state.lists[id], value).within(ask_timeout),
                   [number, id, value](const casty::result<std::uint64_t>& position) {
                     return AppendEnded{
                         number,
                         position ? id + ' ' + std::to_string(*position) + ' ' + value + '\n' : ""};
                   });
}

casty::behavior<Load> load(const std::shared_ptr<load_state>& state) {
  return behaviors::setup<Load>([state](casty::actor_context<Load>& starting) {
    starting.timers().every("tick", Tick{}, casty::duration::milliseconds(100));
    return behaviors::receive<Load>(
        [state](casty::actor_context<Load>& ctx, Tick /*tick*/) {
          for (std::size_t number = 0; number < num_lists; ++number) {
            if (!std::exchange(state->is_waiting[number], true)) {
              append(ctx, *state, number);
            }
          }
          return behaviors::same;
        },
        [state](const AppendEnded& ended) {
          state->is_waiting[ended.list] = false;
          state->history << ended.line << std::flush;
          return behaviors::same;
        });
  });
}

std::string json_of(const Values& values) {
  std::string text;
  for (const std::string& each : values) {
    text += (text.empty() ? "\"" : ",\"") + each + '"';
  }
  return '[' + text + ']';
}

std::string read_all(casty::clustered_actor_system& node, const casty::sharded_ref<List>& lists) {
  std::vector<casty::future<Values>> asks;
  asks.reserve(num_lists);
  for (std::size_t number = 0; number < num_lists; ++number) {
    asks.push_back(node.ask<Read>(lists[std::to_string(number)]).within(ask_timeout));
  }
  std::string text;
  for (casty::future<Values>& each : asks) {
    const casty::result<Values> values = each.wait();
    text += (text.empty() ? "" : ",") + (values ? json_of(*values) : "null");
  }
  return '[' + text + ']';
}

void run(const std::vector<std::string>& words) {
  if (words.size() < 6) {
    throw std::runtime_error(
        "usage: replicator_node ADDRESS DATA_DIR JOURNAL HISTORY NAME SEED...");
  }
  const casty::journal journal = casty::sqlite_journal(words[2]);
  const std::size_t colon = words[0].rfind(':');
  casty::clustered_actor_system node(
      {.name = "lists",
       .host = words[0].substr(0, colon),
       .port = static_cast<std::uint16_t>(std::stoul(words[0].substr(colon + 1))),
       .seed_nodes = {words.begin() + 5, words.end()},
       .data_dir = words[1],
       .profile = casty::cluster_profile::fast,
       .workers = 1,
       .log = casty::log_level::warning});
  const auto lists =
      node.spawn(behaviors::sharded([journal](const std::string& id) { return list(id, journal); },
                                    {.num_shards = num_shards,
                                     .journal = journal,
                                     .replication = {.replicas = 2, .min_acks = 1}}),
                 "lists");
  node.spawn(load(std::make_shared<load_state>(
                 load_state{lists, std::ofstream(words[3], std::ios::app), words[4]})),
             "load");
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << read_all(node, lists) << '\n' << std::flush;
  }
}

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    run({arguments + 1, arguments + argument_count});
    return 0;
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
