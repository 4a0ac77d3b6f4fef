/// @file
/// The node whose `data_dir` and journal each release stores: a cluster of one member, with
/// remembered accounts in one shard.
#pragma once

#include <functional>
#include <string>

#include <unistd.h>

#include "bank.hpp"
#include "casty/cluster.hpp"

namespace bank {

/// A `data_dir` contains the address of its node.
inline constexpr const char* stored_address = "127.7.0.1:25520";

/// Each process listens on its own loopback address, and only advertises the stored one.
[[nodiscard]] inline casty::cluster_options stored_node_options(const std::string& data_dir) {
  const int process = getpid();
  const std::string host =
      "127.7." + std::to_string(process / 250 % 250 + 1) + "." + std::to_string(process % 250 + 1);
  return {.name = "stored",
          .host = host,
          .port = 25520,
          .advertise = stored_address,
          .address_map = {{stored_address, host + ":25520"}},
          .required_quorum = 1,
          .data_dir = data_dir,
          .profile = casty::cluster_profile::fast,  // a restart waits for the old member lease
          .workers = 1,
          .log = casty::log_level::error};
}

/// @param place               See `open_journal`. With SQLite, the shard is pinned.
/// @param has_journal_option  Sets `sharding_options::journal`, which the edition requires.
/// @param started             Called with the id of each entity that starts.
[[nodiscard]] inline casty::sharded_ref<Account> spawn_stored_accounts(
    casty::clustered_actor_system& node, const std::string& place, bool has_journal_option,
    const std::function<void(const std::string&)>& started) {
  const casty::journal journal = open_journal(place);
  casty::sharding_options options{.num_shards = 1, .remember_in = journal};
  if (has_journal_option) {
    options.journal = journal;
  }
  if (!place.starts_with("host=")) {
    options.pinned_to = {stored_address};
  }
  const auto entity = [journal, started](const std::string& id) {
    started(id);
    return account("accounts/" + id, journal);
  };
  return node.spawn(casty::behaviors::sharded(entity, options), "accounts");
}

}  // namespace bank
