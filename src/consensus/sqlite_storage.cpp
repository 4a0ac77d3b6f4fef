#include "consensus/sqlite_storage.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "casty/wire/bytes.hpp"
#include "consensus/raft_codec.hpp"
#include "core/error_detail.hpp"
#include "persistence/checksum.hpp"
#include "persistence/folders.hpp"
#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/log_mark.hpp"
#include "persistence/write_ahead_log.hpp"

namespace casty::consensus {

namespace {

constexpr std::int64_t application_id = 0x63726674;  // "crft", in the header of the file
constexpr std::int64_t layout_version = 1;
constexpr int checkpoint_pages = 1000;  // SQLite's default

constexpr const char* schema =
    "CREATE TABLE entries(id INTEGER PRIMARY KEY, content BLOB NOT NULL, checksum INTEGER NOT NULL)"
    ";CREATE TABLE facts(id INTEGER PRIMARY KEY, content BLOB NOT NULL, checksum INTEGER NOT NULL)";

// Rows of the table `facts`.
constexpr std::int64_t head_row = 1;
constexpr std::int64_t snapshot_row = 2;
constexpr std::int64_t note_row = 3;  // counts only if the head has a further byte

// The seed reveals a row under the wrong key.
std::int64_t checksum_of(std::int64_t id, byte_view content) noexcept {
  return static_cast<std::int64_t>(
      casty::detail::checksum(content, static_cast<std::uint64_t>(id)));
}

}  // namespace

class sqlite_storage::log_file {
 public:
  // An error of the disk waits for the first use, so that the lock stays.
  explicit log_file(const std::string& path) : database_(path, nullptr) {
    database_.expect_reconnects();
    try {
      configure();
    } catch (const sqlite::disk_failure&) {
      needs_reconnect_ = true;
    }
  }

  // Runs `work` on an open file. After an error of the disk, the next use opens the file again.
  template <class Work>
  auto use(const Work& work) {
    try {
      if (needs_reconnect_) {
        reconnect();
      }
      return work();
    } catch (const sqlite::disk_failure& failed) {
      needs_reconnect_ = needs_reconnect_ || failed.code() != errc::full;
      throw disk_outage(failed);
    }
  }

  [[nodiscard]] std::optional<stored_log> load() {
    check_log();
    if (is_empty_) {
      return std::nullopt;
    }
    database_.run_check("quick_check");
    if (database_.text("SELECT group_concat(sql, ';') FROM sqlite_schema") != schema) {
      throw error(errc::corrupt, "the tables have other columns");
    }
    stored_log log = read_head();
    log.state.saved = read_snapshot(read_fact(snapshot_row));
    read_entries(log.state);
    ++restarts_;
    log.state.restarts = restarts_;
    continue_log();
    in_transaction([&] { write_head(); });
    return log;
  }

  void create(const log_identity& identity, const snapshot& founded) {
    identity_ = identity;
    restarts_ = 0;
    vote_ = {};
    last_index_ = founded.index;
    has_note_ = false;
    new_note_.reset();
    stopped_.clear();
    statements_.reset();
    database_.empty_log();
    in_transaction([&] {
      database_.execute("DROP TABLE IF EXISTS entries; DROP TABLE IF EXISTS facts");
      database_.execute(schema);
      database_.execute("PRAGMA application_id = 1668441716; PRAGMA user_version = 1");
      prepare();
      write_snapshot(founded);
      write_head();
    });
    is_empty_ = false;
  }

  // The log is lost only if its file is damaged or gone. All other failures may pass.
  void write(const storage_write& written) {
    if (is_lost_) {
      throw error(errc::corrupt, database_.path() + ": an earlier write has found the log lost");
    }
    const bool is_repetition = std::exchange(awaits_repetition_, true);
    try {
      use([&] { commit(written, is_repetition); });
    } catch (const sqlite::moved_file& failed) {
      is_lost_ = true;
      throw error(errc::corrupt, casty::detail::detail_of(failed));
    } catch (const error& failed) {
      is_lost_ = failed.code() == errc::corrupt;
      if (is_lost_ || awaits_repetition_) {  // otherwise only the checkpoint has failed
        throw;
      }
    }
  }

  void keep_note(std::string note) {
    new_note_ = std::move(note);
    write_notes();
  }

  // The members follow the byte of the note in the head. Each release drops them when it loads.
  void keep_stopped(std::vector<std::uint64_t> members) {
    stopped_ = std::move(members);
    if (!has_note_ && !new_note_) {
      new_note_.emplace();
    }
    write_notes();
  }

 private:
  struct statements {
    explicit statements(sqlite::database& database)
        : fact(database.prepare("INSERT OR REPLACE INTO facts VALUES(?, ?, ?)")),
          entry(database.prepare("INSERT INTO entries VALUES(?, ?, ?)")),
          delete_up_to(database.prepare("DELETE FROM entries WHERE id <= ?")),
          delete_from(database.prepare("DELETE FROM entries WHERE id >= ?")) {}

