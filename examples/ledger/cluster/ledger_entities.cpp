#include "ledger/cluster/ledger_entities.hpp"

#include <string>
#include <utility>

#include "ledger/journal/events.hpp"

namespace ledger {

casty::replication_options replication_for(const casty::cluster_options& node) {
  // A write that fails repeats its whole batch, so a busy machine gets more time than the default.
  casty::replication_options options{.replicas = 2, .ack_timeout = casty::duration::seconds(30)};
  if (node.seed_nodes.size() > 1 || node.required_quorum > 1) {
    options.min_acks = 1;
  }
  return options;
}

ledger_entities spawn_entities(casty::clustered_actor_system& node, const entity_parts& parts) {
  const auto make_account = [parts](const std::string& name,
                                    const casty::sharded_ref<ShardedAccount>& accounts) {
    parts.on_start();
    return sharded_account({.name = name, .journal = parts.journal, .decided = parts.decided},
                           accounts[name]);
  };
  const auto make_log = [journal = parts.journal] { return input_log(journal); };

  casty::sharding_options options;
  auto log = casty::behaviors::singleton(make_log);
  if (parts.replication) {
    options = {.journal = parts.journal, .replication = *parts.replication};
    log = casty::behaviors::singleton(make_log, parts.journal, *parts.replication);
  } else if (parts.is_in_database) {  // an export needs the journal, and an import the prefixes
    options = {.journal = parts.journal, .name_prefix = std::string(account_prefix)};
    log.journal = parts.journal;
    log.name_prefix = input_entity;
  }
  ledger_entities spawned{
      .accounts = node.spawn(casty::behaviors::sharded(make_account, options), "accounts"),
      .log = node.spawn(std::move(log), "input")};
  if (parts.replication) {
    for (std::uint32_t shard = 0; shard < spawned.accounts.num_shards(); ++shard) {
      spawned.shards.push_back(spawned.accounts.events_of(shard));
    }
  }
  return spawned;
}

}  // namespace ledger
