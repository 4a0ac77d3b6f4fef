// A member of the clusters of mixed_cluster.py: mixed_node CASTY_TOML JOURNAL [EXTRA...]
// It also compiles with the last release. JOURNAL is a connection string, or a SQLite file that is
// replicated. The extras `data` and `features` enable their commands. `past` sets the wall clock
// back. With `client`, the process is a client with only the commands `features` and `hosted`, and
// JOURNAL is its seed. The last extras may be `hosted RELEASE`, with the name of this build. All
// types then use the `storage` of the node. The extra `chronicles` enables its commands, and needs
// `hosted`.
//
// It prints one line for each line on its standard input, and leaves the cluster at its end.
//
//   deposit NOTE  deposits 1 cent in each account, exactly once; prints the balances or errors
//   notes ID      prints the notes of an account
//   remember ID   starts a remembered entity; prints its id
//   services      prints the names of all nodes and remembered entities that the receptionist lists
//   logged VERB [NOTE], checkpointed VERB [NOTE]
//                 uses the distributed data of that name, see data_commands.hpp
//   features COMMAND [ID [TEXT]], hosted COMMAND [WORD...], chronicles COMMAND [WORD...]
//                 see feature_commands.hpp, hosted_commands.hpp and chronicle_commands.hpp
//   concurrent    turns on `concurrent_appends` in PostgreSQL
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <exception>
#include <iostream>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "bank.hpp"
#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "casty/runtime/trace.hpp"
#include "chronicle_commands.hpp"
#include "data_commands.hpp"
#include "feature_commands.hpp"
#include "hosted_commands.hpp"

namespace {
std::atomic<std::int64_t> clock_lag_ns = 0;
}  // namespace

// Replaces the function of the standard library, also for casty's libraries. So the stored times of
// `past` are over at once, and the tests do not depend on the date of their machine.
std::chrono::system_clock::time_point std::chrono::system_clock::now() noexcept {
  timespec time{};
  (void)timespec_get(&time, TIME_UTC);
  const auto since_1970 = seconds(time.tv_sec) + nanoseconds(time.tv_nsec - clock_lag_ns);
  return time_point(duration_cast<duration>(since_1970));
}

namespace bank {

struct GetName {
  casty::reply_to<std::string> reply_to;
};
struct Service : casty::protocol<GetName> {};

}  // namespace bank

namespace {

using bank::Service;
namespace behaviors = casty::behaviors;

constexpr int accounts_count = 12;
constexpr casty::duration deadline = casty::duration::seconds(100);

bool has(const std::vector<std::string>& extras, const std::string& name) {
  return std::ranges::find(extras, name) != extras.end();
}

casty::duration clock_lag_of(const std::vector<std::string>& extras) {
  return has(extras, "chronicles") ? bank::chronicle_clock_lag : bank::clock_lag;
}

std::string use_features(bank::feature_commands& features, const std::string& line) {
  std::string command;
  std::string id;
  std::string text;
  std::istringstream(line.substr(line.find(' '))) >> command >> id >> text;
  try {
    return features.run(command, id, text);
  } catch (const casty::error& failed) {
    return failed.what();
  }
}

// Prints the reply to each line of the input. `reply_to` gets all commands except `hosted`.
template <class Reply>
void serve(casty::clustered_actor_system& system, const Reply& reply_to) {
  bank::hosted_commands hosted(system);
  for (std::string line; std::getline(std::cin, line);) {
    if (line.starts_with("hosted ")) {
      std::istringstream words(line.substr(line.find(' ')));
      std::cout << hosted.run(words) << '\n' << std::flush;
      continue;
    }
    std::cout << reply_to(line) << '\n' << std::flush;
  }
}

casty::service_key<Service> services_key() { return casty::service_key<Service>("services"); }

casty::behavior<Service> service(const std::string& name) {
  return behaviors::setup<Service>([name](casty::actor_context<Service>& ctx) {
    casty::receptionist(ctx.system()).register_service(services_key(), ctx.self());
    return behaviors::receive<Service>([name](const bank::GetName& m) {
      m.reply_to.tell(name);
      return behaviors::same;
    });
  });
}

class program {
 public:
  program(casty::clustered_actor_system& node, const std::string& place,
          const std::vector<std::string>& extras)
      : node_(node),
        place_(place),
        has_features_(has(extras, "features")),
        journal_(has(extras, "hosted") ? node.storage() : bank::open_journal(place)),
        accounts_(node.spawn(behaviors::sharded(
                                 [journal = journal_](const std::string& id) {
                                   return bank::account("accounts/" + id, journal);
                                 },
                                 options_of("accounts", {.num_shards = 6})),
                             "accounts")),
        remembered_(
            node.spawn(behaviors::sharded(
                           [](const std::string& id) { return service(id); },
                           options_of("remembered", {.num_shards = 6, .remember_in = journal_})),
                       "remembered")) {
    node.spawn(service(node.address()), "service");
    if (has(extras, "data")) {
      data_.emplace("logged",
                    node.distributed({.name = "logged", .journal = journal_, .num_shards = 6}));
      data_.emplace(
          "checkpointed",
          node.distributed({.name = "checkpointed", .journal = journal_, .num_shards = 1}));
    }
    if (has(extras, "hosted")) {
      bank::host_wallets(node, extras.back());
    }
    if (has(extras, "chronicles")) {
      chronicles_.emplace(node, extras.back());
    }
    if (has_features_) {
      const auto planner = [journal = journal_,
                            is_past = has(extras, "past")](const std::string& id) {
        return bank::planner(id, journal, is_past);
      };
      const auto options = options_of("planners", {.num_shards = 6, .descendant_separator = "#"});
      const auto planners = node.spawn(behaviors::sharded(planner, options), bank::planners);
      const auto data =
          node.distributed({.name = "features", .journal = journal_, .num_shards = 2});
      features_.emplace(node, planners, data).project();
    }
    if (has_features_ || has(extras, "hosted")) {
      node.started();
    }
  }

