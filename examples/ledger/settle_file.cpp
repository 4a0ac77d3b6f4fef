#include "ledger/settle_file.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ledger/batch.hpp"
#include "ledger/bytes.hpp"
#include "ledger/fold.hpp"
#include "ledger/id_order.hpp"
#include "ledger/journal/books.hpp"
#include "ledger/journal/place.hpp"
#include "ledger/output_file.hpp"
#include "ledger/progress.hpp"
#include "ledger/rejects.hpp"
#include "ledger/report.hpp"
#include "ledger/transaction_reader.hpp"

namespace ledger {

namespace {

constexpr std::uint64_t lines_between_looks = 1024;

// Input that cannot be read again gets a persistent journal only if the user requests one.
journal_place place_for(const run_options& options, const input_file& input) {
  if (options.journal) {
    return *options.journal;
  }
  return input.bytes() && options.input != "-" ? default_journal(options.input) : journal_place{};
}

std::string table_for(const run_options& options, const journal_place& journal) {
  return options.table.value_or(table_place(options.input, journal));
}

// Checks that output files do not overwrite each other or the input.
void check_places(const run_options& options, const journal_place& journal,
                  const input_file& input) {
  struct output {
    std::string path;
    std::string reason;
  };
  std::vector<output> outputs = {{options.rejects, "rejected lines go there"}};
  if (options.balances) {
    outputs.push_back({*options.balances, "the balances go there"});
  }
  const auto add_sqlite = [&outputs](const std::string& path, const std::string& reason) {
    outputs.push_back({path, reason});
    for (const std::string& beside : files_beside(path)) {
      outputs.push_back({beside, reason});
    }
  };
  if (journal.lasts()) {
    add_sqlite(table_for(options, journal), "the table of accounts is there");
  }
  if (journal.kind == journal_kind::sqlite) {
    add_sqlite(journal.where, "the journal is there");
  }
  for (std::size_t at = 0; at < outputs.size(); ++at) {
    if (input.is_at(outputs[at].path)) {
      throw file_error("cannot write " + outputs[at].path + ": it is the input");
    }
    for (std::size_t other = 0; other < at; ++other) {
      if (place_of(outputs[at].path) == place_of(outputs[other].path)) {
        throw file_error("cannot write " + outputs[at].path + ": " + outputs[other].reason);
      }
    }
  }
}

// The state of a run. Its output files are discarded unless they are published.
class settling {
 public:
  settling(const run_options& options, signals& stopped, const books_opener& open)
      : options_(options),
        stopped_(stopped),
        open_(open),
        input_(options.input, stopped),
        place_(place_for(options, input_.file())),
        rejects_(options.rejects),
        shown_("settling", input_.file().bytes()) {
    check_places(options, place_, input_.file());
    if (options.balances) {
      balances_file_.emplace(*options.balances);
    }
    if (options.verify) {
      fold_.emplace();
    }
  }

  [[nodiscard]] int run() {
    input_.read_header();
    books_ = open_({.journal = place_,
                    .table = table_for(options_, place_),
                    .fresh = options_.fresh,
                    .workers = options_.workers,
                    .while_waiting = [this] { stopped_.check(); },
                    .observe_port = options_.observe_port});
    try {
      read_settled_lines();
      settle_new_lines();
      sum_up();
      stopped_.check();
    } catch (const interrupted&) {
      if (options_.in_cluster) {
        throw;
      }
      if (is_read_again_) {
        say("stopped while it read lines that a former run has read; nothing has changed");
        throw;
      }
      settle_batch();
      say("stopped after line " + std::to_string(input_.line_number()) + ", no file is written" +
          (place_.lasts() ? "; run it again to go on" : ""));
      sum_up();
      print_summary();
      throw;
    }
    publish();
    print_summary();
    if (is_all_rejected()) {
      throw file_error("cannot use " + input_.file().name() + ": all its lines are rejected");
    }
    return is_wrong() ? exit_not_verified : exit_done;
  }

 private:
  // Reads the lines that the journal has settled, and then those of a batch that an earlier run has
  // begun but not finished.
  void read_settled_lines() {
    const auto [id, done, begun] = books_->progress();
    if (done.batch != 0) {
      say("the journal " + place_.name() + " has lines up to " + std::to_string(done.line));
    }
    input_.continue_journal(begun);
    is_read_again_ = true;
    is_settled_ = true;
    read_up_to(done);
    is_settled_ = false;
    if (begun.batch != done.batch) {
      read_up_to(begun);
      mark_ = begun;
    }
    if (const std::string warning = input_.rules_warning(); !warning.empty()) {
      say(warning);
    }
    // Before this point the batch is incomplete, and must not be settled, because it would differ
    // from the original one.
    is_read_again_ = false;
    if (mark_) {
      settle_batch();
    }
  }

