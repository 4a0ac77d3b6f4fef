/// @file
/// An event-sourced account in two versions of a program. The second one adds a last field to the
/// message, the reply, the event and the state.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence.hpp"

namespace versioned {

struct First {
  struct Receipt {
    std::int64_t balance = 0;
  };
  struct Deposit {
    std::int64_t cents;
    casty::reply_to<Receipt> reply_to;
  };
  struct Deposited {
    std::int64_t cents = 0;
  };
  struct State {
    std::int64_t balance = 0;
  };
  struct Account : casty::protocol<Deposit> {};

  static Deposited event_of(const Deposit& command) { return {command.cents}; }
  static State after(State state, const Deposited& event) { return {state.balance + event.cents}; }
  static Receipt receipt_of(const State& state) { return {state.balance}; }
};

struct Second {
  struct Receipt {
    std::int64_t balance = 0;
    std::int64_t fees = -1;
  };
  struct Deposit {
    std::int64_t cents;
    casty::reply_to<Receipt> reply_to;
    std::int64_t fee = 1;
  };
  struct Deposited {
    std::int64_t cents = 0;
    std::int64_t fee = 0;
  };
  struct State {
    std::int64_t balance = 0;
    std::int64_t fees = 0;
  };
  struct Account : casty::protocol<Deposit> {};

  static Deposited event_of(const Deposit& command) { return {command.cents, command.fee}; }
  static State after(State state, const Deposited& event) {
    return {state.balance + event.cents, state.fees + event.fee};
  }
  static Receipt receipt_of(const State& state) { return {state.balance, state.fees}; }
};

/// Its event has a higher version, which the others cannot read.
struct Third : Second {
  struct Deposited : Second::Deposited {
    template <class Archive>
    void serialize(Archive& archive) {
      archive(cents, fee);
    }
  };
  static Deposited event_of(const Deposit& command) { return {{command.cents, command.fee}}; }
};

}  // namespace versioned

#define CASTY_VERSIONED_NAME(Type)                  \
  template <>                                       \
  struct casty::schema<versioned::First::Type> {    \
    static constexpr std::string_view name = #Type; \
  };                                                \
  template <>                                       \
  struct casty::schema<versioned::Second::Type> : casty::schema<versioned::First::Type> {}
CASTY_VERSIONED_NAME(Receipt);
CASTY_VERSIONED_NAME(Deposit);
CASTY_VERSIONED_NAME(Deposited);
CASTY_VERSIONED_NAME(State);
CASTY_VERSIONED_NAME(Account);
#undef CASTY_VERSIONED_NAME

template <>
struct casty::schema<versioned::Third::Deposited> {
  static constexpr std::string_view name = "Deposited";
  static constexpr std::uint32_t version = 2;
};

namespace versioned {

/// A deposit of 0 only reads. `on_deposit` sees all others.
template <class Version>
casty::behavior<typename Version::Account> account(
    // NOLINTNEXTLINE(performance-unnecessary-value-param): both are moved
    std::string id, casty::journal journal, casty::snapshot_policy snapshots = {},
    std::function<void(std::int64_t cents)> on_deposit = [](std::int64_t) {}) {
  using State = typename Version::State;
  using Event = typename Version::Deposited;
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = std::move(id),
      .journal = std::move(journal),
      .initial_state = State(),
      .on_event = casty::on_event<Event>(
          [](State state, const Event& event) { return Version::after(state, event); }),
      .on_command = casty::on_command<typename Version::Account>(
          [on_deposit = std::move(on_deposit)](
              const State& state,
              const typename Version::Deposit& command) -> casty::effect<Event> {
            if (command.cents == 0) {
              command.reply_to.tell(Version::receipt_of(state));
              return casty::behaviors::same;
            }
            on_deposit(command.cents);
            const Event event = Version::event_of(command);
            // An older asker would fail for a new field that does not have its default.
            command.reply_to.tell({.balance = Version::after(state, event).balance});
            return casty::behaviors::persisted(event);
          }),
      .snapshots = snapshots});
}

}  // namespace versioned
