#include "persistence/sqlite/store.hpp"

#include <utility>

#include "persistence/numbers.hpp"
#include "persistence/page_budget.hpp"
#include "persistence/streams/change_rules.hpp"

namespace casty::sqlite {

namespace {

using detail::stored_bound;

// "cast", in the header of the file: marks a journal of casty.
constexpr std::int64_t application_id = 0x63617374;
constexpr std::int64_t layout_version = 1;
// A checkpoint is made when the log has so many pages, as by default in SQLite.
constexpr int log_pages_max = 1000;
// The greatest number of entities whose last number is cached.
constexpr std::size_t remembered_max = 200'000;

}  // namespace

// Creates the tables. `position` is the order of all events. `last` keeps the number of the newest
// event when events are deleted.
void store::make_tables() {
  file_.execute(R"sql(
    BEGIN IMMEDIATE;
    CREATE TABLE types(
      id INTEGER PRIMARY KEY,
      name TEXT NOT NULL,
      version INTEGER NOT NULL,
      description TEXT NOT NULL,
      UNIQUE(name, version, description));
    CREATE TABLE entities(
      id INTEGER PRIMARY KEY,
      name TEXT NOT NULL UNIQUE,
      last INTEGER NOT NULL);
    CREATE TABLE events(
      position INTEGER PRIMARY KEY AUTOINCREMENT,
      entity INTEGER NOT NULL REFERENCES entities(id),
      sequence INTEGER NOT NULL,
      type INTEGER NOT NULL REFERENCES types(id),
      bytes BLOB NOT NULL,
      UNIQUE(entity, sequence));
    CREATE TABLE snapshots(
      entity INTEGER NOT NULL REFERENCES entities(id),
      sequence INTEGER NOT NULL,
      type INTEGER NOT NULL REFERENCES types(id),
      bytes BLOB NOT NULL,
      PRIMARY KEY(entity, sequence)) WITHOUT ROWID;
    PRAGMA application_id = 1667330932;
    PRAGMA user_version = 1;
    COMMIT;
  )sql");
}

struct store::statements {
  explicit statements(database& database)
      : begin(database.prepare("BEGIN")),
        commit(database.prepare("COMMIT")),
        roll_back(database.prepare("ROLLBACK")),
        entity(database.prepare("SELECT id, max(last, coalesce((SELECT max(sequence) FROM events "
                                "WHERE entity = id), 0)) FROM entities WHERE name = ?")),
        new_entity(database.prepare("INSERT INTO entities(name, last) VALUES(?, 0)")),
        keep_last(database.prepare("UPDATE entities SET last = ? WHERE id = ?")),
        event(database.prepare(
            "INSERT INTO events(entity, sequence, type, bytes) VALUES(?, ?, ?, ?)")),
        events(database.prepare("SELECT sequence, type, bytes FROM events WHERE entity = ? "
                                "AND sequence > ? ORDER BY sequence LIMIT ?")),
        type(database.prepare("SELECT name, version, description FROM types WHERE id = ?")),
        type_id(database.prepare(
            "SELECT id FROM types WHERE name = ? AND version = ? AND description = ?")),
        new_type(database.prepare("INSERT INTO types(name, version, description) VALUES(?, ?, ?)")),
        snapshot(database.prepare("INSERT OR REPLACE INTO snapshots(entity, sequence, type, bytes) "
                                  "VALUES(?, ?, ?, ?)")),
        old_snapshots(
            database.prepare("DELETE FROM snapshots WHERE entity = ?1 AND sequence NOT IN "
                             "(SELECT sequence FROM snapshots WHERE entity = ?1 "
                             "ORDER BY sequence DESC LIMIT ?2)")),
        newest_snapshot(database.prepare("SELECT sequence, type, bytes FROM snapshots "
                                         "WHERE entity = ? ORDER BY sequence DESC LIMIT 1")),
        old_events(database.prepare("DELETE FROM events WHERE entity = ? AND sequence <= ?")),
        names(database.prepare("SELECT name FROM entities WHERE name > ? AND (last > 0 OR EXISTS "
                               "(SELECT 1 FROM events WHERE entity = id)) "
                               "AND substr(name, 1, 13) <> 'casty.claims/' ORDER BY name LIMIT ?")),
        select_all(database.prepare("SELECT position, name, sequence, type, bytes FROM events "
                                    "JOIN entities ON entities.id = entity WHERE position > ? "
                                    "AND substr(name, 1, 13) <> 'casty.claims/' "
                                    "ORDER BY position LIMIT ?")) {}

