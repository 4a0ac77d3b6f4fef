#include "persistence/postgres/store.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "persistence/numbers.hpp"

namespace casty::postgres {

namespace {

using detail::stored_bound;

// Increases with each change of what `make_tables` creates, including functions, because it runs
// only once.
constexpr std::int64_t layout_version = 2;
constexpr std::int64_t page_bytes_max = event_journal::page_bytes_max;
constexpr std::size_t append_bytes_max = 8'000'000;  // of one statement
constexpr std::chrono::milliseconds lock_timeout_max{5'000};
constexpr std::chrono::milliseconds reconnect_pause_min{100};
constexpr std::chrono::milliseconds reconnect_pause_max{1000};

// Names are stored as bytes: any name is valid, and names are sorted by their bytes.
//
// `append` stores events of several entities, each named once, and returns a number for each: see
// `append_result`. It holds a lock until it is committed, so positions become visible in order.
constexpr const char* make_tables = R"sql(
  BEGIN;
  SELECT pg_advisory_xact_lock(7161121870142);
  CREATE SCHEMA IF NOT EXISTS casty;
  CREATE TABLE IF NOT EXISTS casty.layout(version bigint NOT NULL);
  DELETE FROM casty.layout;
  INSERT INTO casty.layout VALUES(2);
  CREATE TABLE IF NOT EXISTS casty.types(
    id serial PRIMARY KEY,
    name bytea NOT NULL,
    version bigint NOT NULL,
    description bytea NOT NULL,
    UNIQUE(name, version, description));
  CREATE TABLE IF NOT EXISTS casty.entities(
    id bigserial PRIMARY KEY,
    name bytea NOT NULL UNIQUE,
    last bigint NOT NULL);
  CREATE TABLE IF NOT EXISTS casty.events(
    position bigserial PRIMARY KEY,
    entity bigint NOT NULL REFERENCES casty.entities(id),
    sequence bigint NOT NULL,
    type integer NOT NULL REFERENCES casty.types(id),
    bytes bytea NOT NULL,
    UNIQUE(entity, sequence));
  CREATE TABLE IF NOT EXISTS casty.snapshots(
    entity bigint NOT NULL REFERENCES casty.entities(id),
    sequence bigint NOT NULL,
    type integer NOT NULL REFERENCES casty.types(id),
    bytes bytea NOT NULL,
    PRIMARY KEY(entity, sequence));
  CREATE TABLE IF NOT EXISTS casty.writers(
    name bytea PRIMARY KEY,
    epoch bigint NOT NULL);
  CREATE OR REPLACE FUNCTION casty.append(
      writers bytea[], epochs bigint[], names bytea[], last_known bigint[], counts bigint[],
      places integer[], sequences bigint[], types integer[], payloads bytea[])
    RETURNS integer[] AS $$
    DECLARE
      asked record;
      found_id bigint;
      ids bigint[];
      results integer[];
    BEGIN
      PERFORM pg_advisory_xact_lock(7161121870143);
      FOR asked IN SELECT * FROM unnest(writers, epochs, names, last_known, counts)
                     AS each(writer, epoch, name, after, added) LOOP
        found_id := NULL;
        IF EXISTS (SELECT FROM casty.writers AS known
                     WHERE known.name = asked.writer AND known.epoch > asked.epoch) THEN
          results := results || 2;
        ELSE
          UPDATE casty.entities SET last = last + asked.added
            WHERE name = asked.name AND last = asked.after RETURNING id INTO found_id;
          IF found_id IS NULL AND asked.after = 0 THEN
            INSERT INTO casty.entities(name, last) VALUES(asked.name, asked.added)
              ON CONFLICT DO NOTHING RETURNING id INTO found_id;
          END IF;
          results := results || (found_id IS NULL)::integer;
        END IF;
        ids := ids || coalesce(found_id, 0);
      END LOOP;
      INSERT INTO casty.events(entity, sequence, type, bytes)
        SELECT ids[place], sequence, type, payload
          FROM unnest(places, sequences, types, payloads) WITH ORDINALITY
            AS event(place, sequence, type, payload, number)
          WHERE ids[place] <> 0 ORDER BY number;
      RETURN results;
    END
  $$ LANGUAGE plpgsql;
  CREATE OR REPLACE FUNCTION casty.admit(writer bytea, new_epoch bigint) RETURNS boolean AS $$
    BEGIN
      PERFORM pg_advisory_xact_lock(7161121870143);
      INSERT INTO casty.writers VALUES(writer, new_epoch)
        ON CONFLICT(name) DO UPDATE SET epoch = new_epoch WHERE writers.epoch < new_epoch;
      RETURN (SELECT epoch FROM casty.writers WHERE name = writer) = new_epoch;
    END
  $$ LANGUAGE plpgsql;
  CREATE OR REPLACE FUNCTION casty.delete_events(named bytea, up_to bigint) RETURNS void AS $$
    DELETE FROM casty.events
      WHERE entity = (SELECT id FROM casty.entities WHERE name = named) AND sequence <= up_to
  $$ LANGUAGE sql;
  CREATE OR REPLACE FUNCTION casty.save_snapshot(named bytea, number bigint, of_type integer,
                                                 state bytea, keep bigint) RETURNS void AS $$
    DECLARE
      found_id bigint;
    BEGIN
      INSERT INTO casty.entities(name, last) VALUES(named, 0) ON CONFLICT DO NOTHING;
      SELECT id INTO found_id FROM casty.entities WHERE name = named;
      INSERT INTO casty.snapshots(entity, sequence, type, bytes)
        VALUES(found_id, number, of_type, state)
        ON CONFLICT(entity, sequence) DO UPDATE SET type = of_type, bytes = state;
      DELETE FROM casty.snapshots WHERE entity = found_id AND sequence NOT IN
        (SELECT sequence FROM casty.snapshots WHERE entity = found_id
           ORDER BY sequence DESC LIMIT keep);
    END
  $$ LANGUAGE plpgsql;
  COMMIT;
)sql";

// The statements that are prepared when a connection begins. Those that write are functions:
// otherwise, preparing them would wait for any session that has locked a table.
struct statement {
  const char* name;
  const char* sql;
};
constexpr statement statements[] = {
    {"append", "SELECT unnest(casty.append($1, $2, $3, $4, $5, $6, $7, $8, $9))"},
    {"admit", "SELECT casty.admit($1, $2)"},
    {"load",
     "SELECT last, sequence, type, bytes FROM casty.entities LEFT JOIN LATERAL ("
     "SELECT sequence, type, bytes, sum(octet_length(bytes)) OVER (ORDER BY sequence) AS upto "
     "FROM (SELECT * FROM casty.events WHERE entity = entities.id AND sequence > $2 "
     "ORDER BY sequence LIMIT $3) AS few) AS summed "
     "ON upto <= $4 OR upto = octet_length(bytes) WHERE name = $1 ORDER BY sequence"},
    {"save_snapshot", "SELECT casty.save_snapshot($1, $2, $3::bigint::integer, $4, $5)"},
    {"load_snapshot",
     "SELECT sequence, type, bytes FROM casty.snapshots WHERE entity = (SELECT id FROM "
     "casty.entities WHERE name = $1) ORDER BY sequence DESC LIMIT 1"},
    {"delete_events", "SELECT casty.delete_events($1, $2)"},
    {"list_entities",
     "SELECT name FROM casty.entities WHERE name > $1 AND last > 0 "
     "AND name NOT LIKE 'casty.claims/%' ORDER BY name LIMIT $2"},
    {"read",
     "SELECT position, name, sequence, type, bytes FROM ("
     "SELECT *, sum(octet_length(bytes)) OVER (ORDER BY position) AS upto "
     "FROM (SELECT * FROM casty.events WHERE position > $1 AND entity <> ALL (ARRAY("
     "SELECT id FROM casty.entities WHERE name >= 'casty.claims/' AND name < 'casty.claims0'"
     ")) ORDER BY position LIMIT $2) AS few"
     ") AS summed JOIN casty.entities ON entities.id = entity "
     "WHERE upto <= $3 OR upto = octet_length(bytes) ORDER BY position"},
};

enum append_result { stored, not_next, replaced };

// The server adds up the bytes of so many rows, before it drops those that do not fit on a page.
[[nodiscard]] std::int64_t page_rows(std::size_t count_max) noexcept {
  return static_cast<std::int64_t>(std::min<std::size_t>(count_max, 10'000));
}

}  // namespace

store::store(const std::string& conninfo, const postgres_options& options)
    : conninfo_(conninfo), options_(options) {
  connect();
}

void store::connect() {
  server_.emplace(conninfo_, options_.timeout);
  const bool has_tables = look_for_tables();
  if (options_.exclusive) {
    end_former_sessions();
    take_lock();
  }
  if (!has_tables) {
    server_->execute(make_tables);
  }
  // A reply means that events are on the disk, even if the database is configured otherwise.
  server_->execute(
      "SELECT set_config('synchronous_commit', 'on', false) "
      "WHERE current_setting('synchronous_commit') = 'off'");
  // A transaction holds the lock for appends. If this process stops in the middle, for example
  // because the machine fails, others get the lock after this time.
  server_->execute(
      "SET idle_in_transaction_session_timeout = 10000; SET tcp_keepalives_idle = 5; "
      "SET tcp_keepalives_interval = 2; SET tcp_keepalives_count = 3");
  // A page consists of the next rows of an index. For a table that was not analyzed yet, the server
  // would instead collect and sort all rows for each page.
  server_->execute("SET enable_bitmapscan = off");
  for (const auto& [name, sql] : statements) {
    server_->prepare(name, sql);
  }
  reconnect_pause_ = {};
  knows_types_ = false;
  ids_.clear();
  types_.clear();
}

// All tables are created in one transaction, including `layout`. If they exist, the user of the
// journal does not need the right to create tables.
bool store::look_for_tables() {
  const rows tables = server_->ask("SELECT to_regclass('casty.layout') IS NOT NULL");
  if (!tables.truth(0, 0)) {
    return false;
  }
  const rows found = server_->ask("SELECT version FROM casty.layout");
  if (found.count() != 1 || found.number(0, 0) > layout_version) {
    throw failure(errc::unavailable,
                  "the journal in the schema casty was written by a newer version of casty", true);
  }
  return found.number(0, 0) == layout_version;
}

// The server may not have noticed that a connection was lost. Its process then keeps the lock of
// this journal, or waits for it. The lock, the process number and the start time together prove
// that the process has served this journal.
void store::end_former_sessions() {
  constexpr const char* find =
      "SELECT pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND "
      "(classid::bigint << 32) + objid::bigint = 7161121870144) AND pg_terminate_backend(pid) "
      "FROM pg_stat_activity WHERE pid = $1 AND "
      "(extract(epoch FROM backend_start) * 1000000)::bigint = $2";
  std::erase_if(sessions_, [this](const session& each) {
    parameters values;
    values.add(each.pid).add(each.started_us);
    return server_->ask(find, values).count() == 0;
  });
  const rows session = server_->ask(
      "SELECT pid, (extract(epoch FROM backend_start) * 1000000)::bigint FROM pg_stat_activity "
      "WHERE pid = pg_backend_pid()");
  if (session.count() == 1) {
    sessions_.push_back({session.number(0, 0), session.number(0, 1)});
  }
}

// Takes the lock on the connection that writes. If this process dies, the server releases the lock
// only after it has run or dropped the last statements of the process.
void store::take_lock() {
  // Shorter than the timeout of the journal, which would end the connection.
  const std::int64_t timeout_ms = std::min<std::int64_t>(
      lock_timeout_max.count(), options_.timeout.count() / 1'000'000 * 3 / 4 + 1);
  server_->execute(("SET lock_timeout = " + std::to_string(timeout_ms)).c_str());
  try {
    (void)server_->ask("SELECT pg_advisory_lock(7161121870144)");
  } catch (const error&) {
    if (!server_->is_good()) {
      throw;
    }
    throw failure(errc::unavailable, "another process has the journal in the schema casty", false);
  }
  server_->execute("RESET lock_timeout");
}

// Connects again if the connection is lost. Attempts are limited while the server cannot be
// reached, because each one may take long.
void store::need_connection() {
  if (server_ && server_->is_good()) {
    return;
  }
  if (std::chrono::steady_clock::now() < reconnect_at_) {
    throw failure(errc::unavailable, "the connection is lost: " + loss_reason_, false);
  }
  try {
    connect();
  } catch (const std::exception& failed) {
    lose(failed.what());
    throw;
  }
}

void store::lose(std::string_view reason) {
  server_.reset();
  loss_reason_ = reason;
  reconnect_pause_ = std::clamp(reconnect_pause_ * 2, reconnect_pause_min, reconnect_pause_max);
  reconnect_at_ = std::chrono::steady_clock::now() + reconnect_pause_;
}

void store::need_types() {
  need_connection();
  if (knows_types_) {
    return;
  }
  read_types(*server_);
  knows_types_ = true;
}

void store::read_types(connection& from) {
  const rows rows = from.ask("SELECT id, name, version, description FROM casty.types");
  for (int row = 0; row < rows.count(); ++row) {
    const auto id = static_cast<std::int32_t>(rows.number(row, 0));
    const stored_type type(
        {rows.text(row, 1), static_cast<std::uint32_t>(rows.number(row, 2)), rows.text(row, 3)});
    types_.insert_or_assign(id, type);
    ids_.insert_or_assign(&type.label(), id);
  }
}

std::int32_t store::id_of(const stored_type& type) {
  need_types();
  if (const auto known = ids_.find(&type.label()); known != ids_.end()) {
    return known->second;
  }
  const wire::type_label& label = type.label();
  parameters named;
  named.add(label.name).add(std::int64_t{label.version}).add(label.description);
  (void)server_->ask(
      "INSERT INTO casty.types(name, version, description) VALUES($1, $2, $3) "
      "ON CONFLICT DO NOTHING",
      named);
  const rows found = server_->ask(
      "SELECT id FROM casty.types WHERE name = $1 AND version = $2 AND description = $3", named);
  const auto id = static_cast<std::int32_t>(found.number(0, 0));
  ids_.emplace(&label, id);
  types_.emplace(id, type);
  return id;
}

// Another process may have written a type since the types were read. This connection is still
// receiving results, so a short connection of its own reads the types again.
stored_value store::value_in(const rows& rows, int row, int type, int bytes) {
  const auto id = static_cast<std::int32_t>(rows.number(row, type));
  auto known = types_.find(id);
  if (known == types_.end()) {
    connection other(conninfo_, options_.timeout);
    read_types(other);
    known = types_.find(id);
  }
  if (known == types_.end()) {
    throw failure(errc::corrupt, "an event has the unknown type " + std::to_string(id), false);
  }
  const byte_view value = rows.bytes(row, bytes);
  return {known->second, std::vector<std::byte>(value.begin(), value.end())};
}

void store::prepare(const detail::append_request& request) {
  for (const stored_value& each : request.events) {
    (void)id_of(each.type);
  }
}
void store::prepare(const detail::save_request& request) {
  (void)id_of(request.snapshot.state.type);
}
void store::prepare(const detail::load_request&) { need_types(); }
void store::prepare(const detail::find_request&) { need_types(); }
void store::prepare(const detail::read_request&) { need_types(); }

void store::begin() {
  is_commit_sent_ = false;
  appends_ = {};
  appended_.reset();
  need_connection();
  server_->begin_pipeline();
  server_->send("BEGIN ISOLATION LEVEL READ COMMITTED");  // reads what others commit meanwhile
}

void store::sent() {
  send_appends();
  is_commit_sent_ = true;
  server_->send("COMMIT");
  server_->sync();
  (void)server_->receive();
}

void store::commit() {
  // After an error, a COMMIT rolls back, and reports no error.
  if (server_->receive().command() != "COMMIT") {
    throw failure(errc::unavailable, "the transaction was rolled back", false);
  }
  is_commit_sent_ = false;
  if (!server_->end_pipeline()) {
    server_.reset();  // the transaction is committed nevertheless
  }
}

bool store::roll_back() noexcept {
  if (!server_) {
    return true;
  }
  const bool is_ended = server_->end_pipeline();
  const bool is_undone = is_ended ? !server_->has_committed() : !is_commit_sent_;
  is_commit_sent_ = false;
  if (is_ended && server_->leave_transaction()) {
    return is_undone;
  }
  if (server_->has_timed_out()) {
    lose("the server does not respond");  // so a new connection would not help now
  } else {
    server_.reset();
  }
  return is_undone;
}

void store::send(const detail::append_request& request) {
  if (appends_.names.contains(request.entity) || appends_.bytes > append_bytes_max) {
    send_appends();
  }
  appends_.add(request);
  for (const stored_value& each : request.events) {
    appends_.types.push_back(id_of(each.type));
  }
}

void store::append_group::add(const detail::append_request& request) {
  static const journal_writer none;
  const journal_writer& writer = request.writer ? *request.writer : none;
  names.insert(request.entity);
  writers.emplace_back(std::as_bytes(std::span(writer.group)));
  epochs.push_back(stored_bound(writer.epoch));
  entities.emplace_back(std::as_bytes(std::span(request.entity)));
  previous.push_back(stored_bound(request.previous));
  counts.push_back(static_cast<std::int64_t>(request.events.size()));
  std::uint64_t sequence = std::min(request.previous, detail::number_max);
  for (const stored_value& each : request.events) {
    places.push_back(static_cast<std::int32_t>(entities.size()));
    sequences.push_back(stored_bound(++sequence));
    payloads.emplace_back(each.bytes);
    bytes += each.bytes.size();
  }
}

void store::send_appends() {
  if (appends_.entities.empty()) {
    return;
  }
  parameters values;
  values.add(appends_.writers).add(appends_.epochs).add(appends_.entities).add(appends_.previous);
  values.add(appends_.counts).add(appends_.places).add(appends_.sequences).add(appends_.types);
  values.add(appends_.payloads);
  server_->send_prepared("append", values);
  appends_ = {};
}

void store::send_statement(const char* name, const parameters& values) {
  send_appends();
  server_->send_prepared(name, values);
}

journal_status store::run(const detail::append_request& request) {
  if (!appended_ || next_appended_ == appended_->count()) {
    appended_.emplace(server_->receive());
    next_appended_ = 0;
  }
  switch (appended_->number(next_appended_++, 0)) {
    case stored:
      return {};
    case replaced:
      return detail::replaced_writer(*request.writer);
    default:
      return detail::conflict_after(request.previous, "the entity has a different last event");
  }
}

void store::send(const detail::admit_request& request) {
  parameters values;
  values.add(std::string_view(request.writer.group)).add(stored_bound(request.writer.epoch));
  send_statement("admit", values);
}

journal_status store::run(const detail::admit_request& request) {
  return server_->receive().truth(0, 0) ? journal_status()
                                        : detail::replaced_writer(request.writer);
}

void store::send(const detail::load_request& request) {
  parameters values;
  values.add(std::string_view(request.entity)).add(stored_bound(request.previous));
  values.add(page_rows(request.count_max)).add(page_bytes_max);
  // An entity without events gives one row, with `last` and nulls.
  send_statement("load", values);
}

event_page store::run(const detail::load_request&) {
  event_page page;
  const rows rows = server_->receive();
  for (int row = 0; row < rows.count(); ++row) {
    page.last = static_cast<std::uint64_t>(rows.number(row, 0));
    if (rows.is_null(row, 1)) {
      break;
    }
    const auto sequence = static_cast<std::uint64_t>(rows.number(row, 1));
    page.first = row == 0 ? sequence : page.first;
    if (sequence != page.first + page.events.size()) {
      page.status = {errc::corrupt,
                     "event " + std::to_string(page.first + page.events.size()) + " is missing"};
      return page;
    }
    page.events.push_back(value_in(rows, row, 2, 3));
  }
  return page;
}

void store::send(const detail::save_request& request) {
  const auto& [entity, snapshot, keep] = request;
  parameters values;
  values.add(std::string_view(entity)).add(static_cast<std::int64_t>(snapshot.sequence));
  values.add(std::int64_t{id_of(snapshot.state.type)}).add(byte_view(snapshot.state.bytes));
  values.add(std::int64_t{keep});
  send_statement("save_snapshot", values);
}

journal_status store::run(const detail::save_request&) {
  (void)server_->receive();
  return {};
}

void store::send(const detail::find_request& request) {
  parameters values;
  values.add(std::string_view(request.entity));
  send_statement("load_snapshot", values);
}

snapshot_result store::run(const detail::find_request&) {
  snapshot_result reply;
  const rows found = server_->receive();
  if (found.count() != 0) {
    reply.newest =
        stored_snapshot{static_cast<std::uint64_t>(found.number(0, 0)), value_in(found, 0, 1, 2)};
  }
  return reply;
}

void store::send(const detail::delete_request& request) {
  parameters values;
  values.add(std::string_view(request.entity)).add(stored_bound(request.sequence));
  send_statement("delete_events", values);
}

journal_status store::run(const detail::delete_request&) {
  (void)server_->receive();
  return {};
}

void store::send(const detail::list_request& request) {
  parameters values;
  values.add(std::string_view(request.previous)).add(stored_bound(request.count_max));
  send_statement("list_entities", values);
}

entity_page store::run(const detail::list_request&) {
  entity_page page;
  const rows rows = server_->receive();
  for (int row = 0; row < rows.count(); ++row) {
    page.entities.emplace_back(rows.text(row, 0));
  }
  return page;
}

void store::send(const detail::read_request& request) {
  parameters values;
  values.add(stored_bound(request.previous)).add(page_rows(request.count_max)).add(page_bytes_max);
  send_statement("read", values);
}

event_stream_page store::run(const detail::read_request&) {
  event_stream_page page;
  const rows rows = server_->receive();
  for (int row = 0; row < rows.count(); ++row) {
    page.events.push_back(
        {static_cast<std::uint64_t>(rows.number(row, 0)), std::string(rows.text(row, 1)),
         static_cast<std::uint64_t>(rows.number(row, 2)), value_in(rows, row, 3, 4)});
  }
  return page;
}

}  // namespace casty::postgres
