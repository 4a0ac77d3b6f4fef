#include "ledger/journal/node_files.hpp"

#include <cerrno>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "casty/persistence/sqlite_journal.hpp"

#include "ledger/bytes.hpp"
#include "ledger/journal/place.hpp"

namespace ledger {

namespace {

namespace fs = std::filesystem;

// Files are named `node-2-of-3.sqlite`, so that each one shows whether others are missing.
constexpr std::string_view name_begin = "node-";
constexpr std::string_view name_middle = "-of-";
constexpr std::string_view name_end = ".sqlite";

// The nodes of a killed run leave their cluster in order, which takes up to 10 s.
constexpr std::chrono::seconds unlock_timeout{30};
constexpr std::chrono::milliseconds unlock_poll_interval{100};

// Returns 0 for other files, and for the logs that SQLite creates.
unsigned nodes_in_name(const std::string& name) {
  const std::size_t middle = name.find(name_middle);
  unsigned nodes = 0;
  if (name.starts_with(name_begin) && middle != std::string::npos && name.ends_with(name_end)) {
    std::from_chars(name.data() + middle + name_middle.size(), name.data() + name.size(), nodes);
  }
  return nodes;
}

void refuse_other_files(const std::string& folder) {
  for (const fs::directory_entry& each : fs::directory_iterator(folder)) {
    if (!each.path().filename().string().starts_with(name_begin)) {
      throw file_error(folder + " is not the journal of a cluster: it contains " +
                       each.path().filename().string() + "; name a new folder");
    }
  }
}

// Also ensures that the file is a journal, before a node starts.
void wait_until_unlocked(const std::string& file, signals& stopped) {
  const auto deadline = std::chrono::steady_clock::now() + unlock_timeout;
  while (true) {
    try {
      (void)casty::sqlite_journal(file);
      return;
    } catch (const casty::error& failed) {
      const bool is_locked = std::string_view(failed.what()).find("is locked") != std::string::npos;
      if (!is_locked || std::chrono::steady_clock::now() > deadline) {
        throw;
      }
    }
    stopped.pause(unlock_poll_interval);
  }
}

}  // namespace

unsigned nodes_in(const std::string& folder) {
  std::error_code failed;
  const fs::directory_iterator files(folder, failed);
  if (failed && failed != std::errc::no_such_file_or_directory &&
      failed != std::errc::not_a_directory) {
    throw file_error(folder + ": " + failed.message());
  }
  for (const fs::directory_entry& each : files) {
    const unsigned nodes = nodes_in_name(each.path().filename().string());
    if (nodes != 0 && each.file_size() != 0) {
      return nodes;
    }
  }
  return 0;
}

node_files::folder_lock::~folder_lock() {
  if (descriptor_ >= 0) {
    ::close(descriptor_);
  }
}

void node_files::folder_lock::acquire(const std::string& folder) {
  std::error_code failed;
  if (fs::is_regular_file(folder, failed)) {
    throw file_error(folder + " is a file, but the journal of a cluster is a folder; name another");
  }
  fs::create_directory(folder, failed);
  if (failed) {
    throw file_error("cannot create " + folder + ": " + failed.message());
  }
  folder_lock locked;
  locked.descriptor_ = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (locked.descriptor_ < 0 || ::flock(locked.descriptor_, LOCK_EX | LOCK_NB) != 0) {
    const int error = errno;
    throw file_error("cannot use " + folder + ": " +
                     (error == EWOULDBLOCK ? "another process has locked it"
                                           : std::generic_category().message(error)));
  }
  std::swap(descriptor_, locked.descriptor_);
}

node_files::node_files(std::string folder, unsigned nodes, bool fresh, signals& stopped)
    : folder_(std::move(folder)), nodes_(nodes) {
  lock_.acquire(folder_);
  refuse_other_files(folder_);
  if (fresh && nodes_in(folder_) != 0) {
    put_aside(stopped);
  }
  if (const unsigned written_by = nodes_in(folder_); written_by != 0) {
    check_files(written_by);
  } else {
    create_files();
  }
  for (unsigned number = 1; number <= nodes_; ++number) {
    wait_until_unlocked(file_of(number), stopped);
  }
}

std::string node_files::file_of(unsigned number) const {
  return std::string(folder_)
      .append("/")
      .append(name_begin)
      .append(std::to_string(number))
      .append(name_middle)
      .append(std::to_string(nodes_))
      .append(name_end);
}

// A node that still ends would delete the log of its file by name, which is then that of a new
// file.
void node_files::put_aside(signals& stopped) {
  for (const fs::directory_entry& each : fs::directory_iterator(folder_)) {
    if (nodes_in_name(each.path().filename().string()) != 0) {
      wait_until_unlocked(each.path(), stopped);
    }
  }
  std::error_code failed;
  fs::rename(folder_, free_name_like(folder_), failed);
  if (failed) {
    throw file_error("cannot rename " + folder_ + ": " + failed.message());
  }
  lock_.acquire(folder_);
}

// All files exist before the first one has content, so a crash cannot make one appear lost.
void node_files::create_files() const {
  for (unsigned number = 1; number <= nodes_; ++number) {
    const std::string file = file_of(number);
    // A journal keeps the mode of an existing file, and gives it to its log.
    const int descriptor = ::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (descriptor < 0) {
      const int error = errno;
      throw file_error("cannot create " + file + ": " + std::generic_category().message(error));
    }
    ::close(descriptor);
  }
}

// A new cluster waits for all files of the earlier one, because any of them may be the newest.
void node_files::check_files(unsigned written_by) const {
  if (written_by != nodes_) {
    throw file_error(folder_ + " is the journal of " + std::to_string(written_by) +
                     " nodes; use --nodes " + std::to_string(written_by) + ", or --fresh");
  }
  for (unsigned number = 1; number <= nodes_; ++number) {
    if (!fs::exists(file_of(number))) {
      throw file_error(file_of(number) + " is missing; restore it, or begin anew with --fresh");
    }
  }
}

}  // namespace ledger