  statement begin;
  statement commit;
  statement roll_back;
  statement entity;
  statement new_entity;
  statement keep_last;
  statement event;
  statement events;
  statement type;
  statement type_id;
  statement new_type;
  statement snapshot;
  statement old_snapshots;
  statement newest_snapshot;
  statement old_events;
  statement names;
  statement select_all;
};

void store::statements_deleter::operator()(statements* statement) const noexcept {
  delete statement;
}

store::store(const std::string& path, const sqlite_options& options, const char* vfs,
             const stream_limits& limits)
    : file_(path, vfs),
      streams_(file_, limits),
      check_(file_),
      purge_(file_, streams_, limits),
      checkpoint_at_(log_pages_max),
      waits_for_disk_(options.waits_for_disk) {
  prepare_file(options, limits);
  if (vfs == nullptr) {  // otherwise the paths are not of this machine
    file_.remember_files();
  }
  sql_.reset(new statements(file_));
  streams_.open();
  contents_ = contents_of(file_);
}

// Checks that the file belongs to casty, before anything is written.
void store::prepare_file(const sqlite_options& options, const stream_limits& limits) {
  file_.execute("PRAGMA locking_mode = EXCLUSIVE");
  const bool is_empty = file_.number("SELECT count(*) FROM sqlite_schema") == 0;
  const std::int64_t owner = file_.number("PRAGMA application_id");
  if (owner != application_id && !(is_empty && owner == 0)) {
    throw failure(errc::corrupt, file_.path() + ": it is not a journal of casty", true);
  }
  if (const std::int64_t version = file_.number("PRAGMA user_version"); version > layout_version) {
    throw failure(errc::unavailable,
                  file_.path() + ": it was written by a newer version of casty (layout " +
                      std::to_string(version) + ")",
                  true);
  }
  streams_.check_log();
  scrubber_.attach(file_, file_);
  if (is_empty) {
    file_.execute("PRAGMA auto_vacuum = INCREMENTAL");
  } else {
    purge_.start_within(limits.quiet_time);  // the last process may have ended before its purge
  }
  // So many changed pages stay in memory until the commit. A query on a full disk depends on that.
  file_.execute("PRAGMA cache_spill = 4000");
  if (const std::string mode = file_.text("PRAGMA journal_mode = WAL"); mode != "wal") {
    throw failure(
        errc::unavailable,
        file_.path() + ": write-ahead logging is not possible (journal_mode is " + mode + ")",
        true);
  }
  file_.execute(options.waits_for_disk ? "PRAGMA synchronous = FULL"
                                       : "PRAGMA synchronous = NORMAL");
  if (owner != application_id) {
    make_tables();
  } else if (file_.number("PRAGMA page_count") * file_.number("PRAGMA page_size") >
             limits.checked_at_once_bytes) {
    file_.execute("PRAGMA cell_size_check = ON");  // operations may reach a page before the check
    // The first pages of these tables are at the beginning of the file.
    file_.execute(
        "SELECT min(id) FROM types; SELECT min(id) FROM entities; SELECT min(position) FROM "
        "events");
    check_.start_after(limits.check_delay);
  } else if (const std::string found = file_.text("PRAGMA quick_check(1)"); found != "ok") {
    throw failure(errc::corrupt, file_.path() + ": " + found, true);
  }
  file_.take_checkpoints();
  file_.execute("BEGIN IMMEDIATE; COMMIT");  // takes the lock, and keeps it
}

void store::begin_step() noexcept {
  if (progress_ != nullptr) {
    progress_->begin_step();
  }
}

void store::prepare_write() {
  has_writes_ = true;
  streams_.prepare_log();
}

void store::begin() {
  begin_step();
  sql_->begin.bind().step();
}

// Events are acknowledged after this check, so the next process will find them.
void store::commit() {
  try {
    streams_.before_commit();
    sql_->commit.bind().step();
  } catch (const failure& failed) {
    if (has_writes_ || failed.code() != errc::full) {
      throw;
    }
    roll_back();  // queries have only moved streams, so their replies stay true
  }
  if (std::exchange(has_list_, false) && !waits_for_disk_) {
    file_.sync_log();
  }
  file_.check_files();
  streams_.after_commit();
  if (std::exchange(has_writes_, false)) {
    purge_.note_write(streams_.take_deletions() || has_deleted_);
    has_deleted_ = false;
  }
}

// A backup continues only while no deleted data is due. The file shrinks when nothing else is due.
void store::work_in_background() {
  begin_step();
  if (streams_.has_backups()) {
    if (!purge_.is_due() && !streams_.has_erased_rows()) {
      return streams_.continue_backup(!purge_.has_failed());
    }
  } else if (check_.is_due() && !purge_.delays_end()) {
    if (const std::optional<error> damage = check_.step()) {
      streams_.set_damaged(*damage);
    }
    return;
  }
  try {
    remove_deleted_data();
  } catch (const failure& failed) {
    roll_back();
    if (failed.is_final()) {
      throw;
    }
    purge_.fail(failed.code());
    return;
  }
  after_commit();
}

void store::remove_deleted_data() {
  if (purge_.is_due()) {
    purge_.step();
  } else if (streams_.has_erased_rows()) {
    has_writes_ = true;
    begin();
    streams_.delete_erased_rows();
    commit();
  } else {
    purge_.shrink();
  }
}

// After a failed checkpoint, everything stays in the log, where it is equally safe. The next
// attempt follows when the log has grown by as much again. A disk that has failed to sync is not
// trusted any more.
void store::after_commit() {
  if (file_.log_pages() < checkpoint_at_) {
    return;
  }
  begin_step();
  bool is_done = false;
  try {
    is_done = file_.checkpoint();
  } catch (const failure& failed) {
    if (failed.is_final() || failed.code() == errc::corrupt) {
      throw;
    }
  }
  checkpoint_at_ = is_done ? log_pages_max : file_.log_pages() + log_pages_max;
}

bool store::roll_back() noexcept {
  has_writes_ = has_deleted_ = false;
  streams_.roll_back();
  entities_.clear();
  ids_.clear();
  types_.clear();
  if (file_.in_transaction()) {
    try {
      sql_->roll_back.bind().step();
    } catch (const error&) {  // SQLite has rolled back already
    }
  }
  return true;
}

store::known_entity* store::find(std::string_view name) {
  if (const auto known = entities_.find(name); known != entities_.end()) {
    return &known->second;
  }
  execution row = sql_->entity.bind(name);
  if (!row.step()) {
    return nullptr;
  }
  if (entities_.size() >= remembered_max) {
    entities_.clear();
  }
  const known_entity found{row.number(0), static_cast<std::uint64_t>(row.number(1))};
  return &entities_.emplace(name, found).first->second;
}

store::known_entity& store::find_or_make(std::string_view name) {
  if (known_entity* found = find(name)) {
    return *found;
  }
  sql_->new_entity.bind(name).step();
  return entities_.emplace(name, known_entity{file_.last_row(), 0}).first->second;
}

std::int64_t store::id_of(const stored_type& type) {
  const wire::type_label& label = type.label();
  if (const auto known = ids_.find(&label); known != ids_.end()) {
    return known->second;
  }
  execution row = sql_->type_id.bind(label.name, std::int64_t{label.version}, label.description);
  const bool is_known = row.step();
  std::int64_t id = is_known ? row.number(0) : 0;
  if (!is_known) {
    sql_->new_type.bind(label.name, std::int64_t{label.version}, label.description).step();
    id = file_.last_row();
  }
  ids_.emplace(&label, id);
  return id;
}

const stored_type& store::type_at(std::int64_t id) {
  if (const auto known = types_.find(id); known != types_.end()) {
    return known->second;
  }
  execution row = sql_->type.bind(id);
  if (!row.step()) {
    throw failure(errc::corrupt,
                  file_.path() + ": an event has the unknown type " + std::to_string(id), false);
  }
  const stored_type found({row.text(0), static_cast<std::uint32_t>(row.number(1)), row.text(2)});
  return types_.emplace(id, found).first->second;
}

stored_value store::value_in(const execution& row, const stored_type& type, int column) {
  const byte_view bytes = row.bytes(column);
  return {type, std::vector<std::byte>(bytes.begin(), bytes.end())};
}

journal_status store::run(const detail::append_request& request) {
  const auto& [entity, previous, events, writer] = request;
  known_entity& known = find_or_make(entity);
  if (previous != known.last) {
    return detail::conflict_after(previous, std::to_string(known.last + 1) + " is the next");
  }
  std::uint64_t sequence = previous;
  for (const stored_value& each : events) {
    sql_->event
        .bind(known.id, static_cast<std::int64_t>(++sequence), id_of(each.type),
              byte_view(each.bytes))
        .step();
  }
  known.last = sequence;
  return {};
}

event_page store::run(const detail::load_request& request) {
  const auto& [entity, previous, count_max] = request;
  event_page page;
  const known_entity* known = find(entity);
  if (known == nullptr) {
    return page;
  }
  page.last = known->last;
  struct row_of_event {
    std::int64_t type;
    std::vector<std::byte> bytes;
  };
  std::vector<row_of_event> rows;
  execution row = sql_->events.bind(known->id, stored_bound(previous), stored_bound(count_max));
  detail::page_budget budget;
  while (row.step() && budget.takes(row.bytes(2).size())) {
    const auto sequence = static_cast<std::uint64_t>(row.number(0));
    page.first = rows.empty() ? sequence : page.first;
    if (sequence != page.first + rows.size()) {
      page.status = {errc::corrupt, file_.path() + ": event " +
                                        std::to_string(page.first + rows.size()) + " is missing"};
      return page;
    }
    const byte_view bytes = row.bytes(2);
    rows.push_back({row.number(1), std::vector<std::byte>(bytes.begin(), bytes.end())});
  }
  page.events.reserve(rows.size());
  for (row_of_event& each : rows) {
    page.events.push_back({type_at(each.type), std::move(each.bytes)});
  }
  return page;
}

journal_status store::run(const detail::save_request& request) {
  const auto& [entity, snapshot, keep] = request;
  const std::int64_t id = find_or_make(entity).id;
  sql_->snapshot
      .bind(id, static_cast<std::int64_t>(snapshot.sequence), id_of(snapshot.state.type),
            byte_view(snapshot.state.bytes))
      .step();
  sql_->old_snapshots.bind(id, std::int64_t{keep}).step();
  has_deleted_ = true;  // the new snapshot may also replace one with the same number
  return {};
}

snapshot_result store::run(const detail::find_request& request) {
  snapshot_result reply;
  const known_entity* entity = find(request.entity);
  if (entity == nullptr) {
    return reply;
  }
  execution row = sql_->newest_snapshot.bind(entity->id);
  if (row.step()) {
    const auto sequence = static_cast<std::uint64_t>(row.number(0));
    reply.newest = stored_snapshot{sequence, value_in(row, type_at(row.number(1)), 2)};
  }
  return reply;
}

journal_status store::run(const detail::delete_request& request) {
  if (request.may_skip) {
    known_entity& skipping = find_or_make(request.entity);
    skipping.last = std::max(skipping.last, request.sequence);
  } else if (const known_entity* plain = find(request.entity);
             plain == nullptr || plain->last == 0) {
    if (const std::optional<std::string> type = streams_.type_of(request.entity)) {
      return {errc::bad_argument,
              "delete_to cannot delete the events of '" + request.entity +
                  "', because they belong to the replicated type '" + *type +
                  "'; let the entity delete them, with snapshots.deletes_events"};
    }
  }
  if (const known_entity* entity = find(request.entity)) {
    // After the events are deleted, no other table contains this number.
    sql_->keep_last.bind(static_cast<std::int64_t>(entity->last), entity->id).step();
    sql_->old_events.bind(entity->id, stored_bound(request.sequence)).step();
    has_deleted_ = has_deleted_ || file_.changed_rows() != 0;
  }
  return {};
}

event_stream_page store::run(const detail::read_request& request) {
  event_stream_page page;
  execution row =
      sql_->select_all.bind(stored_bound(request.previous), stored_bound(request.count_max));
  detail::page_budget budget;
  while (row.step() && budget.takes(row.bytes(4).size())) {
    const stored_type& type = type_at(row.number(3));
    page.events.push_back({static_cast<std::uint64_t>(row.number(0)), std::string(row.text(1)),
                           static_cast<std::uint64_t>(row.number(2)), value_in(row, type, 4)});
  }
  return page;
}

entity_page store::run(const detail::list_request& request) {
  entity_page page;
  execution row =
      sql_->names.bind(std::string_view(request.previous), stored_bound(request.count_max));
  while (row.step()) {
    page.entities.emplace_back(row.text(0));
  }
  return page;
}

event_page store::run(const copy_request<detail::load_request>& request) {
  const known_entity* plain = find(request.request.entity);
  return plain != nullptr && plain->last != 0
             ? detail::refusal<event_page>(streams::entity_outside_streams(request.request.entity))
             : streams_.run(request);
}

void store::reply(const back_up_store& request, journal_status status,
                  reply_to<journal_status> done) {
  if (status.failed()) {
    return done.tell(std::move(status));
  }
  purge_.start_within({});
  streams_.queue_backup(request, std::move(done));
}

}  // namespace casty::sqlite
