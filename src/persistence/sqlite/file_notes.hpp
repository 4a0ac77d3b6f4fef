/// @file
/// The table `notes`: see `stream_source::note`.
///
/// They are not plain snapshots, because a damaged file with plain rows is never rebuilt. A rebuilt
/// file lacks the table.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

struct save_note_request {
  std::string name;
  stored_value content;
};

struct file_notes {
  std::map<std::string, stored_value> notes = {};
  std::vector<stored_type> labels = {};  // of all values that the file has or had
  bool has_all_labels = false;
};

/// Only reads. It leaves out what is damaged, which the readers of the data report.
[[nodiscard]] file_notes notes_in(database& file);
/// Runs within a transaction.
void write_note(database& file, const save_note_request& request);

}  // namespace casty::sqlite
