// A member of the cluster of mixed_versions.py: mixed_node ADDRESS DATA_DIR CONNINFO SEED...
// It uses only the API of release 94109b0, and traces where there are any.
//
// It prints one line for each line on its standard input, and leaves the cluster at its end.
//
//   deposit NOTE  deposits 1 cent in each account, exactly once; prints the balances or errors
//   notes ID      prints the notes of an account
//   remember ID   starts a remembered entity; prints its id
//   services      prints the names of all nodes and remembered entities that the receptionist lists
#include <cstdint>
#include <exception>
#include <iostream>
#include <string>
#include <vector>

#include "bank.hpp"
#include "casty/cluster.hpp"
#if __has_include("casty/runtime/trace.hpp")
#include "casty/runtime/trace.hpp"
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
  program(casty::clustered_actor_system& node, const casty::journal& journal)
      : node_(node),
        accounts_(node.spawn(behaviors::sharded(
                                 [journal](const std::string& id) {
                                   return bank::account("accounts/" + id, journal);
                                 },
                                 {.num_shards = 6}),
                             "accounts")),
        remembered_(node.spawn(behaviors::sharded([](const std::string& id) { return service(id); },
                                                  {.num_shards = 6, .remember_in = journal}),
                               "remembered")) {
    node.spawn(service(node.address()), "service");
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

 private:
  casty::clustered_actor_system& node_;
  casty::sharded_ref<bank::Account> accounts_;
  casty::sharded_ref<Service> remembered_;
};

void run(const std::vector<std::string>& arguments) {
  const std::string& address = arguments[0];
  const std::size_t colon = address.rfind(':');
  casty::clustered_actor_system node(
      {.name = "mixed",
       .host = address.substr(0, colon),
       .port = static_cast<std::uint16_t>(std::stoul(address.substr(colon + 1))),
       .secret = "only for these tests",
       .seed_nodes = {arguments.begin() + 3, arguments.end()},
       .data_dir = arguments[1],
       .workers = 1,
       .log = casty::log_level::info});
#if __has_include("casty/runtime/trace.hpp")
  casty::set_tracing(node, {.share = 1});  // earlier releases must not get the traces
#endif
  program commands(node, bank::open_journal(arguments[2]));
  for (std::string line; std::getline(std::cin, line);) {
    const std::string argument = line.substr(line.find(' ') + 1);
    std::cout << (line.starts_with("deposit ")    ? commands.deposit(argument)
                  : line.starts_with("notes ")    ? commands.notes(argument)
                  : line.starts_with("remember ") ? commands.remember(argument)
                                                  : commands.services())
              << '\n'
              << std::flush;
  }
}

}  // namespace

int main(int count, char** words) {
  if (count < 5) {
    std::cerr << "usage: mixed_node ADDRESS DATA_DIR CONNINFO SEED...\n";
    return 2;
  }
  try {
    run({words + 1, words + count});
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
