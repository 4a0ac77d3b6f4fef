// A member of the clusters of mixed_cluster.py: mixed_node CASTY_TOML JOURNAL [EXTRA...]
// It uses the API of release 94109b0, and the later additions where they exist. JOURNAL is a
// connection string, or a SQLite file that is replicated. The extras `data`, `diaries` and
// `features` enable their commands. `past` sets the wall clock back. With `client`, the process is
// a client with only the commands `features` and `hosted`, and JOURNAL is its seed. The last extras
// may be `hosted RELEASE`, with the name of this build. All types then use the `storage` of the
// node. The extra `chronicles` enables its commands, and needs `hosted`.
//
// It prints one line for each line on its standard input, and leaves the cluster at its end.
//
//   deposit NOTE  deposits 1 cent in each account, exactly once; prints the balances or errors
//   notes ID      prints the notes of an account
//   remember ID   starts a remembered entity; prints its id
//   services      prints the names of all nodes and remembered entities that the receptionist lists
//   logged VERB [NOTE], checkpointed VERB [NOTE]
//                 uses the distributed data of that name, see data_commands.hpp
//   diaries VERB  uses each diary, see diary_commands.hpp
//   features COMMAND [ID [TEXT]]
//                 uses the features of dbd01e44, see feature_commands.hpp
//   hosted COMMAND [WORD...]
//                 uses the features of fe771399, see hosted_commands.hpp
//   chronicles COMMAND [WORD...]
//                 uses the features of b2a3626a, see chronicle_commands.hpp
//   client SEED   reads an account through a new `cluster_client`; prints "done" or the error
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
#if __has_include("casty/ddata.hpp")
#define CASTY_SINCE_49A5C924
#include "casty/persistence/postgres_journal.hpp"
#include "casty/runtime/trace.hpp"
#include "data_commands.hpp"
#include "diary_commands.hpp"
#endif
#if __has_include("casty/cluster/client.hpp")
#define CASTY_SINCE_DBD01E44
#include "feature_commands.hpp"
#endif
#if __has_include("casty/persistence/entity.hpp")
#define CASTY_SINCE_FE771399
#include "hosted_commands.hpp"
#endif
#if __has_include("casty/runtime/local_worker.hpp")
#define CASTY_SINCE_B2A3626A
#include "chronicle_commands.hpp"
#endif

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

