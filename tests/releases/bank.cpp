#include "bank.hpp"

#include "casty/persistence.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "casty/persistence/sqlite_journal.hpp"

namespace bank {

namespace behaviors = casty::behaviors;

casty::behavior<Account> account(const std::string& name, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = Statement{},
      .on_event = casty::on_event<Deposited>([](Statement state, const Deposited& event) {
        state.cents += event.cents;
        state.notes.push_back(event.note);
        return state;
      }),
      .on_command = casty::on_command<Account>(
          [](const Statement& state, const Deposit& m) {
            m.reply_to.tell(state.cents + m.cents);
            return behaviors::persisted(Deposited{m.cents, m.note});
          },
          [](const Statement& state, const GetStatement& m) {
            m.reply_to.tell(state);
            return behaviors::same;
          },
          [](const Statement& state, const Close& m) {
            m.reply_to.tell(state.cents);
            return behaviors::stopped;
          }),
      .snapshots = {.events = 4, .keep = 2, .deletes_events = true}});
}

casty::journal open_journal(const std::string& place) {
#ifdef CASTY_HAS_POSTGRES
  if (place.starts_with("host=")) {
    return casty::postgres_journal(place);
  }
#endif
  return casty::sqlite_journal(place);
}

}  // namespace bank
