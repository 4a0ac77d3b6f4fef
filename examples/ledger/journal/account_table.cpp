#include "ledger/journal/account_table.hpp"

#include <utility>

#include <sqlite3.h>

#include "ledger/bytes.hpp"

namespace ledger {

namespace {

// "ledg": marks the file as a table of the ledger.
constexpr std::uint64_t application_id = 0x6c656467;
constexpr int busy_timeout_ms = 5000;  // for locks of other readers

// A table with an older layout is created again from the journal.
constexpr std::uint64_t layout_version = 2;
constexpr const char* make_tables = R"sql(
  BEGIN IMMEDIATE;
  DROP VIEW IF EXISTS top;
  DROP TABLE IF EXISTS accounts;
  DROP TABLE IF EXISTS progress;
  CREATE TABLE accounts(account TEXT PRIMARY KEY, balance_cents INTEGER NOT NULL) WITHOUT ROWID;
  CREATE TABLE progress(
    journal TEXT NOT NULL,
    position INTEGER NOT NULL,
    batch INTEGER NOT NULL,
    batch_id TEXT NOT NULL,
    settled INTEGER NOT NULL,
    refused INTEGER NOT NULL);
  INSERT INTO progress VALUES('', 0, 0, '', 0, 0);
  CREATE VIEW top AS
    SELECT account, balance_cents FROM accounts ORDER BY balance_cents DESC, account LIMIT 10;
  PRAGMA application_id = 1818584167;
  PRAGMA user_version = 2;
  COMMIT;
)sql";
// A ledger that does not have this table can still use the others, so the layout is the same.
constexpr const char* make_shards =
    "CREATE TABLE IF NOT EXISTS shards(shard INTEGER PRIMARY KEY, position INTEGER NOT NULL)";

// Not named `bind`: for a `std::string`, the compiler would choose `std::bind`, which does nothing.
// `text` must remain valid until the statement has run.
void bind_value(sqlite3_stmt* to, int place, std::string_view text) {
  sqlite3_bind_text(to, place, text.data(), static_cast<int>(text.size()), SQLITE_STATIC);
}
void bind_value(sqlite3_stmt* to, int place, std::uint64_t number) {
  sqlite3_bind_int64(to, place, static_cast<std::int64_t>(number));
}

std::string text_in(sqlite3_stmt* row, int column) {
  const auto* text = reinterpret_cast<const char*>(sqlite3_column_text(row, column));
  return {text, static_cast<std::size_t>(sqlite3_column_bytes(row, column))};
}

}  // namespace

void account_table::closer::operator()(sqlite3* open) const noexcept { sqlite3_close(open); }
void account_table::closer::operator()(sqlite3_stmt* prepared) const noexcept {
  sqlite3_finalize(prepared);
}

account_table::account_table(std::string path) : path_(std::move(path)) {
  open();
  const std::uint64_t owner = number("PRAGMA application_id");
  const bool is_empty = number("SELECT count(*) FROM sqlite_schema") == 0;
  if (owner != application_id && !(is_empty && owner == 0)) {
    throw file_error("cannot use " + path_ + ": it is not an account table of the ledger");
  }
  // No wait for the disk: the table can be created again from the journal.
  execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;");
  const std::uint64_t version = number("PRAGMA user_version");
  if (version > layout_version) {
    throw file_error("cannot use " + path_ + ": it is of a later ledger");
  }
  if (version != layout_version) {
    execute(make_tables);
  }
  execute(make_shards);
  upsert_ = prepare(
      "INSERT INTO accounts VALUES(?, ?) ON CONFLICT(account) "
      "DO UPDATE SET balance_cents = balance_cents + excluded.balance_cents");
  advance_ = prepare(
      "UPDATE progress SET position = ?1, batch = ?2, settled = settled + ?3, "
      "refused = refused + ?4, batch_id = ?5 "
      "WHERE position = ?6 AND journal = ?7 AND batch_id = ?8");
}

void account_table::open() {
  sqlite3* opened = nullptr;
  const int code =
      sqlite3_open_v2(path_.c_str(), &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nullptr);
  file_.reset(opened);
  if (code != SQLITE_OK) {
    fail();
  }
  sqlite3_busy_timeout(opened, busy_timeout_ms);
}

account_table::place account_table::reached() {
  const statement row = prepare("SELECT journal, position, batch, batch_id FROM progress");
  place found;
  if (step(row)) {
    found.journal_id = text_in(row.get(), 0);
    found.position = static_cast<std::uint64_t>(sqlite3_column_int64(row.get(), 1));
    found.newest.batch = static_cast<std::uint64_t>(sqlite3_column_int64(row.get(), 2));
    found.newest.id = text_in(row.get(), 3);
  }
  return found;
}

