/// @file
/// A simulated bank on any storage, whose tellers record the order of their writes.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "casty/persistence.hpp"
#include "cluster/services/node_services.hpp"
#include "support/data_cluster.hpp"
#include "support/entity_forms.hpp"
#include "support/folder.hpp"

namespace support::archived {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;

using entries = std::vector<std::uint32_t>;
using books = std::map<std::string, entries>;  // by account

struct Book {
  std::uint32_t entry;
  casty::reply_to<std::uint32_t> reply_to;
};
struct GetEntries {
  casty::reply_to<entries> reply_to;
};
struct Account : casty::protocol<Book, GetEntries> {};
struct Booked {
  std::uint32_t entry;
};
struct Transfer {};

inline constexpr unsigned account_count = 24;

// Odd accounts keep their history.
inline casty::behavior<Account> account(const std::string& name, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = entries(),
      .on_event = casty::on_event<Booked>([](entries booked, Booked event) {
        booked.push_back(event.entry);
        return booked;
      }),
      .on_command = casty::on_command<Account>(
          [](const Book& m) {
            m.reply_to.tell(m.entry);
            return behaviors::persisted(Booked{m.entry});
          },
          [](const entries& booked, const GetEntries& m) {
            m.reply_to.tell(booked);
            return behaviors::same;
          }),
      .snapshots = {.events = 3, .keep = 1, .deletes_events = name.back() % 2 == 0}});
}

enum class storage : std::uint8_t { pinned, replicated, shared, memory, pinned_in_database };

struct bank_plan {
  std::uint64_t seed = 1;
  storage kind = storage::replicated;
  std::uint32_t num_shards = 8;
  bool awaits_import = false;
  bool has_data = true;
  std::string system = "casty";
  std::string type = "accounts";
  std::optional<std::string> name_prefix = "bank/";
  std::function<void(simulation::node&, const casty::journal&)> add_actors = {};
  std::function<void(simulation::node&)> prepare = {};
  bool is_hosted = false;  // such accounts cannot be pinned, and are not remembered
};

/// The times count the beginnings and ends of all writes.
struct booking {
  std::string account;
  std::uint64_t began = 0;
  std::uint64_t confirmed = UINT64_MAX;
};

struct bank_state {
  std::map<unsigned, casty::sharded_ref<Account>> accounts;
  std::map<unsigned, casty::distributed_data> data;
  std::set<std::string> started;
  std::vector<booking> bookings;  // by entry
  std::uint64_t time = 0;
  bool has_load = false;
};

// The credit follows the confirmed debit.
inline casty::task<casty::behavior<Transfer>> transfer(casty::actor_context<Transfer> ctx,
                                                       simulation::node* node, bank_state* state) {
  for (int half = 0; half < 2 && state->has_load; ++half) {
    const auto entry = static_cast<std::uint32_t>(state->bookings.size());
    const std::string id = std::to_string(node->random() % account_count);
    state->bookings.push_back({id, ++state->time});
    auto asking =
        ctx.ask<Book>(state->accounts.at(node->number())[id].exactly_once(), entry).outcome();
    const casty::result<std::uint32_t> reply = co_await asking;
    if (!reply) {
      break;
    }
    state->bookings[entry].confirmed = ++state->time;
  }
  ctx.timers().once("next", Transfer{},
                    state->has_load && state->bookings.size() < 1500 ? 1ms : 200ms);
  co_return behaviors::same;
}

inline casty::sharding_options options_for(const bank_plan& plan, const casty::journal& journal) {
  casty::sharding_options options{
      .num_shards = plan.num_shards, .journal = journal, .name_prefix = plan.name_prefix};
  if (plan.kind == storage::pinned || plan.kind == storage::pinned_in_database) {
    options.pinned_to = {simulation::address_of(0), simulation::address_of(2)};
  } else if (plan.kind != storage::shared) {
    options.replication.replicas = 2;
  }
  return options;
}

