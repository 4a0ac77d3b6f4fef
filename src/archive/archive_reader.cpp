#include "archive/archive_reader.hpp"

#include <algorithm>
#include <utility>

#include "core/error_detail.hpp"
#include "core/reject_if.hpp"
#include "persistence/commit_times.hpp"
#include "persistence/messages/message_format.hpp"
#include "persistence/numbers.hpp"
#include "persistence/page_budget.hpp"
#include "persistence/sqlite/file_check.hpp"
#include "persistence/sqlite/file_contents.hpp"
#include "persistence/sqlite/file_notes.hpp"
#include "persistence/sqlite/log_mark.hpp"
#include "persistence/sqlite/plain_tables.hpp"
#include "persistence/sqlite/stream_catalog.hpp"
#include "sharding/storage/pinned_files.hpp"

namespace casty::archive {

namespace {

constexpr std::int64_t id_of_journals = 0x63617374;  // "cast"
constexpr std::size_t scanned_bytes_max = std::size_t{4} << 20U;
constexpr std::size_t checked_entities_max = 4096;

std::uint64_t number_in(const sqlite::execution& row, int column) noexcept {
  return static_cast<std::uint64_t>(row.number(column));
}

}  // namespace

archive_reader::archive_reader(const std::string& path)
    : file_(path, sqlite::for_reading()),
      snapshot_(checked_file().prepare(
          "SELECT sequence, type, bytes FROM snapshots WHERE entity = (SELECT id FROM entities "
          "WHERE name = ?) ORDER BY sequence DESC LIMIT 1")),
      time_sql_(sqlite::has_time_column(file_) ? "stored.committed_at" : "NULL") {
  if (sqlite::stream_catalog::exists_in(file_)) {
    find_copies();
  }
  bool is_archive = false;
  sqlite::statement types = file_.prepare("SELECT id, name, version, description FROM types");
  for (sqlite::execution row = types.bind(); row.step();) {
    const wire::type_label label{row.text(1), static_cast<std::uint32_t>(row.number(2)),
                                 row.text(3)};
    types_.emplace(row.number(0), stored_type(label));
    is_archive = is_archive || label.name.starts_with(manifest_entity);
  }
  if (is_archive) {
    read_manifest();
  } else {
    check_pages();
    for (sqlite::file_check check(file_, {}, true); check.advance();) {
    }
  }
}

void archive_reader::check_pages() {
  if (const std::string found = file_.text("PRAGMA integrity_check(1)"); found != "ok") {
    fail("it is damaged: " + found);
  }
}

void archive_reader::fail(const std::string& reason) const {
  throw error(errc::corrupt, path() + ": " + reason);
}

void archive_reader::fail_if(bool is_wrong, const char* reason) const {
  if (is_wrong) {
    fail(reason);
  }
}

sqlite::database& archive_reader::checked_file() {
  fail_if(file_.number("PRAGMA application_id") != id_of_journals,
          "it is neither an archive nor a journal of casty");
  fail_if(file_.number("PRAGMA user_version") > 1, "it was written by a later release of casty");
  fail_if(file_.is_log_damaged(), "its write-ahead log is damaged");
  fail_if(sqlite::log_mark::is_log_lost(file_),
          "its write-ahead log is missing; put the -wal file beside it");
  return file_;
}

void archive_reader::find_copies() {
  const streams::journal_contents contents = sqlite::contents_of(file_);
  if (!contents.damage.empty()) {
    fail("it is damaged: " + contents.damage);
  }
  reject_if(!contents.has_plain_events,
            path() +
                ": it has one node's copies of replicated data, which may be outdated; "
                "start the nodes with their files, and run casty cluster export");
  for (const auto& each : contents.replicated) {
    if (each.has_entities) {
      copied_types_.push_back(each.name);
    }
  }
}

// A node also has the note if it has never used its own file.
std::map<std::string, std::set<std::string>> archive_reader::pinned_files() {
  std::map<std::string, std::set<std::string>> found;
  const sqlite::file_notes stored = sqlite::notes_in(file_);
  for (const std::string& type : sqlite::contents_of(file_).claims) {
    const auto note = stored.notes.find(std::string(sharding::pinned_files_prefix) + type);
    found[type] = note == stored.notes.end()
                      ? std::set<std::string>()
                      : sharding::decode_own<sharding::pinned_files>(note->second).addresses;
  }
  return found;
}

void archive_reader::read_manifest() {
  const entity_row entity{std::string(manifest_entity), {}};
  std::vector<stored_value> events;
  for (std::uint64_t previous = 0; previous < 3; ++previous) {
    event_page page = load(entity, previous);
    fail_if(page.events.empty(), "the archive is incomplete; export again");
    events.push_back(std::move(page.events.front()));
  }
  std::uint32_t format = 0;
  try {
    format = sharding::decode_own<archive_head>(events[0]).format;
    if (format == current_format &&
        sharding::decode_own<content_digest>(events[2]) == digest_of_manifest(events[1])) {
      manifest_ = sharding::decode_own<manifest>(events[1]);
    }
  } catch (const error& failed) {
    fail("the archive is damaged: " + std::string(detail::detail_of(failed)));
  }
  if (!manifest_) {
    fail(format > current_format ? "it was written by a later release of casty"
                                 : "the archive is damaged: its manifest has a wrong checksum");
  }
}

const stored_type& archive_reader::type_at(std::int64_t id) const {
  const auto found = types_.find(id);
  fail_if(found == types_.end(), "it is damaged: a value has an unknown type");
  return found->second;
}

std::uint64_t archive_reader::scan(std::uint64_t previous,
                                   const std::function<void(const event_row&)>& visit) {
  constexpr std::size_t row_bytes = 32;
  sqlite::statement events =
      file_.prepare("SELECT position, entity, name, sequence, type, bytes, " + time_sql_ +
                    " FROM events AS stored CROSS JOIN entities ON entities.id = entity "
                    "WHERE position > ? ORDER BY position");
  sqlite::execution row = events.bind(detail::stored_bound(previous));
  for (std::size_t bytes = 0; bytes < scanned_bytes_max && row.step();) {
    const event_row event{number_in(row, 0),
                          row.number(1),
                          row.text(2),
                          number_in(row, 3),
                          type_at(row.number(4)),
                          row.bytes(5),
                          detail::time_at(row.number(6))};
    fail_if(std::exchange(previous, event.position) >= event.position,
            "it is damaged: its events are out of order");
    bytes += row_bytes + event.entity.size() + event.bytes.size();
    if (event.entity != manifest_entity) {
      visit(event);
    }
  }
  return previous;
}

std::vector<entity_row> archive_reader::entities(std::string& from, std::size_t count_max) {
  sqlite::statement names = file_.prepare(
      "SELECT name, last, (SELECT min(sequence) FROM events WHERE entity = id), (SELECT "
      "max(sequence) FROM events WHERE entity = id) FROM entities WHERE name >= ? ORDER BY name");
  const std::string least = from;
  std::vector<entity_row> found;
  for (sqlite::execution row = names.bind(std::string_view(least));
       found.size() < count_max && row.step();) {
    const std::string_view name = row.text(0);
    const std::uint64_t first = number_in(row, 2);
    const std::uint64_t last = std::max(number_in(row, 1), number_in(row, 3));
    fail_if(name < from, "it is damaged: its names are out of order");
    from.assign(name).push_back('\0');
    if (last != 0 && name != manifest_entity) {
      found.push_back({std::string(name), {first == 0 ? last : first - 1, last}});
    }
  }
  return found;
}

std::optional<stored_snapshot> archive_reader::snapshot_of(std::string_view entity) {
  sqlite::execution row = snapshot_.bind(entity);
  if (!row.step()) {
    return std::nullopt;
  }
  const byte_view bytes = row.bytes(2);
  return stored_snapshot{number_in(row, 0), {type_at(row.number(1)), {bytes.begin(), bytes.end()}}};
}

// The check has covered the rows, but not the index. So the numbers come from the rows.
event_page archive_reader::load(const entity_row& entity, std::uint64_t previous) {
  sqlite::statement events = file_.prepare(
      "SELECT stored.sequence, stored.type, stored.bytes, stored.entity = found.entity, " +
      time_sql_ +
      " FROM events AS found CROSS JOIN events AS stored ON stored.position = found.position "
      "WHERE found.entity = (SELECT id FROM entities WHERE name = ?) AND found.sequence > ? "
      "ORDER BY found.sequence LIMIT 1024");
  event_page page;
  page.first = std::max(previous, entity.range.deleted) + 1;
  page.last = entity.range.last;
  detail::page_budget budget;
  sqlite::execution row =
      events.bind(std::string_view(entity.name), detail::stored_bound(previous));
  while (row.step() && budget.takes(row.bytes(2).size()) && row.number(3) != 0 &&
         number_in(row, 0) == page.first + page.events.size()) {
    const byte_view bytes = row.bytes(2);
    page.events.push_back(
        {type_at(row.number(1)), {bytes.begin(), bytes.end()}, detail::time_at(row.number(4))});
  }
  if (page.events.empty() && page.first <= page.last) {
    fail("it is damaged: an event of '" + entity.name + "' is missing");
  }
  return page;
}

void archive_reader::note_size(std::string_view entity, std::size_t bytes) {
  constexpr std::size_t record_bytes = 32;
  const std::size_t label = manifest_ ? entity.find('/') + 1 : 0;
  if (record_bytes + entity.size() - label + bytes > streams::record_bytes_max) {
    oversized_.emplace(entity);
  }
}

// An entity stores its open deliveries again before it deletes events.
void archive_reader::note_deliveries(const event_row& event) {
  if (event.type.label().name != wire::name_of<detail::messages_record>) {
    return;
  }
  detail::messages_record record;
  try {
    record = wire::decode_stored<detail::messages_record>(event.type.label(), event.bytes);
  } catch (const error& failed) {
    fail("an event of '" + std::string(event.entity) +
         "' is damaged, or from a later release: " + std::string(detail::detail_of(failed)));
  }
  const auto open = outboxes_.try_emplace(std::string(event.entity)).first;
  for (const std::uint64_t index : record.confirmed) {
    open->second.erase(index);
  }
  for (detail::stored_delivery& each : record.deliveries) {
    open->second[each.number.index] = std::move(each.type);
  }
  if (open->second.empty()) {
    outboxes_.erase(open);
  }
}

bool archive_reader::continue_check() {
  const std::uint64_t previous = checked_position_;
  checked_position_ = scan(previous, [this](const event_row& event) {
    digests_.add_event(event.position, event.entity, event.sequence, event.type, event.bytes);
    note_size(event.entity, event.bytes.size());
    note_deliveries(event);
  });
  if (checked_position_ != previous) {
    return true;
  }
  const std::vector<entity_row> rows = entities(unchecked_from_, checked_entities_max);
  for (const auto& [name, range] : rows) {
    digests_.add_entity(name, range);
    ranged_events_ += range.last - range.deleted;
    if (const std::optional<stored_snapshot> snapshot = snapshot_of(name)) {
      digests_.add_snapshot(name, *snapshot);
      note_size(name, snapshot->state.bytes.size());
    }
  }
  fail_if(rows.empty() && manifest_ && manifest_->digests != digests_,
          "the archive is damaged: its content does not match its checksums");
  fail_if(rows.empty() && ranged_events_ != digests_.events.count,
          "it is damaged: events are missing; see: casty journal check");
  return !rows.empty();
}

}  // namespace casty::archive
