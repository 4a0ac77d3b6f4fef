#include "ledger/journal/books.hpp"

#include <array>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include <openssl/rand.h>

#include "casty/observe.hpp"

#include "ledger/bytes.hpp"
#include "ledger/input_digest.hpp"
#include "ledger/journal/shard_projections.hpp"
#include "ledger/progress.hpp"
#include "ledger/waiting.hpp"

namespace ledger {

namespace {

constexpr casty::duration look_up_after = casty::duration::seconds(1);

// 128 random bits, so that ids are unique.
std::string new_id() {
  std::array<unsigned char, 16> bytes = {};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) {
    throw std::runtime_error("OpenSSL cannot generate random numbers");
  }
  return hex({bytes.data(), bytes.size()});
}

}  // namespace

books::books(books_parts parts) : parts_(std::move(parts)) {
  (void)ask_log<OpenInput>(new_id());
  progress_ = ask_log<GetProgress>();
  if (!parts_.table.empty()) {
    start_table();
  }
}

void books::start_table() {
  table_ = std::make_shared<account_table>(parts_.table);
  // A table of another journal, or of a copy of this journal that has diverged, cannot be used.
  const account_table::place at = table_->reached();
  const std::string id = ask_log<GetBatchId>(at.newest.batch);
  if (at.journal_id != progress_.journal_id || id.empty() || id != at.newest.id) {
    table_->begin_anew(progress_.journal_id);
  }
  if (!parts_.shards.empty()) {
    return;
  }
  reached_ = parts_.system.spawn(milestone());
  writer_ = parts_.system.spawn(
      casty::behaviors::supervise(
          keep_table(parts_.journal, table_, *reached_),
          casty::one_for_one_strategy{.max_restarts = UINT32_MAX,
                                      .backoff = {.min = casty::duration::milliseconds(100)}}),
      {}, {.dispatcher = casty::dispatcher::blocking});
}

// Others may use the system afterwards.
books::~books() {
  if (writer_) {
    parts_.system.stop(*writer_);
    parts_.system.stop(*reached_);
  }
}

void books::begin_batch(const input_mark& mark) {
  const std::uint32_t attempt = ask_log<BeginBatch>(mark);
  if (attempt == 0) {
    throw outdated_progress();
  }
  progress_.begun = mark;
  parts_.bank->begin_batch(mark.batch, attempt);
}

bool books::end_batch() {
  if (!parts_.bank->commit()) {
    return false;
  }
  (void)ask_log<EndBatch>(progress_.begun.batch, new_id());
  progress_.done = progress_.begun;
  if (table_ && !writer_) {
    update_table_from_shards();
  }
  return true;
}

void books::sum_up() {
  if (table_) {
    if (writer_) {
      wait_for_table();
    } else {
      update_table_from_shards();
    }
    account_table::content found = table_->read();
    if (found.at.journal_id != progress_.journal_id ||
        found.at.newest.batch != progress_.done.batch) {
      throw file_error("cannot use the table of accounts: another process has changed it");
    }
    counts_ = found.counts;
    balances_ = std::move(found.balances);
  } else {
    counts_ = parts_.bank->counts();
    balances_ = parts_.bank->balances();
  }
}

void books::wait_for_table() {
  while (true) {
    const casty::result<bool> reached =
        parts_.system.ask<WhenReached>(*reached_, progress_.done.batch)
            .within(look_up_after)
            .wait();
    parts_.failure.check();
    if (reached) {
      return;
    }
    parts_.while_waiting();
  }
}

// The table takes all shards in one transaction, so it never shows only one side of a transfer. A
// former reader of the file may commit first; then this one continues from the new offsets.
void books::update_table_from_shards() {
  const std::uint64_t batch = progress_.done.batch;
  const account_event_handlers add_to_table{
      [this](const casty::event_position& place, const events::Settled& event) {
        table_->add(account_in(place.entity), event);
      },
      [this](const casty::event_position&, const events::Refused& event) { table_->add(event); }};
  while (true) {
    const account_table::place at = table_->go_on();
    if (at.journal_id != progress_.journal_id || at.newest.batch >= batch) {
      return;
    }
    const shard_offsets offsets =
        project_shards(parts_.system, {.shards = parts_.shards,
                                       .offsets = table_->offsets(),
                                       .last_batch = batch,
                                       .handlers = add_to_table,
                                       .while_waiting = parts_.while_waiting});
    if (table_->commit_shards({batch, ask_log<GetBatchId>(batch)}, offsets)) {
      return;
    }
  }
}

template <class Request, class... Fields>
casty::reply_of<Request> books::ask_log(const Fields&... fields) {
  while (true) {
    parts_.while_waiting();
    auto asked = parts_.system.ask<Request>(parts_.log, fields...);
    if (!parts_.repeats_asks) {
      return ledger::answer_of(parts_.system, parts_.failure, std::move(asked),
                               parts_.while_waiting);
    }
    if (auto reply = std::move(asked).within(look_up_after).wait()) {
      return std::move(*reply);
    }
  }
}

std::shared_ptr<books> open_books(const books_options& options) {
  struct local_books {
    explicit local_books(const books_options& opened)
        : journal(open_journal(opened.journal, opened.fresh)),
          system({.name = "ledger",
                  .workers = opened.workers,
                  .log = casty::log_level::error,
                  .log_to = failure.log_hook()}),
          content({.system = system,
                   .journal = journal,
                   .bank = local_bank(system, journal,
                                      {.keeps_history = opened.journal.lasts(),
                                       .failure = failure,
                                       .while_waiting = opened.while_waiting}),
                   .log = system.spawn(input_log(journal), "input"),
                   .table = opened.journal.lasts() ? opened.table : std::string(),
                   .failure = failure,
                   .while_waiting = opened.while_waiting}) {
      if (opened.observe_port != 0) {
        observer.emplace(system, casty::observer_options{.port = opened.observe_port});
        observer->add(journal, "ledger");
        observer->set_ready();
        say("the inspector is at http://127.0.0.1:" + std::to_string(observer->port()));
      }
    }

    failure_note failure;
    casty::journal journal;
    casty::actor_system system;
    books content;
    std::optional<casty::observer> observer;
  };
  const auto opened = std::make_shared<local_books>(options);
  return {opened, &opened->content};
}

}  // namespace ledger
