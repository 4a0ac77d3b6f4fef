// A member of the clusters of mixed_cluster.py: mixed_node CASTY_TOML JOURNAL [data | diaries]
// It uses the API of release 94109b0, and the additions of 49a5c924 where they exist. JOURNAL is a
// connection string, or a SQLite file that is replicated. `data` opens the distributed data.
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
//   client SEED   reads an account through a new `cluster_client`; prints "done" or the error
//   concurrent    turns on `concurrent_appends` in PostgreSQL
#include <cstdint>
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
#define CASTY_HAS_CLIENTS
#endif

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
          [[maybe_unused]] const std::string& extra)
      : node_(node),
        place_(place),
        journal_(bank::open_journal(place)),
        accounts_(node.spawn(behaviors::sharded(
                                 [journal = journal_](const std::string& id) {
                                   return bank::account("accounts/" + id, journal);
                                 },
                                 with_replicas({.num_shards = 6})),
                             "accounts")),
        remembered_(node.spawn(
            behaviors::sharded([](const std::string& id) { return service(id); },
                               with_replicas({.num_shards = 6, .remember_in = journal_})),
            "remembered")) {
    node.spawn(service(node.address()), "service");
#ifdef CASTY_SINCE_49A5C924
    if (extra == "diaries") {
      const auto diary = [journal = journal_](const std::string& id) {
        return bank::diary(id, journal);
      };
      diaries_ = node.spawn(
          behaviors::sharded(diary, with_replicas({.num_shards = 6, .journal = journal_})),
          "diaries");
    }
    if (extra == "data") {
      data_.emplace("logged",
                    node.distributed({.name = "logged", .journal = journal_, .num_shards = 6}));
      data_.emplace(
          "checkpointed",
          node.distributed({.name = "checkpointed", .journal = journal_, .num_shards = 1}));
    }
#endif
  }

  std::string run(const std::string& line) {
    std::string command;
    std::string argument;
    std::string note;
    std::istringstream(line) >> command >> argument >> note;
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
  [[nodiscard]] casty::sharding_options with_replicas(casty::sharding_options options) const {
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
  casty::journal journal_;
  casty::sharded_ref<bank::Account> accounts_;
  casty::sharded_ref<Service> remembered_;
#ifdef CASTY_SINCE_49A5C924
  std::map<std::string, bank::data_commands> data_;
  std::optional<casty::sharded_ref<bank::Diary>> diaries_;
#endif
};

#ifdef CASTY_HAS_CLIENTS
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
#endif

void run(const std::vector<std::string>& arguments) {
  casty::configuration config = casty::load_config(arguments[0]);
#ifdef CASTY_HAS_CLIENTS
  config.cluster.client_secret = "only for clients";  // earlier releases refuse the key in a file
#endif
  casty::clustered_actor_system node(config);
#ifdef CASTY_SINCE_49A5C924
  casty::set_tracing(node, {.share = 1});  // nodes of 94109b0 must not get the traces
#endif
  program commands(node, arguments[1], arguments.size() > 2 ? arguments[2] : "");
  for (std::string line; std::getline(std::cin, line);) {
#ifdef CASTY_HAS_CLIENTS
    if (line.starts_with("client ")) {
      const std::string seed = line.substr(line.find(' ') + 1);
      std::cout << use_client(casty::client_options_of(config), seed) << '\n' << std::flush;
      continue;
    }
#endif
    std::cout << commands.run(line) << '\n' << std::flush;
  }
}

}  // namespace

int main(int count, char** words) {
  if (count < 3) {
    std::cerr << "usage: mixed_node CASTY_TOML JOURNAL [data | diaries]\n";
    return 2;
  }
  try {
    run({words + 1, words + count});
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