  // Reads up to the mark. Throws if the bytes before it have changed.
  void read_up_to(const input_mark& known) {
    if (known.batch == 0) {
      return;
    }
    input_.watch(known);
    while (input_.line_number() < known.line && read_line()) {
    }
    if (!input_.is_at(known)) {
      throw file_error(input_.file().name() + " has changed before line " +
                       std::to_string(known.line) + ", which the journal " + place_.name() +
                       " has settled; --fresh puts the journal aside and begins anew");
    }
  }

  void settle_new_lines() {
    while (read_line()) {
      if (batch_.is_full()) {
        settle_batch();
      }
    }
    settle_batch();
  }

  // Returns false at the end.
  bool read_line() {
    const bool read = input_.next(&rejects_);
    refuse_for(input_.header_flaw());
    if (const std::optional<std::uint64_t> id = input_.id_read(); id && !is_read_again_) {
      order_.add(input_.line_number(), *id);
    }
    has_new_lines_ = has_new_lines_ || (read && !is_settled_);
    if (const std::optional<transaction>& next = input_.found()) {
      has_transactions_ = true;
      if (!is_settled_) {
        batch_.add(*next);
      }
      if (fold_) {
        fold_->settle(*next);
      }
    }
    if (read && input_.line_number() % lines_between_looks == 0) {
      stopped_.check();
      shown_.update(input_.line_number(), input_.bytes_taken());
    }
    return read;
  }

  void refuse_for(const std::string& flaw) const {
    if (!flaw.empty()) {
      throw file_error("cannot use " + input_.file().name() + ": " + flaw);
    }
  }

  // If a signal has interrupted the function, the next call begins the batch again.
  void settle_batch() {
    // A file without a transaction leaves no mark, so the user can correct it without --fresh.
    if (!has_new_lines_ || (!has_transactions_ && !mark_)) {
      return;
    }
    if (!mark_) {
      refuse_for(order_.flaw());
      mark_ = input_.mark(books_->progress().begun.batch + 1);
    }
    do {
      books_->begin_batch(*mark_);
      for (const transaction& each : batch_.transactions()) {
        books_->settle(each);
      }
    } while (!books_->end_batch());
    summary_.decided += batch_.transactions().size();
    if (options_.in_cluster) {
      say(std::string(batch_settled) + std::to_string(input_.bytes_taken()));
    }
    batch_.clear();
    mark_.reset();
    has_new_lines_ = false;
  }

  void sum_up() {
    books_->sum_up();
    summary_.counts = books_->counts();
    summary_.balances = books_->balances();
    summary_.rejected = rejects_.count();
    summary_.seconds = shown_.seconds();
    shown_.finish(input_.line_number(), input_.bytes_taken());
    if (fold_) {
      summary_.verified = verify();
    }
  }

  [[nodiscard]] bool verify() const {
    const std::vector<account_balance> expected = fold_->balances();
    const std::string difference = first_difference(expected, books_->balances());
    if (!difference.empty()) {
      say("not as the sequential fold: " + difference);
    }
    if (summary_.counts != fold_->counts()) {
      say("not as the sequential fold: other numbers of settled and refused transactions");
    }
    return difference.empty() && summary_.counts == fold_->counts();
  }

  [[nodiscard]] bool is_wrong() const { return summary_.verified == std::optional(false); }

  [[nodiscard]] bool is_all_rejected() const { return !has_transactions_ && rejects_.count() > 0; }

  // Both files are complete before the first one is renamed. Wrong balances are not published.
  void publish() {
    if (is_wrong() || is_all_rejected()) {
      balances_file_.reset();
    }
    if (balances_file_) {
      write_balances(*balances_file_, books_->balances());
      balances_file_->complete();
    }
    rejects_.complete();
    rejects_.publish();
    if (balances_file_) {
      balances_file_->publish();
    }
    if (rejects_.count() > 0) {
      say(rejects_.first_cause());
      say(std::to_string(rejects_.count()) + " lines rejected, see " + rejects_.path());
    }
  }

  void print_summary() {
    standard_output output(stopped_);
    output.write(summary_text(summary_));
    output.flush();
  }

  const run_options& options_;
  signals& stopped_;
  const books_opener& open_;
  transaction_reader input_;
  journal_place place_;
  rejects rejects_;
  std::optional<output_file> balances_file_;
  std::shared_ptr<books> books_;
  std::optional<sequential_fold> fold_;
  batch batch_;
  id_order order_;                  // of the new lines
  std::optional<input_mark> mark_;  // of the batch, when it is complete
  bool has_new_lines_ = false;
  bool has_transactions_ = false;
  bool is_settled_ = false;     // an earlier run has settled the lines being read
  bool is_read_again_ = false;  // an earlier run has read the lines being read
  summary summary_;
  progress shown_;
};

}  // namespace

int settle_file(const run_options& options, signals& stopped, const books_opener& open) {
  return settling(options, stopped, open).run();
}

}  // namespace ledger