#ifdef CASTY_SINCE_DBD01E44
casty::duration clock_lag_of([[maybe_unused]] const std::vector<std::string>& extras) {
#ifdef CASTY_SINCE_B2A3626A
  if (has(extras, "chronicles")) {
    return bank::chronicle_clock_lag;
  }
#endif
  return bank::clock_lag;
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
#endif

casty::journal journal_of([[maybe_unused]] casty::clustered_actor_system& node,
                          const std::string& place, [[maybe_unused]] bool is_hosting) {
#ifdef CASTY_SINCE_FE771399
  if (is_hosting) {
    return node.storage();
  }
#endif
  return bank::open_journal(place);
}

// Prints the reply to each line of the input. `reply_to` gets all commands except `hosted`.
template <class Reply>
void serve([[maybe_unused]] casty::clustered_actor_system& system, const Reply& reply_to) {
#ifdef CASTY_SINCE_FE771399
  bank::hosted_commands hosted(system);
#endif
  for (std::string line; std::getline(std::cin, line);) {
#ifdef CASTY_SINCE_FE771399
    if (line.starts_with("hosted ")) {
      std::istringstream words(line.substr(line.find(' ')));
      std::cout << hosted.run(words) << '\n' << std::flush;
      continue;
    }
#endif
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
        journal_(journal_of(node, place, has(extras, "hosted"))),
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
#ifdef CASTY_SINCE_49A5C924
    if (has(extras, "diaries")) {
      const auto diary = [journal = journal_](const std::string& id) {
        return bank::diary(id, journal);
      };
      diaries_ = node.spawn(
          behaviors::sharded(diary, options_of("diaries", {.num_shards = 6, .journal = journal_})),
          "diaries");
    }
    if (has(extras, "data")) {
      data_.emplace("logged",
                    node.distributed({.name = "logged", .journal = journal_, .num_shards = 6}));
      data_.emplace(
          "checkpointed",
          node.distributed({.name = "checkpointed", .journal = journal_, .num_shards = 1}));
    }
#endif
#ifdef CASTY_SINCE_FE771399
    if (has(extras, "hosted")) {
      bank::host_wallets(node, extras.back());
    }
#endif
#ifdef CASTY_SINCE_B2A3626A
    if (has(extras, "chronicles")) {
      chronicles_.emplace(node, extras.back());
    }
#endif
#ifdef CASTY_SINCE_DBD01E44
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
#endif
  }

  std::string run(const std::string& line) {
    std::string command;
    std::string argument;
    std::string note;
    std::istringstream(line) >> command >> argument >> note;
#ifdef CASTY_SINCE_B2A3626A
    if (command == "chronicles" && chronicles_) {
      std::istringstream words(line.substr(command.size()));
      return chronicles_->run(words);
    }
#endif
#ifdef CASTY_SINCE_DBD01E44
    if (command == "features" && features_) {
      return use_features(*features_, line);
    }
#endif
#ifdef CASTY_SINCE_49A5C924
    if (data_.contains(command)) {
      try {
        return data_.at(command).run(argument, note);
      } catch (const casty::error& failed) {
        std::cerr << line << ": " << failed.what() << '\n';
        return std::string(to_string(failed.code()));
      }
    }
    if (command == "diaries" && diaries_) {
      return bank::use_diaries(node_, *diaries_, argument);
    }
    if (command == "concurrent") {
      (void)casty::postgres_journal(place_, {.concurrent_appends = true});
      return "done";
    }
#endif
    return command == "deposit"    ? deposit(argument)
           : command == "notes"    ? notes(argument)
           : command == "remember" ? remember(argument)
                                   : services();
  }

 private:
  [[nodiscard]] casty::sharding_options options_of([[maybe_unused]] const std::string& type,
                                                   casty::sharding_options options) const {
#ifdef CASTY_SINCE_DBD01E44
    if (has_features_) {  // for exports
      options.journal = journal_;
      options.name_prefix = type + '/';
    }
#endif
#ifdef CASTY_SINCE_49A5C924
    if (!place_.starts_with("host=")) {
      options.journal = journal_;
      options.replication = {.replicas = 2, .min_acks = 1};
    }
#endif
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
#ifdef CASTY_SINCE_49A5C924
  std::map<std::string, bank::data_commands> data_;
  std::optional<casty::sharded_ref<bank::Diary>> diaries_;
#endif
#ifdef CASTY_SINCE_DBD01E44
  std::optional<bank::feature_commands> features_;
#endif
#ifdef CASTY_SINCE_B2A3626A
  std::optional<bank::chronicle_commands> chronicles_;
#endif
};

#ifdef CASTY_SINCE_DBD01E44
std::string use_client(casty::client_options options, const std::string& seed) {
  options.seed_nodes = {seed};
  options.start_timeout = deadline;
  try {
    casty::cluster_client client(options);
    const auto accounts = client.sharded<bank::Account>("accounts").get();
    (void)client.ask<bank::GetStatement>(accounts["0"].exactly_once(deadline)).get();
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return "done";
}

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
#endif

void run(const std::vector<std::string>& arguments) {
  const std::vector<std::string> extras(arguments.begin() + 2, arguments.end());
  casty::configuration config = casty::load_config(arguments[0]);
#ifdef CASTY_SINCE_DBD01E44
  config.cluster.client_secret = "only for clients";  // earlier releases refuse the key in a file
  clock_lag_ns = has(extras, "past") ? clock_lag_of(extras).count() : 0;
  if (has(extras, "client")) {
    run_client(casty::client_options_of(config), arguments[1], has(extras, "features"));
    return;
  }
#endif
  casty::clustered_actor_system node(config);
#ifdef CASTY_SINCE_49A5C924
  casty::set_tracing(node, {.share = 1});  // nodes of 94109b0 must not get the traces
#endif
  program commands(node, arguments[1], extras);
  serve(node, [&](const std::string& line) {
#ifdef CASTY_SINCE_DBD01E44
    if (line.starts_with("client ")) {
      const std::string seed = line.substr(line.find(' ') + 1);
      return use_client(casty::client_options_of(config), seed);
    }
#endif
    return commands.run(line);
  });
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
