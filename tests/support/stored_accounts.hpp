/// @file
/// Event-sourced accounts in a simulation, on each kind of storage.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "casty/simulation.hpp"
#include "sharding/storage/storage_layout.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace support {

struct account_storage {
  casty::sharding::storage_kind kind;
  bool is_in_database;
  std::uint32_t num_shards = 6;

  [[nodiscard]] casty::journal journal_of(const simulation::node& node) const {
    return is_in_database ? node.shared_journal("bank") : node.journal("bank");
  }
  [[nodiscard]] casty::sharding_options options_with(const casty::journal& journal) const {
    casty::sharding_options options{
        .num_shards = num_shards, .journal = journal, .name_prefix = "accounts/"};
    if (kind == casty::sharding::storage_kind::replicated) {
      options.replication.replicas = 2;
    } else if (kind == casty::sharding::storage_kind::pinned) {
      options.pinned_to = {simulation::address_of(0), simulation::address_of(1)};
    }
    return options;
  }
};

inline constexpr account_storage in_streams{casty::sharding::storage_kind::replicated, false};
inline constexpr account_storage in_database{casty::sharding::storage_kind::shared, true};
inline constexpr account_storage in_pinned_files{casty::sharding::storage_kind::pinned, false};
inline constexpr std::array account_storages{
    in_streams, in_database, in_pinned_files,
    account_storage{casty::sharding::storage_kind::pinned, true}};

inline casty::sharded_ref<Account> spawn_stored_accounts(simulation::node& node,
                                                         const casty::journal& journal,
                                                         const casty::sharding_options& options,
                                                         const std::string& type = "accounts") {
  const auto entity = [journal](const std::string& id) { return account(id, journal); };
  return node.system().spawn(casty::behaviors::sharded(entity, options), type);
}

/// Runs until the running nodes are one cluster, and have had time to move their shards.
inline void settle_shards(simulation::cluster& c) {
  c.eventually("one cluster", [&] { return is_whole(c); }, casty::duration::seconds(90));
  c.run_for(casty::duration::seconds(3));
}

}  // namespace support
