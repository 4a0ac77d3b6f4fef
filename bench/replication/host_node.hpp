/// @file
/// The node of a benchmark program, which keeps replicated data or is a client:
///
///     PROGRAM ROLE ADDRESS JOURNAL PROFILE SHARDS MIN_ACKS WORKERS SEED...
///
/// ROLE is host or client, JOURNAL a SQLite file, "memory" or "postgres:CONNINFO", and MIN_ACKS "-"
/// if it is not set.
///
/// The program reads commands from its standard input, and prints a line of JSON for each. `ping`
/// does nothing; like all commands, it waits until the node is a member. At the end of the input,
/// the node leaves its cluster.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iostream>
#include <map>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "cluster/services/node_services.hpp"
#include "support/chosen_tls.hpp"

namespace bench {

class host_node {
 public:
  explicit host_node(const std::vector<std::string>& words)
      : words_(words), node_(cluster_options()) {
    (void)node_.subscribe_members([this](const casty::leader_changed& event) {
      const std::scoped_lock lock(leader_mutex_);
      leader_ = event.leader.address;
    });
  }

  [[nodiscard]] casty::clustered_actor_system& system() noexcept { return node_; }
  /// It outlives the actors.
  [[nodiscard]] const std::string& address() const noexcept { return words_[1]; }
  [[nodiscard]] casty::journal open_journal() const {
#ifdef CASTY_HAS_POSTGRES
    if (has_postgres()) {
      return casty::postgres_journal(words_[2].substr(words_[2].find(':') + 1),
                                     {.concurrent_appends = true});
    }
#endif
    return words_[2] == "memory" ? casty::in_memory_journal() : casty::sqlite_journal(words_[2]);
  }
  [[nodiscard]] casty::sharding_options sharding() const {
    if (has_postgres()) {
      return {.num_shards = number(words_[4]), .role = "host", .passivate_after = {}};
    }
    return {.num_shards = number(words_[4]),
            .role = "host",
            .passivate_after = {},
            .replication = {
                .replicas = 2,
                .min_acks = words_[5] == "-" ? std::nullopt : std::optional(number(words_[5]))}};
  }

  /// The leader, the owners of shards, and the fewest in-sync copies of a shard. `casty cluster
  /// shards` has the same facts, but starting it would disturb a measurement.
  [[nodiscard]] std::string status(const std::string& type) {
    const auto& services = casty::detail::cluster_services_of(node_);
    std::map<std::string, std::size_t> owned;
    std::optional<std::size_t> copies;
    if (const auto view = services.copies.view_of(type)) {
      for (const casty::cluster::shard_copies& each : view->shards) {
        copies = std::min(copies.value_or(SIZE_MAX), each.copies.in_sync.size());
        const auto owner = view->users.find(each.owner);
        ++owned[owner == view->users.end() ? "" : owner->second];
      }
    }
    std::string owners;
    for (const auto& [owner, count] : owned) {
      owners += (owners.empty() ? "\"" : ",\"") + owner + "\":" + std::to_string(count);
    }
    const std::scoped_lock lock(leader_mutex_);
    return R"({"leader":")" + leader_ + R"(","owners":{)" + owners + R"(},"copies":)" +
           std::to_string(copies.value_or(0)) + "}";
  }

 private:
  [[nodiscard]] bool has_postgres() const noexcept { return words_[2].starts_with("postgres:"); }
  [[nodiscard]] static std::uint32_t number(const std::string& text) {
    return static_cast<std::uint32_t>(std::stoul(text));
  }
  [[nodiscard]] casty::cluster_options cluster_options() const {
    if (words_.size() < 8) {
      throw std::runtime_error(
          "arguments: ROLE ADDRESS JOURNAL PROFILE SHARDS MIN_ACKS WORKERS SEED...");
    }
    const std::size_t colon = address().find(':');
    return {.name = "bench",
            .host = address().substr(0, colon),
            .port = static_cast<std::uint16_t>(number(address().substr(colon + 1))),
            .tls = chosen_tls(),
            .seed_nodes = {words_.begin() + 7, words_.end()},
            .roles = {words_[0]},
            .required_quorum = static_cast<std::uint32_t>(words_.size() - 7),
            .profile = words_[3] == "fast" ? casty::cluster_profile::fast
                                           : casty::cluster_profile::standard,
            .workers = number(words_[6]),
            .log = casty::log_level::warning};
  }

  std::vector<std::string> words_;
  std::mutex leader_mutex_;
  std::string leader_;
  casty::clustered_actor_system node_;
};

/// Returns the exit status.
///
/// @tparam Program  Constructed from a `host_node`; `execute(command)` returns the reply.
template <class Program>
[[nodiscard]] int serve_commands(const std::vector<std::string>& arguments) {
  try {
    host_node node(arguments);
    Program program(node);
    for (std::string command; std::getline(std::cin, command);) {
      std::cout << (command == "ping" ? "{}" : program.execute(command)) << '\n' << std::flush;
    }
    return 0;
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}

}  // namespace bench