  std::string run(const std::string& line) {
    std::string command;
    std::string argument;
    std::string note;
    std::istringstream(line) >> command >> argument >> note;
    if (command == "chronicles" && chronicles_) {
      std::istringstream words(line.substr(command.size()));
      return chronicles_->run(words);
    }
    if (command == "features" && features_) {
      return use_features(*features_, line);
    }
    if (data_.contains(command)) {
      try {
        return data_.at(command).run(argument, note);
      } catch (const casty::error& failed) {
        std::cerr << line << ": " << failed.what() << '\n';
        return std::string(to_string(failed.code()));
      }
    }
    if (command == "concurrent") {
      (void)casty::postgres_journal(place_, {.concurrent_appends = true});
      return "done";
    }
    return command == "deposit"    ? deposit(argument)
           : command == "notes"    ? notes(argument)
           : command == "remember" ? remember(argument)
                                   : services();
  }

 private:
  [[nodiscard]] casty::sharding_options options_of(const std::string& type,
                                                   casty::sharding_options options) const {
    if (has_features_) {  // for exports
      options.journal = journal_;
      options.name_prefix = type + '/';
    }
    if (!place_.starts_with("host=")) {
      options.journal = journal_;
      options.replication = {.replicas = 2, .min_acks = 1};
    }
    return options;
  }

  std::string deposit(const std::string& note) {
    std::vector<casty::future<std::int64_t>> asks;
    asks.reserve(accounts_count);
    for (int id = 0; id < accounts_count; ++id) {
      asks.push_back(
          node_.ask<bank::Deposit>(accounts_[std::to_string(id)].exactly_once(deadline), 1, note));
    }
    std::string line;
    for (auto& each : asks) {
      const auto balance = each.wait();
      line += balance ? std::to_string(*balance) : std::string(to_string(balance.error()));
      line += ' ';
    }
    return line;
  }

  std::string notes(const std::string& id) {
    const bank::Statement statement =
        node_.ask<bank::GetStatement>(accounts_[id].exactly_once(deadline)).get();
    std::string line;
    for (const std::string& each : statement.notes) {
      line += each + ' ';
    }
    return line;
  }

  std::string remember(const std::string& id) {
    return node_.ask<bank::GetName>(remembered_[id]).within(deadline).get();
  }

  // These asks do not pass the shards, so they do not start entities.
  std::string services() {
    const auto listed = casty::receptionist(node_).find(services_key()).within(deadline).get();
    std::string line;
    for (const casty::actor_ref<Service>& each : listed) {
      const auto name = node_.ask<bank::GetName>(each).wait();
      line += name ? *name + ' ' : std::string();
    }
    return line;
  }

  casty::clustered_actor_system& node_;
  std::string place_;
  bool has_features_;
  casty::journal journal_;
  casty::sharded_ref<bank::Account> accounts_;
  casty::sharded_ref<Service> remembered_;
  std::map<std::string, bank::data_commands> data_;
  std::optional<bank::feature_commands> features_;
  std::optional<bank::chronicle_commands> chronicles_;
};

void run_client(casty::client_options options, const std::string& seed, bool has_features) {
  options.seed_nodes = {seed};
  options.start_timeout = deadline;
  casty::cluster_client client(options);
  std::optional<bank::feature_commands> features;
  if (has_features) {
    features.emplace(client, client.sharded(bank::planners).get(),
                     client.distributed("features").get());
  }
  serve(client, [&](const std::string& line) { return use_features(features.value(), line); });
}

void run(const std::vector<std::string>& arguments) {
  const std::vector<std::string> extras(arguments.begin() + 2, arguments.end());
  const casty::configuration config = casty::load_config(arguments[0]);
  clock_lag_ns = has(extras, "past") ? clock_lag_of(extras).count() : 0;
  if (has(extras, "client")) {
    run_client(casty::client_options_of(config), arguments[1], has(extras, "features"));
    return;
  }
  casty::clustered_actor_system node(config);
  casty::set_tracing(node, {.share = 1});
  program commands(node, arguments[1], extras);
  serve(node, [&](const std::string& line) { return commands.run(line); });
}

}  // namespace

int main(int count, char** words) {
  if (count < 3) {
    std::cerr << "usage: mixed_node CASTY_TOML JOURNAL [EXTRA...]\n";
    return 2;
  }
  try {
    run({words + 1, words + count});
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
