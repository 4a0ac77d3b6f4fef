#include "journal_source.hpp"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <system_error>

#include <boost/json/parse.hpp>

#include "node_client.hpp"
#include "observe/journal_views.hpp"
#include "os/cleanup_guard.hpp"
#include "os/file_locks.hpp"
#include "os/files.hpp"
#include "persistence/sqlite/store.hpp"

namespace tool {

namespace {

namespace filesystem = std::filesystem;

constexpr char sqlite_header[] = "SQLite format 3";

[[noreturn]] void fail_journal(const std::string& path, int code) {
  throw std::runtime_error(path + ": " + std::generic_category().message(code));
}

struct temporary_folder {
  temporary_folder() {
    if (const int code = casty::os::create_unique_folder(path); code != 0) {
      fail_journal(path, code);
    }
    guard.emplace([this] { filesystem::remove_all(path); });
  }
  temporary_folder(const temporary_folder&) = delete;
  temporary_folder& operator=(const temporary_folder&) = delete;
  ~temporary_folder() {
    std::error_code ignored;
    filesystem::remove_all(path, ignored);
  }

  std::string path = filesystem::temp_directory_path() / "casty-journal-XXXXXX";
  std::optional<casty::os::cleanup_guard> guard;
};

// Opening a journal applies its log and may migrate it, so only a copy stays untouched. The lock
// keeps programs out meanwhile.
void copy_closed_file(const std::string& path, const std::string& copy) {
  if (filesystem::exists(path) &&
      (!filesystem::is_regular_file(path) || filesystem::is_empty(path))) {
    throw std::runtime_error(path + " is not a journal of casty");
  }
  constexpr auto for_reading = casty::os::lock_mode::shared;
  const casty::os::descriptor file = casty::os::open_for_lock(path.c_str(), for_reading);
  if (!file) {
    fail_journal(path, errno);
  }
  if (casty::os::set_lock(file, for_reading) != 0) {
    throw std::runtime_error(path + " is open in a program; leave out --file to ask that program");
  }
  // SQLite would take a file of one byte for an empty database.
  std::string header(sizeof(sqlite_header), '\0');
  std::ifstream content(path, std::ios::binary);
  header.resize(content.read(header.data(), std::ssize(header)).gcount());
  if (header != std::string_view(sqlite_header, sizeof(sqlite_header))) {
    throw std::runtime_error(path + " is not a journal of casty, or its beginning is damaged");
  }
  for (const char* const suffix : {"", "-wal"}) {
    if (const std::string part = filesystem::canonical(path).string() + suffix;
        filesystem::exists(part)) {
      if (std::error_code failed; !filesystem::copy_file(part, copy + suffix, failed)) {
        throw std::runtime_error(part + " cannot be copied to the temporary folder (" +
                                 failed.message() + "); name one with enough space in TMPDIR");
      }
      filesystem::permissions(copy + suffix, filesystem::perms::owner_all);
    }
  }
}

// Errors name the file of the user, not the copy.
std::string with_path(std::string text, const std::string& copy, const std::string& path) {
  for (std::size_t at = text.find(copy); at != std::string::npos;
       at = text.find(copy, at + path.size())) {
    text.replace(at, copy.size(), path);
  }
  return text;
}

class closed_journal {
 public:
  explicit closed_journal(const std::string& path) : path_(path), store_(open_copy()) {}

  boost::json::object get(const std::string& target) {
    try {
      const std::string reply = casty::observe::closed_file_json(
          system_, store_, casty::observe::query(target), casty::duration::seconds(60));
      return boost::json::parse(with_path(reply, copy_, "the file"), {}, {.max_depth = 2048})
          .as_object();
    } catch (const casty::observe::query_failure& failed) {
      throw std::runtime_error(with_path(failed.reason, copy_, path_));
    }
  }

 private:
  casty::journal open_copy() const {
    copy_closed_file(path_, copy_);
    try {
      return casty::sqlite::open_journal(copy_, {.waits_for_disk = false}, nullptr,
                                         {.replaces_damaged_file = false, .opens_archive = true});
    } catch (const casty::error& failed) {
      const std::string text = failed.what();
      throw std::runtime_error(with_path(text.substr(text.find(' ') + 1), copy_, path_));
    }
  }

  std::string path_;
  temporary_folder folder_;
  std::string copy_ = folder_.path + "/journal";
  casty::journal store_;
  casty::actor_system system_{{.workers = 1}};
};

}  // namespace

journal_source open_journal(const arguments& asked) {
  if (!asked.path.empty()) {
    return [file = std::make_shared<closed_journal>(asked.path)](const std::string& target) {
      return file->get(target);
    };
  }
  return [program = node_client::of_program(asked.node),
          name = casty::observe::percent_encoded(asked.journal)](const std::string& target) {
    return program.get(target + "&journal=" + name);
  };
}

}  // namespace tool
