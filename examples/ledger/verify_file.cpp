#include "ledger/verify_file.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "ledger/bytes.hpp"
#include "ledger/fold.hpp"
#include "ledger/journal/account_table.hpp"
#include "ledger/journal/audit.hpp"
#include "ledger/journal/input_log.hpp"
#include "ledger/journal/place.hpp"
#include "ledger/output_file.hpp"
#include "ledger/progress.hpp"
#include "ledger/report.hpp"
#include "ledger/stored_journal.hpp"
#include "ledger/transaction_reader.hpp"

namespace ledger {

namespace {

constexpr std::uint64_t lines_between_checks = 1024;

class verifying {
 public:
  verifying(const verify_options& options, signals& stopped)
      : options_(options),
        stopped_(stopped),
        input_(options.input, stopped),
        stored_(open_stored_journal(options.journal, stopped)) {}

  [[nodiscard]] int run() {
    input_.read_header();
    const input_progress progress = stored_->read_progress();
    if (progress.done.batch != 0) {
      stored_->add_to(journal_, progress.done.batch);
    }
    input_.continue_journal(progress.begun);
    fold_lines(progress.done);
    if (const std::string warning = input_.rules_warning(); !warning.empty()) {
      say(warning);
    }
    std::string flaw = first_flaw();
    if (flaw.empty()) {
      flaw = flaw_of_table(progress, stored_->batch_id(progress.done.batch));
    }
    if (!flaw.empty()) {
      say(flaw);
    }
    tell_what_is_left(progress);
    print(progress.done, flaw.empty());
    return flaw.empty() ? exit_done : exit_not_verified;
  }

 private:
  void fold_lines(const input_mark& done) {
    input_.watch(done);
    while (input_.line_number() < done.line && input_.next(nullptr)) {
      if (const auto& next = input_.found()) {
        fold_.settle(*next);
      }
      if (input_.line_number() % lines_between_checks == 0) {
        stopped_.check();
      }
    }
    if (done.batch != 0 && !input_.is_at(done)) {
      throw file_error(input_.file().name() + " has changed before line " +
                       std::to_string(done.line) + ", which the journal " +
                       options_.journal.name() + " has settled");
    }
  }

  [[nodiscard]] std::string first_flaw() const {
    if (!journal_->flaw().empty()) {
      return "the journal is wrong: " + journal_->flaw();
    }
    const std::string difference = first_difference(fold_.balances(), journal_->balances());
    if (!difference.empty()) {
      return "not as the sequential fold: " + difference;
    }
    return journal_->counts() == fold_.counts()
               ? ""
               : "not as the sequential fold: other numbers of settled and refused transactions";
  }

  // An outdated table is not an error, because the next run updates it. A table of another journal
  // is created again.
  [[nodiscard]] std::string flaw_of_table(const input_progress& progress,
                                          const std::string& newest_id) const {
    if (!std::filesystem::exists(options_.table)) {
      return {};
    }
    account_table table(options_.table);
    const account_table::content found = table.read();
    if (found.at.journal_id != progress.journal_id || found.at.newest.id != newest_id ||
        found.at.newest.batch != progress.done.batch) {
      say("the table " + options_.table + " is not up to date; the next run makes it so");
      return {};
    }
    const std::string difference = first_difference(fold_.balances(), found.balances);
    if (!difference.empty()) {
      return "the table " + options_.table + " is wrong: " + difference;
    }
    return found.counts == fold_.counts() ? ""
                                          : "the table " + options_.table +
                                                " has other numbers of settled and refused "
                                                "transactions";
  }

  void tell_what_is_left(const input_progress& progress) {
    if (progress.begun.batch != progress.done.batch) {
      say("a run was cut short: lines up to " + std::to_string(progress.begun.line) +
          " are under way; run it again to go on");
    } else if (input_.next(nullptr)) {
      say("lines after " + std::to_string(progress.done.line) + " are not settled yet");
    }
  }

  void print(const input_mark& done, bool verified) {
    standard_output output(stopped_);
    output.write("lines: " + std::to_string(done.line) + "\n");
    output.write("settled: " + std::to_string(journal_->counts().settled) + "\n");
    output.write("refused: " + std::to_string(journal_->counts().refused) + "\n");
    output.write("accounts: " + std::to_string(journal_->balances().size()) + "\n");
    output.write(verified ? "verified: yes\n" : "verified: no\n");
    output.flush();
  }

  const verify_options& options_;
  signals& stopped_;
  transaction_reader input_;
  std::unique_ptr<stored_journal> stored_;
  std::shared_ptr<audit> journal_ = std::make_shared<audit>();
  sequential_fold fold_;
};

}  // namespace

int verify_file(const verify_options& options, signals& stopped) {
  return verifying(options, stopped).run();
}

}  // namespace ledger