    sqlite::statement fact;
    sqlite::statement entry;
    sqlite::statement delete_up_to;
    sqlite::statement delete_from;
  };

  // After a failure, only the repetition of that write may follow. It takes the notes along.
  void write_notes() {
    try {
      if (!awaits_repetition_) {
        write({});
      }
    } catch (const error&) {
      awaits_repetition_ = false;  // the next write meets the failure, too
    }
  }

  void configure() {
    const std::string& path = database_.path();
    const std::int64_t owner = database_.number("PRAGMA application_id");
    is_empty_ = database_.number("SELECT count(*) FROM sqlite_schema") == 0;
    if (owner != application_id && !(is_empty_ && owner == 0)) {
      throw error(errc::unavailable, path + " is not an agreed log of casty; move it away");
    }
    if (const std::int64_t version = database_.number("PRAGMA user_version");
        version > layout_version) {
      throw error(errc::unavailable,
                  path + " was written by a later version of casty: " + std::to_string(version));
    }
    if (const std::string mode = database_.text("PRAGMA journal_mode = WAL"); mode != "wal") {
      throw error(errc::unavailable, path + ": SQLite cannot use its write-ahead log here");
    }
    database_.execute("PRAGMA synchronous = FULL");
    database_.execute("BEGIN IMMEDIATE; COMMIT");  // takes the lock
    is_damaged_ = casty::detail::is_write_ahead_log_damaged(path);
    database_.take_checkpoints();
    database_.remember_files();
  }

  void reconnect() {
    statements_.reset();
    database_.reconnect();
    configure();
    needs_reconnect_ = false;
  }

  void check_log() {
    if (is_damaged_) {
      database_.keep_log_at_close();  // otherwise the next process may find an intact, older log
      throw error(errc::corrupt, "the write-ahead log is damaged");
    }
    if (sqlite::log_mark::is_log_lost(database_)) {
      throw error(errc::corrupt, "the write-ahead log is missing");
    }
  }

  // See `is_write_ahead_log_damaged` for the empty log.
  void continue_log() {
    database_.empty_log();
    prepare();
  }

  void prepare() { statements_.emplace(database_); }

  // The first attempt of a repeated write may be on the disk. Only its entries would collide.
  void commit(const storage_write& written, bool is_repetition) {
    database_.check_files();
    if (!statements_) {
      check_log();
      continue_log();
    }
    in_transaction([&] {
      if (is_repetition && !written.entries.empty()) {
        statements_->delete_from.bind(static_cast<std::int64_t>(written.entries[0].index)).step();
      }
      apply(written);
    });
    awaits_repetition_ = false;
    new_note_.reset();
    if (database_.log_pages() >= checkpoint_pages) {
      (void)database_.checkpoint();
    }
  }

  template <class Work>
  void in_transaction(const Work& work) {
    database_.execute("BEGIN IMMEDIATE");
    try {
      work();
      mark_.before_commit();
      database_.execute("COMMIT");
      mark_.after_commit();
    } catch (...) {
      if (database_.in_transaction()) {
        database_.execute("ROLLBACK");
      }
      throw;
    }
  }

  void apply(const storage_write& written) {
    if (written.vote) {
      vote_ = *written.vote;
    }
    if (written.saved) {
      write_snapshot(*written.saved);
      const auto index = static_cast<std::int64_t>(written.saved->index);
      statements_->delete_up_to.bind(index).step();
      last_index_ = std::max(last_index_, written.saved->index);
    }
    if (written.truncate_from != 0) {
      statements_->delete_from.bind(static_cast<std::int64_t>(written.truncate_from)).step();
      last_index_ = std::min(last_index_, written.truncate_from - 1);
    }
    for (const entry& each : written.entries) {
      encoded_.clear();
      write_entry(encoded_, each);
      insert(statements_->entry, static_cast<std::int64_t>(each.index));
      last_index_ = each.index;
    }
    if (new_note_) {
      encoded_.clear();
      encoded_.append(new_note_->data(), new_note_->size());
      insert(statements_->fact, note_row);
      has_note_ = true;
    }
    write_head();
  }

