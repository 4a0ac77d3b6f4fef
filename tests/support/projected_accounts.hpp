/// @file
/// Accounts with two projections, whose read models outlast the simulated nodes. A broken promise
/// throws `testkit::unexpected`.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "casty/sharding/projection.hpp"
#include "support/claim_scenarios.hpp"
#include "support/stored_accounts.hpp"

namespace support {

using cents_by_entity = std::map<std::string, std::int64_t>;

/// casty stores the offsets of "history", so its table ignores repeated events. "sums" stores its
/// offset together with its results.
struct read_models {
  struct sums_of_part {
    std::uint64_t offset = 0;
    cents_by_entity cents;
  };

  std::map<std::uint32_t, std::map<std::string, std::map<std::uint64_t, std::int64_t>>> history;
  std::map<std::uint32_t, sums_of_part> sums;
  // About "history".
  unsigned handled = 0;
  unsigned resets = 0;
  unsigned last_node = 0;
  bool is_ordered = true;
  bool has_on_reset = true;
  bool is_broken = false;  // the handlers of both throw at a deposit of 7 cents

  void check_deposit(const Deposited& event) const {
    if (is_broken && event.cents == 7) {
      throw std::runtime_error("the table is locked");
    }
  }

  void project_history(const casty::sharded_ref<Account>& accounts, unsigned node) {
    accounts.project("history", [this, node](std::uint32_t part) {
      const auto add = [this, node, part](const casty::event_position& place, const Deposited& e) {
        check_deposit(e);
        auto& rows = history[part][place.entity];
        const bool is_new = rows.emplace(place.sequence, e.cents).second;
        is_ordered = is_ordered && (!is_new || rows.rbegin()->first == place.sequence);
        ++handled;
        last_node = node;
      };
      const auto reset = [this, part] {
        history.erase(part);
        ++resets;
      };
      return casty::shard_projection{.on_event = casty::on_positioned_event<Deposited>(add),
                                     .on_reset = has_on_reset ? reset : std::function<void()>()};
    });
  }

  void project_sums(const casty::sharded_ref<Account>& accounts, bool can_reset) {
    const auto factory = [this, can_reset](std::uint32_t part) {
      const auto unsaved = std::make_shared<cents_by_entity>();
      const auto add = [this, unsaved](const casty::event_position& place, const Deposited& e) {
        (*unsaved)[place.entity] += e.cents;
        check_deposit(e);
      };
      const auto commit = [this, unsaved, part](std::uint64_t position) {
        for (const auto& [entity, cents] : std::exchange(*unsaved, {})) {
          sums[part].cents[entity] += cents;
        }
        sums[part].offset = position;
      };
      casty::shard_projection made{.offset = [this, part] { return sums[part].offset; },
                                   .on_event = casty::on_positioned_event<Deposited>(add),
                                   .on_page = commit};
      if (can_reset) {
        made.on_reset = [this, part] { sums.erase(part); };
      }
      return made;
    };
    accounts.project("sums", factory, casty::dispatcher::blocking);
  }

  [[nodiscard]] bool are_equal_to(const cents_by_entity& balances) const {
    cents_by_entity folded;
    for (const auto& part : history) {
      for (const auto& [entity, rows] : part.second) {
        for (const auto& row : rows) {
          folded[entity] += row.second;
        }
      }
    }
    cents_by_entity summed;
    for (const auto& part : sums) {
      for (const auto& [entity, cents] : part.second.cents) {
        summed[entity] += cents;
      }
    }
    return is_ordered && folded == balances && summed == balances;
  }
};

struct projected_bank {
  static constexpr unsigned account_count = 24;

  std::map<unsigned, casty::sharded_ref<Account>> accounts;
  read_models models;

  void spawn(simulation::node& node, const account_storage& storage) {
    const casty::journal journal = storage.journal_of(node);
    accounts.insert_or_assign(node.number(),
                              spawn_stored_accounts(node, journal, storage.options_with(journal)));
  }
  void project(unsigned node, bool can_reset = true) {
    models.project_history(accounts.at(node), node);
    models.project_sums(accounts.at(node), can_reset);
  }
  [[nodiscard]] static auto program(const account_storage& storage) {
    return [storage](simulation::node& node, projected_bank& bank) {
      bank.spawn(node, storage);
      bank.project(node.number());
    };
  }

  void deposit_to_all(simulation::cluster& c, unsigned from = 0) const {
    for (unsigned each = 0; each < account_count; ++each) {
      const auto entity = accounts.at(from)[std::to_string(each)];
      (void)c[from].system().ask<Deposit>(entity.exactly_once(), each + 1).get();
    }
  }
  void expect_fold(simulation::cluster& c, unsigned from = 0) const {
    cents_by_entity balances;
    for (unsigned each = 0; each < account_count; ++each) {
      const auto entity = accounts.at(from)[std::to_string(each)];
      if (const auto cents = c[from].system().ask<GetBalance>(entity.exactly_once()).get()) {
        balances["accounts/" + entity.id()] = cents;
      }
    }
    c.eventually(
        "the projections equal the fold", [&] { return models.are_equal_to(balances); },
        casty::duration::seconds(15));
  }
};

/// An owner with an unsaved offset is paused. It resumes without notice of its successor.
inline void run_paused_projection(std::uint64_t seed) {
  const auto scenario = [](simulation::cluster& c, projected_bank& bank) {
    settle_shards(c);
    for (int round = 0; round < 2; ++round) {
      bank.deposit_to_all(c);
      bank.expect_fold(c);
    }
    const unsigned former = bank.models.last_node;
    const unsigned other = (former + 1) % 3;
    const casty::sharding::storage_layout layout{std::string(c[other].system().name()), "accounts"};
    const auto stored_offset = [&] {
      const auto load = [&](casty::event_journal& journal, const auto& done) {
        journal.load_snapshot(layout.offset_entity("history", 0), done);
      };
      const auto newest = call_journal<casty::snapshot_result>(c, other, load).newest;
      return newest ? newest->sequence : 0;
    };
    c[former].pause();
    c.partition({former});
    c.run_for(casty::duration::seconds(15));
    bank.deposit_to_all(c, other);
    c.run_for(casty::duration::seconds(4));
    const std::uint64_t offset = stored_offset();
    const unsigned handled = bank.models.handled;

    c[former].resume();
    c.run_for(casty::duration::seconds(3));

    c.check("a paused owner lowers no offset", offset != 0 && stored_offset() >= offset);
    c.check("a former owner handles no event", bank.models.handled == handled);
    bank.expect_fold(c, other);
  };
  (void)simulation::run<projected_bank>(three_founders(seed), projected_bank::program(in_database),
                                        scenario);
}

}  // namespace support
