#include "persistence/sqlite/file_notes.hpp"

#include <cstdint>
#include <string_view>
#include <variant>

#include "persistence/sqlite/plain_tables.hpp"
#include "persistence/sqlite/stream_catalog.hpp"

namespace casty::sqlite {

namespace {

// The row has the name, the version and the description, from this column on.
stored_type label_in(const execution& row, int column) {
  return stored_type(
      {row.text(column), static_cast<std::uint32_t>(row.number(column + 1)), row.text(column + 2)});
}

std::int64_t checksum_of_note(std::string_view name, const stored_value& content) {
  return value_key{name, 0, checksum_of_type(content.type.label())}.checksum(content.bytes);
}

void add_notes(database& file, file_notes& found) {
  statement notes =
      file.prepare("SELECT name, bytes, checksum, type, version, description FROM notes");
  for (execution row = notes.bind(); row.step();) {
    const byte_view bytes = row.bytes(1);
    const stored_value content{label_in(row, 3), {bytes.begin(), bytes.end()}};
    if (row.number(2) == checksum_of_note(row.text(0), content)) {
      found.notes.emplace(row.text(0), content);
    }
  }
}

void add_labels(database& file, file_notes& found) {
  statement types = file.prepare("SELECT name, version, description FROM types");
  for (execution row = types.bind(); row.step();) {
    found.labels.push_back(label_in(row, 0));
  }
  if (stream_catalog::exists_in(file)) {
    for (const auto& [id, row] : stream_catalog(file).read()) {
      if (const auto* const type = std::get_if<stored_type>(&row)) {
        found.labels.push_back(*type);
      }
    }
  }
  found.has_all_labels = true;
}

}  // namespace

file_notes notes_in(database& file) {
  file_notes found;
  try {
    if (file.has_table("notes")) {
      add_notes(file, found);
      add_labels(file, found);
    }
  } catch (const error&) {
    found.has_all_labels = false;
  }
  return found;
}

void write_note(database& file, const save_note_request& request) {
  const wire::type_label& label = request.content.type.label();
  file.execute(
      "CREATE TABLE IF NOT EXISTS notes(name TEXT PRIMARY KEY, bytes BLOB, checksum INTEGER, "
      "type TEXT, version INTEGER, description TEXT) WITHOUT ROWID");
  file.prepare("INSERT OR REPLACE INTO notes VALUES(?, ?, ?, ?, ?, ?)")
      .bind(std::string_view(request.name), byte_view(request.content.bytes),
            checksum_of_note(request.name, request.content), label.name,
            std::int64_t{label.version}, label.description)
      .step();
}

}  // namespace casty::sqlite
