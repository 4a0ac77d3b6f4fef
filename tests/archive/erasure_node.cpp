// A node for erasure_files.py. It prints one line for each line on its standard input.
//
//   erasure_node CASTY_TOML JOURNAL NUM_SHARDS [pinned=HOST:PORT]...
//
//   fill ID TEXT   puts the text into events, snapshots, replies, a reminder and a delivery
//   notes ID       prints the notes of a customer
//   erase ID       erases a customer
//   crowd N        gives N new customers a reminder
//   load           from now on, four customers write all the time
#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "support/erased_customer.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::erased;

casty::sharding_options options_of(const std::vector<std::string>& words) {
  casty::sharding_options options{.num_shards =
                                      static_cast<std::uint32_t>(std::stoul(words.at(2)))};
  for (std::size_t at = 3; at < words.size(); ++at) {
    options.pinned_to.push_back(words[at].substr(words[at].find('=') + 1));
  }
  const bool is_shared = words[1].starts_with("host=");
  options.journal = is_shared ? casty::postgres_journal(words[1]) : casty::sqlite_journal(words[1]);
  options.name_prefix = "shop/";
  if (!is_shared && options.pinned_to.empty()) {
    options.replication.replicas = 2;
  }
  return options;
}

std::string run(casty::clustered_actor_system& node, const casty::sharded_ref<Customer>& all,
                const std::string& line) {
  std::string command;
  std::string id;
  std::string text;
  std::istringstream(line) >> command >> id >> text;
  const auto entity = all[id].exactly_once(100s);
  if (command == "fill") {
    for (int each = 0; each < 5; ++each) {
      (void)node.ask<Note>(entity, text).get();
    }
    (void)node.ask<Spread>(entity, text, "receiver").get();
  } else if (command == "erase") {
    return all[id].erase(100s).get() ? "erased" : "unknown";
  } else if (command == "crowd") {
    for (int each = std::stoi(id); each > 0; --each) {
      const std::string member = std::to_string(each);
      (void)node.ask<Spread>(all[member].exactly_once(100s), "", member).get();
    }
  } else if (command == "load") {
    for (const std::string each : {"a", "b", "c", "d"}) {
      node.tick(each, all[each], Count{}, 200ms);
    }
  } else {
    for (const std::string& each : node.ask<GetNotes>(entity).get()) {
      text += each + ' ';
    }
  }
  return text;
}

}  // namespace

int main(int count, char** words) {
  try {
    const casty::sharding_options options = options_of({words + 1, words + count});
    casty::clustered_actor_system node(casty::load_config(words[1]));
    const auto factory = [&](const std::string& id) {
      return customer("shop/" + id, options.journal.value());
    };
    const auto all = node.spawn(casty::behaviors::sharded(factory, options), customers);
    node.started();
    for (std::string line; std::getline(std::cin, line);) {
      std::cout << run(node, all, line) << '\n' << std::flush;
    }
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
