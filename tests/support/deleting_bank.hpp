/// @file
/// Accounts that delete their events, with a projection whose table outlasts the simulated nodes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <stdexcept>
#include <string>

#include "casty/sharding/projection.hpp"
#include "support/admin_request.hpp"
#include "support/recorded_log.hpp"
#include "support/stored_accounts.hpp"

namespace support {

struct StatementEvents : casty::protocol<Deposited, casty::entity_erased, casty::events_missed> {};

/// Of the account "a".
struct statement_table {
  std::set<std::uint64_t> rows;  // sequence numbers
  std::uint64_t missed_to = 0;
  unsigned reports = 0;
  unsigned erasures = 0;
  std::uint64_t rows_at_erasure = 0;
  bool is_down = false;

  [[nodiscard]] auto handlers() {
    const auto reach = [this] {
      if (is_down) {
        throw std::runtime_error("the table is down");
      }
    };
    return casty::on_positioned_event<StatementEvents>(
        [this, reach](const casty::event_position& place, Deposited /*event*/) {
          reach();
          rows.insert(place.sequence);
        },
        [this, reach](casty::entity_erased /*event*/) {
          reach();
          rows_at_erasure = rows.size();
          rows.clear();
          ++erasures;
        },
        [this, reach](const casty::event_position& place, casty::events_missed /*report*/) {
          reach();
          missed_to = place.entity == "accounts/a" ? place.sequence : 0;
          ++reports;
        });
  }
};

/// An account takes a snapshot after each tenth event, and keeps the events behind the older of
/// two.
class deleting_bank {
 public:
  using projecting = std::function<void(const casty::sharded_ref<Account>&)>;

  /// The scenario begins when the shards have their owners. Call it again for another cluster.
  void run(const account_storage& storage, const std::function<void()>& scenario,
           bool awaits_import = false) {
    simulation::options options = log.with(three_founders(awaits_import ? 2 : 1));
    options.length = {};
    options.node.data_dir = "data";
    options.node.awaits_import = awaits_import;
    storage_ = storage;
    (void)simulation::run(options, std::bind_front(&deleting_bank::start, this),
                          [&](simulation::cluster& cluster) {
                            c = &cluster;
                            settle_shards(cluster);
                            scenario();
                            stop_all();
                          });
  }

  [[nodiscard]] casty::clustered_actor_system& node() const { return (*c)[0].system(); }
  [[nodiscard]] casty::entity_ref<Account> account_a() const { return accounts.at(0)["a"]; }
  void deposit(int times) const {
    for (int each = 0; each < times; ++each) {
      (void)node().ask<Deposit>(account_a(), 1).within(casty::duration::seconds(60)).get();
    }
  }
  void wait(std::int64_t seconds) const { c->run_for(casty::duration::seconds(seconds)); }
  /// The wall clocks are ahead by `downtime` afterwards.
  void restart_all(casty::duration downtime = {}) {
    stop_all();
    for (unsigned each = 0; each < c->size(); ++each) {
      (*c)[each].set_wall_clock_error(downtime);
      (*c)[each].start();
    }
    settle_shards(*c);
  }
  [[nodiscard]] bool status_has(const std::string& text, unsigned from = 0) const {
    return admin_request(*c, from, "status").find(text) != std::string::npos;
  }

  /// The sequence number of the oldest deposit of "a" that is still stored; 0: none.
  [[nodiscard]] std::uint64_t first_stored() const {
    std::set<std::uint64_t> found;
    if (storage_.kind == casty::sharding::storage_kind::replicated) {
      for (std::uint32_t shard = 0; shard < storage_.num_shards; ++shard) {
        found.merge(deposits_in(0, accounts.at(0).events_of(shard)));
      }
    } else {
      for (const auto& [number, journal] : journals_) {
        found.merge(deposits_in(number, journal));
      }
    }
    return found.empty() ? 0 : *found.begin();
  }

  simulation::cluster* c = nullptr;
  std::map<unsigned, casty::sharded_ref<Account>> accounts;
  recorded_log log;
  statement_table table;
  /// Each node calls it at its start, unless it is empty.
  projecting project = [this](const casty::sharded_ref<Account>& type) {
    type.project("rows", [this](std::uint32_t /*part*/) {
      return casty::shard_projection{.on_event = table.handlers(), .on_reset = [] {}};
    });
  };

 private:
  struct Read {
    std::uint64_t previous;
    casty::reply_to<casty::event_stream_page> reply_to;
  };

  void start(simulation::node& started) {
    const casty::journal journal = storage_.journal_of(started);
    const auto entity = [journal](const std::string& id) {
      return account(id, journal, {.events = 10, .deletes_events = true});
    };
    const auto type = started.system().spawn(
        casty::behaviors::sharded(entity, storage_.options_with(journal)), "accounts");
    if (project) {
      project(type);
    }
    accounts.insert_or_assign(started.number(), type);
    journals_.insert_or_assign(started.number(), journal);
    started.system().started();
  }

  void stop_all() {
    for (const unsigned each : nodes_up(*c)) {
      (*c)[each].kill();
    }
    journals_.clear();
  }

  [[nodiscard]] std::set<std::uint64_t> deposits_in(unsigned number,
                                                    const casty::journal& journal) const {
    casty::actor_system& system = (*c)[number].system();
    const auto reader = system.spawn(casty::behaviors::receive<Read>([journal](const Read& m) {
      journal->read(m.previous, 1000, m.reply_to);
      return casty::behaviors::stopped;
    }));
    std::set<std::uint64_t> found;
    for (const casty::positioned_event& each : system.ask<Read>(reader, 0U).get().events) {
      if (each.entity == "accounts/a" && casty::detail::is_stored_as<Deposited>(each.event)) {
        found.insert(each.sequence);
      }
    }
    return found;
  }

  account_storage storage_ = in_streams;
  std::map<unsigned, casty::journal> journals_;
};

}  // namespace support