  // The last index shows whether rows at the end are missing.
  void write_head() {
    encoded_.clear();
    encoded_.append_number(identity_.cluster_id);
    encoded_.append_number(identity_.id);
    encoded_.append_number(restarts_);
    encoded_.append_number(vote_.term);
    encoded_.append_number(vote_.vote);
    encoded_.append_number(last_index_);
    if (has_note_) {
      encoded_.append_number(true);
      for (const std::uint64_t member : stopped_) {
        encoded_.append_varint(member);
      }
    }
    insert(statements_->fact, head_row);
  }
  [[nodiscard]] stored_log read_head() {
    const std::vector<std::byte> content = read_fact(head_row);
    wire::byte_reader bytes(content);
    identity_.cluster_id = bytes.read_number<std::uint64_t>();
    identity_.id = bytes.read_number<log_id>();
    restarts_ = bytes.read_number<std::uint32_t>();
    vote_.term = bytes.read_number<std::uint64_t>();
    vote_.vote = bytes.read_number<log_id>();
    last_index_ = bytes.read_number<std::uint64_t>();
    has_note_ = bytes.left() != 0;
    const std::vector<std::byte> note = has_note_ ? read_fact(note_row) : std::vector<std::byte>();
    stored_log log{
        identity_, {.vote = vote_}, {reinterpret_cast<const char*>(note.data()), note.size()}};
    for (bytes.skip(has_note_ ? 1 : 0); bytes.left() != 0;) {
      log.stopped.push_back(bytes.read_varint());
    }
    return log;
  }

  void write_snapshot(const snapshot& saved) {
    encoded_.clear();
    consensus::write_snapshot(encoded_, saved);
    insert(statements_->fact, snapshot_row);
  }

  void read_entries(stored_state& state) {
    sqlite::statement query =
        database_.prepare("SELECT id, content, checksum FROM entries ORDER BY id");
    sqlite::execution row = query.bind();
    std::uint64_t index = state.saved.index;
    while (row.step()) {
      check(row);
      wire::byte_reader bytes(row.bytes(1));
      state.entries.push_back(read_entry(bytes));
      if (state.entries.back().index != ++index) {
        throw error(errc::corrupt, "entry " + std::to_string(index) + " is missing");
      }
    }
    if (index != last_index_) {
      throw error(errc::corrupt, "entry " + std::to_string(index + 1) + " is missing");
    }
  }

  [[nodiscard]] std::vector<std::byte> read_fact(std::int64_t id) {
    sqlite::statement query =
        database_.prepare("SELECT id, content, checksum FROM facts WHERE id = ?");
    sqlite::execution row = query.bind(id);
    if (!row.step()) {
      throw error(errc::corrupt, "row " + std::to_string(id) + " is missing");
    }
    check(row);
    const byte_view content = row.bytes(1);
    return {content.begin(), content.end()};
  }

  static void check(const sqlite::execution& row) {
    if (checksum_of(row.number(0), row.bytes(1)) != row.number(2)) {
      throw error(errc::corrupt, "the checksum of row " + std::to_string(row.number(0)) +
                                     " does not match its content");
    }
  }
  void insert(sqlite::statement& statement, std::int64_t id) {
    const std::int64_t sum = checksum_of(id, encoded_.view());
    const byte_view content = encoded_.view();
    statement.bind(id, content, sum).step();
  }

  sqlite::database database_;
  sqlite::log_mark mark_{database_};
  bool needs_reconnect_ = false;
  bool is_damaged_ = false;
  bool is_empty_ = true;
  bool has_note_ = false;
  std::optional<std::string> new_note_;
  std::vector<std::uint64_t> stopped_;
  bool is_lost_ = false;
  bool awaits_repetition_ = false;
  std::optional<statements> statements_;
  wire::byte_buffer encoded_;
  log_identity identity_;
  std::uint32_t restarts_ = 0;
  term_and_vote vote_;
  std::uint64_t last_index_ = 0;
};

// Opens the file, and replaces a damaged one. Apart from the `load` at the start of a node, only
// the disk's thread uses it.
class sqlite_storage::log_place {
 public:
  explicit log_place(std::string path) : path_(std::move(path)) {}

  // For which the file was deleted since the last call; empty if it was not.
  [[nodiscard]] std::string take_damage() { return std::exchange(damage_, {}); }

  void open() {
    if (file_) {
      return;
    }
    const std::filesystem::path folder = std::filesystem::path(path_).parent_path();
    if (const std::error_code failed =
            folder.empty() ? std::error_code() : casty::detail::create_durable_folder(folder)) {
      throw error(errc::unavailable, "data_dir '" + folder.string() + "': " + failed.message());
    }
    if (!is_intact([this] { open_file(); })) {
      open_file();
    }
  }

  [[nodiscard]] std::optional<stored_log> load() {
    open();
    std::optional<stored_log> stored;
    if (!is_intact([&] { stored = file_->use([this] { return file_->load(); }); })) {
      open_file();
    }
    return stored;
  }

  void create(const log_identity& identity, snapshot founded) {
    unwritten_ = {identity, {.saved = std::move(founded)}};
    finish_creation();
  }

  void keep_note(std::string note) {
    if (unwritten_) {
      unwritten_->note = std::move(note);
      finish_creation();
    } else {
      file_->keep_note(std::move(note));
    }
  }

