/// @file
/// A program for simulated nodes whose accounts use reminders and outboxes. Each account also notes
/// them in its own events, so a test can compare the two.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence.hpp"
#include "casty/sharding/sharded.hpp"
#include "casty/simulation.hpp"

namespace support::messages {

namespace simulation = casty::simulation;
using casty::duration;

enum class action : std::uint8_t {
  once,   // sets the reminder `name`, with a delay of `amount` ms
  every,  // it ends itself after three occurrences
  cancel,
  fire,      // the message of a reminder
  transfer,  // sends `amount` to the account `name`
  deposit,   // the message of a transfer
  notify,    // sends a `notice` to the account `name`
  notice,    // has no event
  unload,
  script,  // calls `history::script`
  broken,  // only an event: `name` is the promise
};

/// A part of a command, and also the only event.
struct Step {
  action kind = action::script;
  std::string name = {};
  std::int64_t amount = 0;
  std::int64_t number = 0;  // of a reminder or a notice in the run; of a deposit in its pair
  std::int64_t due = 0;
};
/// Its handler is a coroutine.
struct SlowStep {
  Step step;
};
struct Work {
  std::vector<Step> steps;
  casty::reply_to<std::uint64_t> reply_to;  // `account_state::events`
};
/// Its handler has no `command_context`.
struct Gift {
  std::int64_t cents;
  casty::reply_to<bool> reply_to;
  std::int64_t bonus = 7;
};
struct Account : casty::protocol<Step, SlowStep, Work, Gift> {};
using context = casty::command_context<Account>;

struct planned_reminder {
  Step set = {};
  std::int64_t occurrences = 0;
};
struct pair_total {
  std::int64_t count = 0;
  std::int64_t cents = 0;

  friend bool operator==(const pair_total&, const pair_total&) = default;
};
struct account_state {
  std::map<std::string, planned_reminder> reminders = {};
  std::map<std::string, pair_total> sent = {};
  std::map<std::string, pair_total> received = {};
  std::int64_t balance = 0;
  std::int64_t fired = 0;
  std::uint64_t events = 0;
  std::string broken = {};
};
[[nodiscard]] account_state applied(account_state state, const Step& event);

// An account has the name "TYPE/ID".
inline constexpr casty::entity_type<Account> accounts("accounts");
inline constexpr casty::entity_type<Account> vaults("vaults");  // a test spawns them
inline constexpr casty::entity_type<Account> treasury("treasury");
inline const std::string singleton_name = "treasury/treasury";
inline const std::string file_name = "bank.db";

inline std::string account(std::uint64_t number) { return "accounts/" + std::to_string(number); }
inline std::string type_in(const std::string& name) { return name.substr(0, name.find('/')); }
inline std::string id_in(const std::string& name) { return name.substr(name.find('/') + 1); }

/// A minimal journal is shared, and has only the pure functions: it does not fence.
enum class storage : std::uint8_t { shared, minimal, pinned, replicated };

/// The same on all nodes. Each start of a process reads them again.
struct settings {
  storage kind = storage::shared;
  bool is_durable = true;  // for replicas
  casty::replication_options replication = {.replicas = 2, .min_acks = 1};
  std::uint32_t num_shards = 3;
  duration passivate_after = duration::seconds(120);
  casty::snapshot_policy snapshots = {};
  std::uint32_t commands_per_write = 1;
  std::uint32_t mailbox_capacity = 0;
  bool is_rough = false;  // handlers may stop their actor, and poison throws in the event handler
  bool remembers = false;
  bool has_singleton = false;
  bool has_coroutines = false;
  bool has_other_journal = false;  // than `sharding_options::journal`
  bool clocks_jump = false;        // so the times of intervals are not checked
  bool is_hosted = false;          // not with pinned shards, coroutines, scripts or `remembers`
  bool has_admission = false;      // of hosted accounts
};

/// The controls and observations of one run.
struct history {
  settings program;
  std::function<void(context&)> script;
  std::set<std::string> poison;  // keys of reminders, and senders: their handlers throw
  /// For shared journals. Above 0, the write fails as unavailable, and arrives after that time.
  std::function<duration(std::string_view entity)> delay_of_write;

  std::map<unsigned, casty::sharded_ref<Account>> refs;  // by node
  std::map<unsigned, casty::actor_ref<Account>> singletons;
  std::map<unsigned, casty::journal> journals;
  std::map<std::string, std::shared_ptr<unsigned>> homes;  // the node; each behavior has a copy
  std::map<std::string, std::uint64_t> acknowledged;       // events
  std::set<std::int64_t> notices;
  bool has_doubled_notice = false;
  std::vector<casty::stored_message_failed> failures;
  std::int64_t last_number = 0;
  std::uint64_t recoveries = 0;

  [[nodiscard]] bool is_running(const std::string& name) const {
    return homes.at(name).use_count() > 1;
  }
};

void start_program(simulation::node& node, history& seen);
void spawn_vaults(simulation::node& node, history& seen, bool is_event_sourced = true);
[[nodiscard]] casty::future<std::uint64_t> ask_account(simulation::node& node, history& seen,
                                                       const std::string& name,
                                                       std::vector<Step> steps);
/// The content of the journal of a node, without delays or faults.
[[nodiscard]] const casty::journal* stored_journal(const simulation::node& node, storage kind);

}  // namespace support::messages

template <>
struct casty::schema<support::messages::Gift> {
  static constexpr std::string_view name = "gift";
};
