#include "archive_check.hpp"

#include <stdexcept>
#include <string>
#include <vector>

#include "archive/archive_reader.hpp"
#include "core/error_detail.hpp"
#include "observe/json_text.hpp"
#include "output.hpp"
#include "runtime/services/printable_text.hpp"

namespace tool {

namespace {

bool is_archive(const std::string& path) {
  try {
    casty::sqlite::database file(path, casty::sqlite::for_reading());
    casty::sqlite::statement types = file.prepare("SELECT name FROM types NOT INDEXED");
    for (casty::sqlite::execution row = types.bind(); row.step();) {
      if (row.text(0).starts_with(casty::archive::manifest_entity)) {
        return true;
      }
    }
    return false;
  } catch (const casty::error&) {
    return false;  // the check of the journal cannot read the file either, and names the reason
  }
}

std::string printable_line(std::string_view text) {
  std::string line;
  casty::detail::append_printable(line, text);
  return line;
}

std::string archive_text(const casty::archive::manifest& content, bool is_json) {
  std::vector<std::string> types;
  std::string text = "The checksums match. The archive of '" + content.system + "' has: ";
  for (const casty::sharding::storage_layout& each : content.types) {
    text += (types.empty() ? "" : ", ") + each.type;
    types.push_back(each.type);
  }
  return is_json ? casty::observe::json_object(
                       {{"archive_of", casty::observe::json_string(content.system)},
                        {"types", casty::observe::json_strings(types)}})
                 : printable_line(text);
}

}  // namespace

// The counts include the description of the archive, as those of a journal would.
bool check_archive(const arguments& asked) {
  if (asked.path.empty() || !is_archive(asked.path)) {
    return false;
  }
  try {
    casty::archive::archive_reader archive(asked.path);
    while (archive.continue_check()) {
    }
    if (archive.content() == nullptr) {
      return false;
    }
    archive.check_pages();
    const std::string entities = std::to_string(archive.digests().entities.count + 1);
    const std::string events = std::to_string(archive.digests().events.count + 3);
    print(archive_text(*archive.content(), asked.is_json) + '\n' +
          (asked.is_json
               ? casty::observe::json_object(
                     {{"entities", entities}, {"events", events}, {"damaged", "0"}})
               : "entities: " + entities + ", events: " + events + ", damaged entities: 0") +
          '\n');
    return true;
  } catch (const casty::error& failed) {
    throw std::runtime_error(printable_line(casty::detail::detail_of(failed)));
  }
}

}  // namespace tool
