#include "archive/archive_writer.hpp"

#include <algorithm>
#include <string_view>

#include "persistence/commit_times.hpp"
#include "persistence/numbers.hpp"
#include "persistence/sqlite/store.hpp"

namespace casty::archive {

namespace {

using detail::stored_bound;

constexpr std::size_t cached_entities_max = 32'768;
// One sync at the end would stall the journals on the same disk.
constexpr std::size_t unsynced_bytes_max = std::size_t{16} << 20U;

}  // namespace

archive_writer::open_file::open_file(const std::string& path)
    : file(path, nullptr),
      find_entity(
          file.prepare("SELECT id, last, max(last, coalesce((SELECT max(sequence) FROM events "
                       "WHERE entity = id), 0)) FROM entities WHERE name = ?")),
      add_entity(file.prepare("INSERT INTO entities(name, last) VALUES(?, ?)")),
      add_event(file.prepare("INSERT INTO events(entity, sequence, type, bytes, committed_at) "
                             "VALUES(?, ?, ?, ?, nullif(?, 0))")),
      add_snapshot(
          file.prepare("INSERT INTO snapshots(entity, sequence, type, bytes) VALUES(?, ?, ?, ?)")) {
  file.execute("PRAGMA synchronous = OFF; PRAGMA journal_mode = OFF; PRAGMA cache_size = -8192");
}

archive_writer::archive_writer(const std::string& path) : unfinished_(path) {
  (void)sqlite::store(unfinished_.path(), {.waits_for_disk = false}, nullptr, {});  // the tables
  open_ = std::make_unique<open_file>(unfinished_.path());
  insert(open_->add_event, find_or_add(std::string(manifest_entity)).id, 1,
         stored_value::of(archive_head()));
  open_->file.execute("BEGIN");
}

// The column `last` has the number of the deleted events.
archive_writer::known_entity& archive_writer::find(const std::string& entity) {
  if (entities_.size() >= cached_entities_max) {
    entities_.clear();
  }
  const auto [known, is_new] = entities_.try_emplace(entity);
  if (is_new) {
    if (sqlite::execution row = open_->find_entity.bind(std::string_view(entity)); row.step()) {
      known->second = {
          row.number(0),
          {static_cast<std::uint64_t>(row.number(1)), static_cast<std::uint64_t>(row.number(2))}};
    }
  }
  return known->second;
}

archive_writer::known_entity& archive_writer::find_or_add(const std::string& entity,
                                                          std::uint64_t deleted) {
  known_entity& known = find(entity);
  if (known.id == 0) {
    open_->add_entity.bind(std::string_view(entity), stored_bound(deleted)).step();
    known = {open_->file.last_row(), {deleted, deleted}};
    ++added_entities_;
  }
  return known;
}

std::int64_t archive_writer::id_of(const stored_type& type) {
  const std::int64_t id = std::ranges::find(types_, type) - types_.begin() + 1;
  if (id > std::ssize(types_)) {
    const wire::type_label& label = type.label();
    open_->file.prepare("INSERT INTO types VALUES(?, ?, ?, ?)")
        .bind(id, label.name, std::int64_t{label.version}, label.description)
        .step();
    types_.push_back(type);
  }
  return id;
}

void archive_writer::insert(sqlite::statement& to, std::int64_t entity, std::uint64_t sequence,
                            const stored_value& value) {
  const std::int64_t type = id_of(value.type);
  const byte_view bytes(value.bytes);
  if (&to == &open_->add_event) {
    to.bind(entity, stored_bound(sequence), type, bytes, detail::seconds_of(value.time)).step();
  } else {
    to.bind(entity, stored_bound(sequence), type, bytes).step();
  }
  constexpr std::size_t row_bytes = 32;
  unsynced_bytes_ += row_bytes + value.bytes.size();
  if (unsynced_bytes_ > unsynced_bytes_max) {
    unsynced_bytes_ = 0;
    unfinished_.sync();
  }
}

bool archive_writer::append(const std::string& entity, std::uint64_t sequence,
                            const stored_value& event) {
  known_entity& known = find_or_add(entity, sequence - 1);
  if (sequence != known.range.last + 1) {
    return false;
  }
  insert(open_->add_event, known.id, ++known.range.last, event);
  digests_.add_event(static_cast<std::uint64_t>(open_->file.last_row()), entity, sequence,
                     event.type, event.bytes);
  return true;
}

void archive_writer::restart_at(const std::string& entity, std::uint64_t sequence) {
  known_entity& known = find_or_add(entity, sequence);
  if (known.range.deleted == sequence && known.range.last == sequence) {
    return;
  }
  archive_digests removed;
  sqlite::statement events =
      open_->file.prepare("SELECT position, sequence, type, bytes FROM events WHERE entity = ?");
  for (sqlite::execution row = events.bind(known.id); row.step();) {
    removed.add_event(static_cast<std::uint64_t>(row.number(0)), entity,
                      static_cast<std::uint64_t>(row.number(1)),
                      types_.at(static_cast<std::size_t>(row.number(2) - 1)), row.bytes(3));
  }
  digests_.events.count -= removed.events.count;
  digests_.events.sum -= removed.events.sum;
  open_->file.prepare("DELETE FROM events WHERE entity = ?").bind(known.id).step();
  open_->file.prepare("UPDATE entities SET last = ? WHERE id = ?")
      .bind(stored_bound(sequence), known.id)
      .step();
  known.range = {sequence, sequence};
}

event_range archive_writer::range_of(const std::string& entity) { return find(entity).range; }

void archive_writer::finish_entity(const std::string& entity,
                                   const std::optional<stored_snapshot>& snapshot) {
  const known_entity& known = find(entity);
  digests_.add_entity(entity, known.range);
  if (snapshot) {
    insert(open_->add_snapshot, known.id, snapshot->sequence, snapshot->state);
    digests_.add_snapshot(entity, *snapshot);
  }
}

void archive_writer::publish(manifest content) {
  if (added_entities_ != digests_.entities.count + 1) {
    throw error(errc::corrupt, "a journal has events of entities that it does not list");
  }
  content.digests = digests_;
  const stored_value stored = stored_value::of(content);
  const std::int64_t id = find(std::string(manifest_entity)).id;
  insert(open_->add_event, id, 2, stored);
  insert(open_->add_event, id, 3, stored_value::of(digest_of_manifest(stored)));
  open_->file.execute("COMMIT");
  open_.reset();
  unfinished_.publish();
}

}  // namespace casty::archive
