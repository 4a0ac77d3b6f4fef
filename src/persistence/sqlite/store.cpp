#include "persistence/sqlite/store.hpp"

#include <utility>

#include "core/error_detail.hpp"
#include "persistence/commit_times.hpp"
#include "persistence/derived_snapshots.hpp"
#include "persistence/numbers.hpp"
#include "persistence/page_budget.hpp"
#include "persistence/sqlite/plain_tables.hpp"
#include "persistence/sqlite/step_deadline.hpp"
#include "persistence/sqlite/store_statements.hpp"
#include "persistence/streams/change_rules.hpp"

namespace casty::sqlite {

namespace {

using detail::stored_bound;

// A checkpoint is made when the log has so many pages, as by default in SQLite.
constexpr int log_pages_max = 1000;
// The greatest number of entities whose last number is cached.
constexpr std::size_t remembered_max = 200'000;

}  // namespace

void store::statements_deleter::operator()(statements* statement) const noexcept {
  delete statement;
}

store::store(const std::string& path, const sqlite_options& options, const char* vfs,
             const stream_limits& limits)
    : limits_(limits),
      file_(path, vfs),
      streams_(file_, limits),
      check_(file_, [this](std::int64_t& stream) { return streams_.verify_next(stream); }),
      purge_(file_, streams_, limits),
      checkpoint_at_(log_pages_max),
      waits_for_disk_(options.waits_for_disk) {
  if (limits.reopen_delay) {
    file_.expect_reconnects();
  }
  open_or_replace_file();
  contents_ = contents_of(file_);
  notes_ = notes_in(file_);
}

// A new process may read a log that it cannot confirm. This one knows that the log is in doubt.
void store::reopen() {
  release_statements({errc::unavailable, file_.path() + ": it is opened again"});
  damage_.clear();
  file_.reconnect();
  open_or_replace_file();
  file_.sync_log();
  checkpoint_at_ = log_pages_max;
}

void store::open_or_replace_file() {
  try {
    open_file();
  } catch (const failure& failed) {
    if (failed.code() != errc::corrupt) {
      throw;
    }
    file_.keep_log_at_close();  // otherwise the next attempt may find an intact, older file
    if (!limits_.replaces_damaged_file || !may_replace(file_)) {
      throw;
    }
    const std::string_view text = detail::detail_of(failed);
    damage_ = text.substr(0, text.find("; ", file_.path().size()));  // its remedies do not apply
  }
  if (awaits_replacement()) {
    replace_damaged_file();
  }
}

void store::open_file() {
  if (progress_ != nullptr) {
    file_.report_to(*progress_);
  }
  prepare_file();
  if (!file_.real_path().empty()) {
    file_.remember_files();
  }
  has_checksums_ = add_checksum_columns(file_);
  has_times_ = has_checksums_ && add_time_column(file_);
  sql_.reset(new statements(file_, {has_checksums_, has_times_}, {has_checksums_, false}));
  predecessor_ = predecessor_of(file_);
  streams_.open();
}

// Checks that the file belongs to casty, before anything is written.
void store::prepare_file() {
  file_.execute("PRAGMA locking_mode = EXCLUSIVE");
  const bool is_new = !check_journal_file(file_);
  if (!is_new && !limits_.opens_archive && is_unused_archive(file_)) {
    throw failure(errc::bad_argument,
                  file_.path() +
                      ": it is an archive, not a journal; start the nodes with new files and "
                      "awaits_import, and run: casty cluster import",
                  true);
  }
  scrubber_.attach(file_, file_);
  if (is_new) {
    file_.execute("PRAGMA auto_vacuum = INCREMENTAL");
  } else {
    purge_.start_within(limits_.quiet_time);  // the last process may have ended before its purge
  }
  // So many changed pages stay in memory until the commit. A query on a full disk depends on that.
  file_.execute("PRAGMA cache_spill = 4000");
  if (const std::string mode = file_.text("PRAGMA journal_mode = WAL"); mode != "wal") {
    throw failure(
        errc::unavailable,
        file_.path() + ": write-ahead logging is not possible (journal_mode is " + mode + ")",
        true);
  }
  file_.execute(waits_for_disk_ ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL");
  if (is_new) {
    create_plain_tables(file_);
  } else if (file_.number("PRAGMA page_count") * file_.number("PRAGMA page_size") >
             limits_.checked_at_once_bytes) {
    file_.execute("PRAGMA cell_size_check = ON");  // operations may reach a page before the check
    // The first pages of these tables are at the beginning of the file.
    file_.execute(
        "SELECT min(id) FROM types; SELECT min(id) FROM entities; SELECT min(position) FROM "
        "events");
  } else {
    file_.run_check("integrity_check");
  }
  check_.start_after(is_new ? limits_.check_interval : limits_.check_delay);
  file_.take_checkpoints();
  file_.execute("BEGIN IMMEDIATE; COMMIT");  // takes the lock, and keeps it
  if (waits_for_disk_) {
    log_buffer_.attach(file_);
  }
}

bool store::awaits_replacement() noexcept {
  if (const std::string found = file_.take_damage();
      !found.empty() && damage_.empty() && limits_.replaces_damaged_file && may_replace(file_)) {
    damage_ = file_.path() + ": " + found;
    streams_.findings().add_damage({});
  }
  return !damage_.empty();
}

void store::replace_damaged_file() {
  if (!may_replace(file_)) {  // it has got plain data since
    throw failure(errc::corrupt, damage_, true);
  }
  const replacement done = replace_file(file_, damage_, limits_);
  release_statements({errc::corrupt, std::exchange(damage_, {})});
  streams_.note_replacement(done);
  try {
    file_.reopen();
    open_file();
  } catch (const error& failed) {
    throw failure(failed.code(), detail::detail_of(failed), true);
  }
}

void store::release_statements(const journal_status& status) {
  streams_.close(status);
  sql_.reset();
  mark_.reset();
}

void store::require_plain_data() const {
  if (predecessor_.may_have_plain_data) {
    throw failure(errc::corrupt,
                  file_.path() + ": it has replaced the damaged file " + predecessor_.kept_file +
                      ", which may have had events without replicas; restore a backup, or run: "
                      "casty journal accept-loss --file PATH",
                  false);
  }
}

void store::prepare(const describe_store& /*request*/) {
  if (awaits_replacement()) {
    replace_damaged_file();
  }
  has_writes_ = true;
  streams_.create_tables();
}

void store::begin_step() noexcept {
  if (progress_ != nullptr) {
    progress_->begin_step();
  }
}

// See `is_write_ahead_log_damaged` for the empty log. A write may still fit into the log of a full
// disk.
void store::prepare_write() {
  has_writes_ = true;
  const std::uint64_t earlier_checkpoints = file_.checkpoints();
  streams_.prepare_log();
  if (mark_ || !waits_for_disk_ || file_.real_path().empty()) {
    return;
  }
  try {
    if (file_.checkpoints() == earlier_checkpoints) {
      file_.empty_log();
    }
    mark_.emplace(file_);
  } catch (const failure& failed) {
    if (failed.code() != errc::full) {
      throw;
    }
  }
}

void store::begin() {
  begin_step();
  sql_->begin.bind().step();
}

// Events are acknowledged after this check, so the next process will find them.
void store::commit() {
  try {
    streams_.before_commit();
    if (mark_) {
      mark_->before_commit();
    }
    log_buffer_.commit(sql_->commit);
    if (mark_) {
      mark_->after_commit();
    }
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
  if (!damage_.empty()) {
    return streams_.fail_backups({errc::corrupt, damage_});
  }
  if (streams_.has_backups()) {
    if (!purge_.is_due() && !streams_.has_erased_rows()) {
      if (!streams_.continue_backup(!purge_.has_failed())) {
        check_.start_after({});
      }
      return;
    }
  } else if (check_.is_due() && !purge_.delays_end()) {
    return continue_check();
  }
  try {
    remove_deleted_data();
  } catch (const failure& failed) {
    roll_back();
    purge_.fail(failed.code());
    if (failed.is_final()) {
      throw;
    }
    return;
  }
  after_commit();
}

void store::continue_check() {
  try {
    if (const auto damage = check_.step(step_deadline(limits_.step_time))) {
      streams_.note_damage(*damage);
    }
  } catch (const failure& failed) {
    if (failed.code() == errc::corrupt && !awaits_replacement()) {
      throw;
    }
    return;
  }
  if (!check_.deadline()) {
    streams_.findings().check_ended();
    check_.start_after(limits_.check_interval);
  }
}

void store::remove_deleted_data() {
  if (purge_.is_due()) {
    purge_.step();
  } else if (streams_.has_erased_rows()) {
    has_writes_ = true;
    begin();
    streams_.delete_erased_rows();
    commit();
  } else if (streams_.is_behind()) {
    begin();
    streams_.continue_indexing();
    commit();
  } else {
    purge_.shrink();
  }
}

// After a failed checkpoint, everything stays in the log, where it is equally safe. The next
// attempt follows when the log has grown by as much again.
void store::after_commit() {
  if (file_.log_pages() < checkpoint_at_) {
    return;
  }
  begin_step();
  bool is_done = false;
  try {
    is_done = file_.checkpoint();
  } catch (const failure& failed) {
    if (failed.is_final() || (failed.code() == errc::corrupt && !awaits_replacement())) {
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
  if (sql_ == nullptr) {  // the file could not be opened again
    return true;
  }
  if (file_.in_transaction()) {
    try {
      sql_->roll_back.bind().step();
    } catch (const error&) {  // SQLite has rolled back already
    }
  }
  (void)awaits_replacement();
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
  if (entities_.size() >= remembered_max) {
    entities_.clear();
  }
  return entities_.emplace(name, known_entity{file_.last_row(), 0}).first->second;
}

const store::known_type& store::find_or_make(const stored_type& type) {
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
  return ids_.emplace(&label, known_type{type, id, checksum_of_type(label)}).first->second;
}

const store::known_type& store::type_at(std::int64_t id) {
  if (const auto known = types_.find(id); known != types_.end()) {
    return known->second;
  }
  execution row = sql_->type.bind(id);
  if (!row.step()) {
    throw failure(errc::corrupt,
                  file_.path() + ": an event has the unknown type " + std::to_string(id), false);
  }
  const stored_type found({row.text(0), static_cast<std::uint32_t>(row.number(1)), row.text(2)});
  return types_.emplace(id, known_type{found, id, checksum_of_type(found.label())}).first->second;
}

void store::insert(statement& to, std::string_view entity, std::int64_t id, std::uint64_t sequence,
                   const stored_value& value) {
  const known_type& type = find_or_make(value.type);
  const auto number = static_cast<std::int64_t>(sequence);
  const byte_view bytes(value.bytes);
  const value_key key{entity, sequence, type.checksum};
  if (has_times_ && &to == &sql_->event) {
    to.bind(id, number, type.id, bytes, key.checksum(bytes), detail::seconds_of(value.time)).step();
  } else if (has_checksums_) {
    to.bind(id, number, type.id, bytes, key.checksum(bytes)).step();
  } else {
    to.bind(id, number, type.id, bytes).step();
  }
}

stored_value store::value_in(const execution& row, std::string_view entity) {
  const known_type& type = type_at(row.number(1));
  const value_key key{entity, static_cast<std::uint64_t>(row.number(0)), type.checksum};
  const byte_view bytes = key.checked_bytes(file_, row, 2);
  return {type.type, {bytes.begin(), bytes.end()}, detail::time_at(row.number(4))};
}

journal_status store::run(const detail::append_request& request) {
  require_plain_data();
  const auto& [entity, previous, events, writer] = request;
  known_entity& known = find_or_make(entity);
  if (previous != known.last) {
    return detail::conflict_after(previous, std::to_string(known.last + 1) + " is the next");
  }
  std::uint64_t sequence = previous;
  for (const stored_value& each : events) {
    insert(sql_->event, entity, known.id, ++sequence, each);
  }
  known.last = sequence;
  return {};
}

event_page store::run(const detail::load_request& request) {
  require_plain_data();
  const auto& [entity, previous, count_max, is_step] = request;
  const step_deadline deadline = is_step ? step_deadline(limits_.load_time) : step_deadline();
  event_page page;
  const known_entity* known = find(entity);
  if (known == nullptr) {
    return page;
  }
  page.last = known->last;
  std::vector<stored_value> rows;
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
    rows.push_back(value_in(row, entity));
    if (deadline.has_passed()) {
      break;
    }
  }
  page.events = std::move(rows);
  return page;
}

journal_status store::run(const detail::save_request& request) {
  require_plain_data();
  const auto& [entity, snapshot, keep, writer] = request;
  const std::int64_t id = find_or_make(entity).id;
  insert(sql_->snapshot, entity, id, snapshot.sequence, snapshot.state);
  sql_->old_snapshots.bind(id, std::int64_t{keep}).step();
  // The new snapshot may also replace one with the same number.
  has_deleted_ = has_deleted_ || !detail::is_derived_snapshot(snapshot.state);
  return {};
}

snapshot_result store::run(const detail::find_request& request) {
  require_plain_data();
  snapshot_result reply;
  const known_entity* entity = find(request.entity);
  if (entity == nullptr) {
    return reply;
  }
  execution row = sql_->newest_snapshot.bind(entity->id);
  if (row.step()) {
    const auto sequence = static_cast<std::uint64_t>(row.number(0));
    reply.newest = stored_snapshot{sequence, value_in(row, request.entity)};
  }
  return reply;
}

journal_status store::run(const detail::delete_request& request) {
  require_plain_data();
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
  require_plain_data();
  event_stream_page page;
  execution row =
      sql_->select_all.bind(stored_bound(request.previous), stored_bound(request.count_max));
  detail::page_budget budget;
  while (row.step() && budget.takes(row.bytes(2).size())) {
    page.events.push_back({static_cast<std::uint64_t>(row.number(5)), std::string(row.text(6)),
                           static_cast<std::uint64_t>(row.number(0)), value_in(row, row.text(6))});
  }
  return page;
}

entity_page store::run(const detail::list_request& request) {
  require_plain_data();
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
