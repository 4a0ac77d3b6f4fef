// Built three times. Build 1 adds a field to the message and the reply, and build 2 also to the
// event and the state.
#include "support/updates_bank.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "casty/persistence.hpp"

namespace updates {

struct Receipt {
  std::int64_t deposits = 0;
#if CASTY_BUILD >= 1
  std::int64_t fees = 0;
#endif
};
struct Deposit {
  std::int64_t count;  // 0 only reads
  casty::reply_to<Receipt> reply_to;
#if CASTY_BUILD >= 1
  std::string purpose = "none";
#endif
};
struct Deposited {
  std::int64_t count = 0;
#if CASTY_BUILD >= 2
  std::int64_t fee = 0;
#endif
};
struct State {
  std::int64_t deposits = 0;
#if CASTY_BUILD >= 2
  std::int64_t fees = 0;
#endif
};

namespace {

namespace behaviors = casty::behaviors;

#if CASTY_BUILD >= 2
Deposited event_of(const Deposit& command) { return {command.count, 1}; }
State after(State state, const Deposited& event) {
  return {state.deposits + event.count, state.fees + event.fee};
}
Receipt receipt_of(const State& state) { return {state.deposits, state.fees}; }
std::string text_of(const Receipt& receipt) {
  return std::to_string(receipt.deposits) + ' ' + std::to_string(receipt.fees);
}
#else
Deposited event_of(const Deposit& command) { return {command.count}; }
State after(State state, const Deposited& event) { return {state.deposits + event.count}; }
Receipt receipt_of(const State& state) { return {state.deposits}; }
std::string text_of(const Receipt& receipt) { return std::to_string(receipt.deposits) + " 0"; }
#endif

casty::behavior<Deposit> account(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = State(),
      .on_event = casty::on_event<Deposited>(
          [](State state, const Deposited& event) { return after(state, event); }),
      .on_command = casty::on_command<Deposit>(
          [](const State& state, const Deposit& command) -> casty::effect<Deposited> {
            if (command.count == 0) {
              command.reply_to.tell(receipt_of(state));
              return behaviors::same;
            }
            // Older nodes ask for deposits, so the new field of the reply keeps its default.
            command.reply_to.tell(Receipt{after(state, event_of(command)).deposits});
            return behaviors::persisted(event_of(command));
          }),
      .snapshots = {.events = 20}});
}

struct replay {
  std::mutex mutex;
  std::map<std::string, State> states;
};

casty::behavior<casty::projection_step> replayer(casty::journal events,
                                                 const std::shared_ptr<replay>& sums) {
  return behaviors::project(
      casty::projection{.journal = std::move(events),
                        .offset = [] { return std::uint64_t{0}; },
                        .on_event = casty::on_positioned_event<Deposited>(
                            [sums](const casty::event_position& place, const Deposited& event) {
                              const std::lock_guard lock(sums->mutex);
                              sums->states[place.entity] = after(sums->states[place.entity], event);
                            }),
                        .ignores_new_fields = true});
}

}  // namespace

std::string version_of_build() { return "1." + std::to_string(CASTY_BUILD); }

bank open_bank(casty::clustered_actor_system& node, const std::string& file) {
  const casty::journal journal = casty::sqlite_journal(file);
  const auto accounts = node.spawn(
      behaviors::sharded([journal](const std::string& id) { return account(id, journal); },
                         {.num_shards = 6, .journal = journal, .replication = {.replicas = 2}}),
      "accounts");
  const auto sums = std::make_shared<replay>();
  for (std::uint32_t shard = 0; shard < accounts.num_shards(); ++shard) {
    node.spawn(replayer(accounts.events_of(shard), sums));
  }
  return {[&node, accounts, sums](const std::string& action, const std::string& id,
                                  std::function<void(std::string)> done) {
    if (action == "replayed") {
      const std::lock_guard lock(sums->mutex);
      done(text_of(receipt_of(sums->states[id])));
      return;
    }
    node.ask<Deposit>(accounts[id].exactly_once(), action == "deposit" ? 1 : 0)
        .then([done = std::move(done)](const casty::result<Receipt>& receipt) {
          done(receipt ? text_of(*receipt) : receipt.exception().what());
        });
  }};
}

}  // namespace updates
