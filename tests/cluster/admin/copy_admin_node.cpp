// A member with a `fake_replicator`, for copies_cli.py: copy_admin_node ADDRESS STORE [SEED...].
//
// STORE is the id of its store. Each line on its standard input is a command:
//
//   close             closes the store
//   lag SHARD STORE   reports that this copy lags by 500
//
// A backup is a file with the address of the node.
#include <cstdint>
#include <cstdio>
#include <exception>
#include <fstream>
#include <functional>
#include <iostream>
#include <string>

#include "casty/cluster.hpp"
#include "support/fake_replicator.hpp"

int main(int argument_count, char** arguments) {
  try {
    const std::string address = arguments[1];
    const std::size_t colon = address.rfind(':');
    casty::clustered_actor_system node(
        {.name = "bank",
         .host = address.substr(0, colon),
         .port = static_cast<std::uint16_t>(std::stoul(address.substr(colon + 1))),
         .secret = "only for these tests",
         .seed_nodes = {arguments + 3, arguments + argument_count},
         .workers = 1,
         .log = casty::log_level::off,
         .zone = std::string("rack-") + arguments[2]});
    const auto write_backup = [address](const std::string& path,
                                        const std::function<void(std::string)>& done) {
      std::ofstream file(path);
      file << address << std::flush;
      done(file ? "" : "cannot write " + path);
    };
    casty::cluster::copy_directory& copies =
        support::fake_replicator::start(node, 12, write_backup)->copies();
    copies.open_store("accounts", {std::stoull(arguments[2]), true, {.replicas = 1}});
    for (std::string word; std::cin >> word;) {
      std::uint32_t shard = 0;
      std::uint64_t store = 0;
      if (word == "close") {
        copies.close_store("accounts");
      } else if (std::cin >> shard >> store) {
        copies.report("accounts", {.shards = {{.shard = shard, .lag = {{store, 500}}}}});
      }
    }
    return 0;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
