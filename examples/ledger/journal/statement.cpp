#include "ledger/journal/statement.hpp"

#include <memory>
#include <utility>

#include "casty/persistence.hpp"

#include "ledger/csv/cells.hpp"

namespace ledger {

namespace {

namespace behaviors = casty::behaviors;
using events::role;

struct Statement {
  std::vector<statement_row> rows;
};

std::int64_t balance_after(const std::vector<statement_row>& rows) {
  return rows.empty() ? 0 : rows.back().balance_cents;
}

Statement add_settled(Statement history, const events::Settled& event) {
  add_row(history.rows, event);
  return history;
}

Statement add_refused(Statement history, const events::Refused& event) {
  add_row(history.rows, event);
  return history;
}

std::string_view kind_text(role account_role) {
  switch (account_role) {
    case role::depositor:
      return "deposit";
    case role::withdrawer:
      return "withdraw";
    case role::sender:
    case role::receiver:
      return "transfer";
  }
  return {};
}

}  // namespace

void add_row(std::vector<statement_row>& rows, const events::Settled& event) {
  const std::int64_t balance_cents = balance_after(rows) + gain_of(event.as, event.cents);
  rows.push_back({event.id, event.as, event.cents, event.other, true, balance_cents});
}

void add_row(std::vector<statement_row>& rows, const events::Refused& event) {
  rows.push_back({event.id, event.as, event.cents, event.other, false, balance_after(rows)});
}

casty::behavior<GetStatement> statement(std::string account, casty::journal journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = account_entity(account),
      .journal = std::move(journal),
      .initial_state = Statement{},
      .on_event = casty::on_event<AccountEvents>(&add_settled, &add_refused),
      .on_command =
          casty::on_command<GetStatement>([](const Statement& history, const GetStatement& asked) {
            asked.reply_to.tell(history.rows);
            return behaviors::same;
          }),
  });
}

std::string row_text(const statement_row& row) {
  return std::to_string(row.id)
      .append(",")
      .append(kind_text(row.as))
      .append(",")
      .append(std::to_string(row.amount_cents))
      .append(",")
      .append(csv_cell(row.other_account))
      .append(row.settled ? ",settled," : ",refused,")
      .append(std::to_string(row.balance_cents));
}

}  // namespace ledger