// With an even seed, snapshots are only a cache, as by default.
inline casty::sharded_ref<Account> host_accounts(const bank_plan& plan, simulation::node& node,
                                                 const casty::journal& journal) {
  casty::entity_options options =
      hosted_like(options_for(plan, journal), keeps_admission(plan.seed));
  if (plan.seed % 2 != 0) {
    options.snapshots = {.events = 3, .keep = 1, .deletes_events = true};
  }
  const auto hosted = behaviors::entity(
      entries(),
      casty::on_event<Booked>([](entries& booked, Booked event) { booked.push_back(event.entry); }),
      casty::on_command<Account>(
          [](casty::entity_context<Account, Booked>& ctx, const Book& m) {
            ctx.persist(Booked{m.entry});
            return m.entry;
          },
          [](const entries& booked, const GetEntries& /*m*/) { return booked; }));
  return node.system().host(casty::entity_type<Account>("accounts"), hosted, options);
}

inline void start_bank(const bank_plan& plan, simulation::node& node, bank_state& state) {
  if (plan.prepare) {
    plan.prepare(node);
  }
  const bool is_shared = plan.kind == storage::shared || plan.kind == storage::pinned_in_database;
  const casty::journal journal = is_shared                      ? node.shared_journal("bank")
                                 : plan.kind == storage::memory ? casty::in_memory_journal()
                                                                : node.journal("bank");
  casty::sharding_options options = options_for(plan, journal);
  options.remember_in = journal;
  const auto factory = [journal, &state](const std::string& id) {
    state.started.insert(id);
    return account("bank/" + id, journal);
  };
  state.accounts.insert_or_assign(
      node.number(), plan.is_hosted
                         ? host_accounts(plan, node, journal)
                         : node.system().spawn(behaviors::sharded(factory, options), plan.type));
  if (plan.has_data) {
    state.data.insert_or_assign(
        node.number(),
        node.system().distributed({.journal = journal, .num_shards = plan.num_shards / 2}));
  }
  if (plan.add_actors) {
    plan.add_actors(node, journal);
  }
  node.system()
      .spawn(
          behaviors::receive<Transfer>([&](casty::actor_context<Transfer>& ctx, Transfer /*next*/) {
            return transfer(ctx, &node, &state);
          }))
      .tell(Transfer{});
  node.system().started();
}

struct bank {
  [[nodiscard]] casty::clustered_actor_system& node(unsigned number = 1) const {
    return c[number].system();
  }
  [[nodiscard]] casty::future<entries> entries_of(const std::string& id) const {
    return node().ask<GetEntries>(state.accounts.at(1)[id]);
  }
  /// Omits the empty accounts.
  [[nodiscard]] books read() const {
    books found;
    for (unsigned id = 0; id < account_count; ++id) {
      const auto entity = state.accounts.at(1)[std::to_string(id)].exactly_once(60s);
      if (entries booked = node().ask<GetEntries>(entity).get(); !booked.empty()) {
        found[std::to_string(id)] = std::move(booked);
      }
    }
    return found;
  }
  void work_for(casty::duration span) const {
    state.has_load = true;
    c.run_for(span);
    state.has_load = false;
    c.run_for(1s);
  }
  void settle() const {
    c.heal();
    c.eventually("one cluster", [&] { return is_whole(c); }, 120s);
    c.run_for(3s);
  }
  void restart() const {
    for (unsigned each = 0; each < c.size(); ++each) {
      c[each].kill();
    }
    settle();
  }

  simulation::cluster& c;
  bank_state& state;
};

inline simulation::report with_bank(const bank_plan& plan,
                                    const std::function<void(const bank&)>& scenario) {
  simulation::options options = data_nodes();
  options.seed = plan.seed;
  options.node.name = plan.system;
  options.node.awaits_import = plan.awaits_import;
  options.node.data_dir = plan.seed % 2 == 0 ? "data" : "";
  return simulation::run<bank_state>(options, std::bind_front(start_bank, plan),
                                     [&](simulation::cluster& c, bank_state& state) {
                                       expect_both_forms(c, plan.is_hosted);
                                       const bank running{c, state};
                                       running.settle();
                                       scenario(running);
                                     });
}

}  // namespace support::archived
