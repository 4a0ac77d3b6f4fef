#include "ledger/look_up.hpp"

#include <string>
#include <vector>

#include "ledger/bytes.hpp"
#include "ledger/csv/account_names.hpp"
#include "ledger/csv/normal_text.hpp"
#include "ledger/output_file.hpp"
#include "ledger/progress.hpp"
#include "ledger/stored_journal.hpp"

namespace ledger {

namespace {

// Reads the events of an account. Prints a note if they may include an incomplete batch.
std::vector<statement_row> rows_of(const account_options& options, signals& stopped) {
  const auto journal = open_stored_journal(options.journal, stopped);
  const input_progress known = journal->read_progress();
  if (known.begun.batch != known.done.batch) {
    say("a run was cut short: what it had under way may be here in part; run it again");
  }
  // Journals of earlier releases may have names that are not normal, so the exact name comes first.
  std::vector<statement_row> rows = journal->statement_of(options.account);
  const std::string text = normal_text(options.account).value_or(options.account);
  const std::string normal(account_names().account_in(text).value_or(text));
  if (rows.empty() && !normal.empty() && normal != options.account) {
    rows = journal->statement_of(normal);
  }
  return rows;
}

}  // namespace

int look_up(const account_options& options, signals& stopped) {
  const std::vector<statement_row> rows = rows_of(options, stopped);
  if (rows.empty()) {
    say("the journal " + options.journal.name() + " has no account " + options.account);
    return exit_unknown_account;
  }
  standard_output output(stopped);
  if (options.history) {
    output.write("id,kind,amount_cents,other_account,outcome,balance_cents\n");
    for (const statement_row& each : rows) {
      output.write(row_text(each) + "\n");
    }
  } else {
    output.write(std::to_string(rows.back().balance_cents) + "\n");
  }
  output.flush();
  return exit_done;
}

}  // namespace ledger