void account_table::begin_anew(std::string_view journal_id) {
  execute("BEGIN IMMEDIATE; DELETE FROM accounts; DELETE FROM shards");
  const statement renew = prepare(
      "UPDATE progress SET journal = ?, position = 0, batch = 0, batch_id = '', settled = 0, "
      "refused = 0");
  bind_value(renew.get(), 1, journal_id);
  (void)step(renew);
  execute("COMMIT");
  (void)go_on();
}

account_table::place account_table::go_on() {
  gains_.clear();
  counted_ = {};
  reached_ = reached();
  return reached_;
}

void account_table::add(std::string_view account, const events::Settled& event) {
  auto found = gains_.find(account);
  if (found == gains_.end()) {
    found = gains_.emplace(account, 0).first;
  }
  found->second += gain_of(event.as, event.cents);
  counted_.settled += event.as == events::role::receiver ? 0 : 1;
}

void account_table::add(const events::Refused& /*event*/) { ++counted_.refused; }

void account_table::commit(const events::BatchDone& done, std::uint64_t position) {
  if (!write(done, position, {})) {
    throw file_error("cannot use " + path_ + ": another process has changed it");
  }
}

std::vector<std::uint64_t> account_table::offsets() {
  std::vector<std::uint64_t> found;
  const statement row = prepare("SELECT position FROM shards ORDER BY shard");
  while (step(row)) {
    found.push_back(static_cast<std::uint64_t>(sqlite3_column_int64(row.get(), 0)));
  }
  return found;
}

bool account_table::commit_shards(const events::BatchDone& done,
                                  const std::vector<std::uint64_t>& positions) {
  return write(done, 0, positions);
}

bool account_table::write(const events::BatchDone& done, std::uint64_t position,
                          const std::vector<std::uint64_t>& positions) {
  execute("BEGIN IMMEDIATE");
  const statement store_offset = prepare("REPLACE INTO shards VALUES(?, ?)");
  for (std::size_t shard = 0; shard < positions.size(); ++shard) {
    bind_value(store_offset.get(), 1, std::uint64_t{shard});
    bind_value(store_offset.get(), 2, positions[shard]);
    (void)step(store_offset);
    sqlite3_reset(store_offset.get());
  }
  for (const auto& [account, cents] : gains_) {
    bind_value(upsert_.get(), 1, account);
    bind_value(upsert_.get(), 2, static_cast<std::uint64_t>(cents));
    (void)step(upsert_);
    sqlite3_reset(upsert_.get());
  }
  bind_value(advance_.get(), 1, position);
  bind_value(advance_.get(), 2, done.batch);
  bind_value(advance_.get(), 3, counted_.settled);
  bind_value(advance_.get(), 4, counted_.refused);
  bind_value(advance_.get(), 5, done.id);
  bind_value(advance_.get(), 6, reached_.position);
  bind_value(advance_.get(), 7, reached_.journal_id);
  bind_value(advance_.get(), 8, reached_.newest.id);
  (void)step(advance_);
  sqlite3_reset(advance_.get());
  if (sqlite3_changes(file_.get()) != 1) {
    execute("ROLLBACK");
    return false;
  }
  execute("COMMIT");
  reached_.position = position;
  reached_.newest = done;
  gains_.clear();
  counted_ = {};
  return true;
}

account_table::content account_table::read() {
  execute("BEGIN");
  content found;
  found.at = reached();
  found.counts = {number("SELECT settled FROM progress"), number("SELECT refused FROM progress")};
  std::vector<std::int64_t> cents;
  names_.clear();
  {
    const statement row = prepare("SELECT account, balance_cents FROM accounts ORDER BY account");
    while (step(row)) {
      names_.push_back(text_in(row.get(), 0));
      cents.push_back(sqlite3_column_int64(row.get(), 1));
    }
  }
  execute("COMMIT");
  found.balances.reserve(names_.size());
  for (std::size_t at = 0; at < names_.size(); ++at) {
    found.balances.push_back({names_[at], cents[at]});
  }
  return found;
}

void account_table::execute(const char* sql) {
  if (sqlite3_exec(file_.get(), sql, nullptr, nullptr, nullptr) != SQLITE_OK) {
    fail();
  }
}

account_table::statement account_table::prepare(const char* sql) {
  sqlite3_stmt* made = nullptr;
  if (sqlite3_prepare_v2(file_.get(), sql, -1, &made, nullptr) != SQLITE_OK) {
    fail();
  }
  return statement(made);
}

bool account_table::step(const statement& row) {
  const int code = sqlite3_step(row.get());
  if (code != SQLITE_ROW && code != SQLITE_DONE) {
    fail();
  }
  return code == SQLITE_ROW;
}

std::uint64_t account_table::number(const char* sql) {
  const statement row = prepare(sql);
  return step(row) ? static_cast<std::uint64_t>(sqlite3_column_int64(row.get(), 0)) : 0;
}

void account_table::fail() const {
  throw file_error("cannot use " + path_ + ": " + sqlite3_errmsg(file_.get()));
}

}  // namespace ledger
