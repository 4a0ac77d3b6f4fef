#include "persistence/sqlite/file_backup.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include <sqlite3.h>

#include "persistence/streams/change_rules.hpp"

namespace casty::sqlite {

namespace {

[[noreturn]] void fail_backup(const std::string& path, int code) {
  if (code == EEXIST) {
    throw error(errc::bad_argument, streams::backup_exists(path).detail);
  }
  throw error(code == ENOSPC || code == EDQUOT ? errc::full : errc::unavailable,
              path + ": the backup cannot be written: " + std::generic_category().message(code));
}

// SQLite would apply an old log to the new file.
std::string unused_backup_path(const std::string& path) {
  if (path.empty() || path.find('\0') != std::string::npos) {
    throw error(errc::bad_argument, "the path of a backup is empty, or contains a null character");
  }
  for (const std::string& each : {path, path + "-wal"}) {
    if (struct stat found = {}; ::lstat(each.c_str(), &found) == 0) {
      fail_backup(each, EEXIST);
    }
  }
  return std::filesystem::absolute(path);
}

// Fails if `to` exists. Some file systems have only one of the two functions.
void rename_to_unused(const std::string& from, const std::string& to) {
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0) {
    return;
  }
  if ((errno != EINVAL && errno != ENOSYS) || ::link(from.c_str(), to.c_str()) != 0) {
    fail_backup(to, errno);
  }
}

// Returns 0, or the error.
int sync_folder_of(const std::string& path) {
  const int folder =
      ::open(std::filesystem::path(path).parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) {
    return errno;
  }
  const int code = ::fsync(folder) == 0 ? 0 : errno;
  ::close(folder);
  return code;
}

}  // namespace

file_backup::temporary_file::temporary_file(const std::string& final_path)
    : path_(final_path + ".partial-XXXXXX"), descriptor_(::mkostemp(path_.data(), O_CLOEXEC)) {
  if (descriptor_ < 0) {
    fail_backup(final_path, errno);
  }
}

file_backup::temporary_file::~temporary_file() {
  ::close(descriptor_);
  ::unlink(path_.c_str());
  ::unlink((path_ + "-wal").c_str());
}

void file_backup::temporary_file::sync() const {
  if (::fdatasync(descriptor_) != 0) {
    fail_backup(path_, errno);
  }
}

void file_backup::finisher::operator()(sqlite3_backup* backup) const noexcept {
  ::sqlite3_backup_finish(backup);
}

file_backup::file_backup(database& source, const std::string& path)
    : path_(unused_backup_path(path)),
      temporary_(path_),
      copy_(std::make_unique<database>(temporary_.path(), nullptr)) {
  copy_->execute(
      "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF");
  backup_.reset(::sqlite3_backup_init(copy_->handle(), "main", source.handle(), "main"));
  if (backup_ == nullptr) {
    copy_->fail(::sqlite3_extended_errcode(copy_->handle()));
  }
}

// One sync at the end would stall the journal for as long as the disk needs for the whole file.
bool file_backup::step(std::size_t bytes) {
  constexpr std::size_t page_bytes = 4096;
  const int code = ::sqlite3_backup_step(backup_.get(), static_cast<int>(bytes / page_bytes + 1));
  if (code != SQLITE_OK && code != SQLITE_DONE) {
    backup_.reset();  // gives the connection the text of the error
    copy_->fail(code);
  }
  temporary_.sync();
  return code == SQLITE_DONE;
}

// Like its source, the copy has a write-ahead log, which needs a new connection.
database& file_backup::open_copy() {
  backup_.reset();
  copy_.reset();
  copy_ = std::make_unique<database>(temporary_.path(), nullptr);
  copy_->execute("PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = OFF");
  return *copy_;
}

void file_backup::publish() {
  copy_->empty_log();
  copy_.reset();
  temporary_.sync();
  rename_to_unused(temporary_.path(), path_);
  if (const int code = sync_folder_of(path_); code != 0) {
    ::unlink(path_.c_str());
    fail_backup(path_, code);
  }
}

}  // namespace casty::sqlite