  void keep_stopped(const std::vector<std::uint64_t>& members) {
    finish_creation();
    file_->keep_stopped(members);
  }

  void write(const storage_write& written) {
    finish_creation();
    file_->write(written);
  }

 private:
  void open_file() {
    try {
      file_.emplace(path_);
    } catch (const sqlite::disk_failure& failure) {
      throw disk_outage(failure);
    }
  }

  // Deletes the file if `work` finds it damaged.
  template <class Work>
  bool is_intact(const Work& work) {
    try {
      work();
      return true;
    } catch (const error& failure) {
      if (failure.code() != errc::corrupt) {
        throw;
      }
      discard(failure);
      return false;
    }
  }

  void discard(const error& reason) {
    damage_ = reason.what();
    file_.reset();
    for (const std::string_view suffix : {"", "-wal", "-shm", "-journal"}) {
      std::error_code failure;
      std::filesystem::remove(path_ + std::string(suffix), failure);
      if (failure) {
        throw error(errc::unavailable,
                    path_ + " is damaged and cannot be removed: " + failure.message());
      }
    }
  }

  // After a failure, the next write tries again, and reports it.
  void finish_creation() {
    if (!unwritten_) {
      return;
    }
    const auto create_file = [this] {
      open();
      try {
        file_->use([this] { file_->create(unwritten_->identity, unwritten_->state.saved); });
      } catch (const sqlite::moved_file&) {
        file_.reset();  // the new log needs nothing of it, so the next attempt opens another one
        throw;
      }
    };
    if (!is_intact(create_file)) {
      create_file();
    }
    if (std::string note = std::exchange(unwritten_, std::nullopt)->note; !note.empty()) {
      file_->keep_note(std::move(note));
    }
  }

  std::string path_;
  std::string damage_;
  std::optional<log_file> file_;
  std::optional<stored_log> unwritten_;  // a new log that the file does not have yet
};

sqlite_storage::sqlite_storage(const std::string& path, disk_thread& thread, damage_report report)
    : thread_(thread),
      report_(std::move(report)),
      place_(std::make_shared<log_place>(path)),
      alive_(std::make_shared<const int>()) {}

// Closing the file syncs it, so it may block.
sqlite_storage::~sqlite_storage() {
  thread_.run([place = std::move(place_)]() mutable { place.reset(); }, [] {});
}

std::optional<stored_log> sqlite_storage::load() try {
  std::optional<stored_log> stored = place_->load();
  report(place_->take_damage());
  return stored;
} catch (const error&) {
  report(place_->take_damage());
  throw;
}

void sqlite_storage::open(bool loads, open_result done) {
  const auto stored = std::make_shared<std::optional<stored_log>>();
  run_on_thread(
      [loads, stored](log_place& place) {
        place.open();
        *stored = loads ? place.load() : std::nullopt;
      },
      [stored, done = std::move(done)](const std::exception_ptr& failure) {
        done(std::move(*stored), failure);
      });
}

stored_log sqlite_storage::create(const log_identity& identity, snapshot founded) {
  run_on_thread([identity, founded](log_place& place) { place.create(identity, founded); }, {});
  return {identity, {.saved = std::move(founded)}};
}

void sqlite_storage::keep_note(std::string note) {
  run_on_thread([note = std::move(note)](log_place& place) { place.keep_note(note); }, {});
}

void sqlite_storage::keep_stopped(const std::vector<std::uint64_t>& members) {
  run_on_thread([members](log_place& place) { place.keep_stopped(members); }, {});
}

void sqlite_storage::write(storage_write written, write_result done) {
  run_on_thread([written = std::move(written)](log_place& place) { place.write(written); },
                [done = std::move(done)](const std::exception_ptr& failure) {
                  std::optional<error> thrown;
                  try {
                    failure == nullptr ? void() : std::rethrow_exception(failure);
                  } catch (const error& caught) {
                    thrown = caught;
                  }
                  done(thrown ? &*thrown : nullptr);
                });
}

void sqlite_storage::run_on_thread(std::function<void(log_place&)> work,
                                   std::function<void(const std::exception_ptr&)> done) {
  struct outcome {
    std::exception_ptr failure;
    std::string damage;
  };
  const auto ended = std::make_shared<outcome>();
  thread_.run(
      [place = place_, ended, work = std::move(work)] {
        try {
          work(*place);
        } catch (const error&) {
          ended->failure = std::current_exception();
        }
        ended->damage = place->take_damage();
      },
      [this, alive = std::weak_ptr(alive_), ended, done = std::move(done)] {
        if (alive.expired()) {
          return;
        }
        report(ended->damage);
        if (done) {
          done(ended->failure);
        }
      });
}

void sqlite_storage::report(const std::string& damage) const {
  if (report_ && !damage.empty()) {
    report_(damage);
  }
}

}  // namespace casty::consensus
