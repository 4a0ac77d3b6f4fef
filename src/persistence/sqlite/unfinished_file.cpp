#include "persistence/sqlite/unfinished_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "core/reject_if.hpp"
#include "persistence/folders.hpp"
#include "persistence/streams/change_rules.hpp"

namespace casty::sqlite {

namespace {

[[noreturn]] void fail_backup(const std::string& path, int code) {
  reject_if(code == EEXIST, streams::backup_exists(path).detail);
  throw error(code == ENOSPC || code == EDQUOT ? errc::full : errc::unavailable,
              path + ": the backup cannot be written: " + std::generic_category().message(code));
}

// SQLite would apply an old log to the new file.
std::string unused_backup_path(const std::string& path) {
  reject_if(path.empty() || path.find('\0') != std::string::npos,
            "the path of a backup is empty, or contains a null character");
  for (const std::string& each : {path, path + "-wal"}) {
    if (struct stat found = {}; ::lstat(each.c_str(), &found) == 0) {
      fail_backup(each, EEXIST);
    }
  }
  return std::filesystem::absolute(path);
}

// Fails if `to` exists. Some file systems have only one of the first two functions, or none; then
// a file that appears at this very moment is replaced. musl has no wrapper for `renameat2`.
void rename_to_unused(const std::string& from, const std::string& to) {
  constexpr unsigned no_replace = 1;  // RENAME_NOREPLACE
  if (::syscall(SYS_renameat2, AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), no_replace) == 0) {
    return;
  }
  if (errno != EINVAL && errno != ENOSYS) {
    fail_backup(to, errno);
  }
  if (::link(from.c_str(), to.c_str()) != 0 &&
      ::rename(from.c_str(), unused_backup_path(to).c_str()) != 0) {
    fail_backup(to, errno);
  }
}

}  // namespace

unfinished_file::unfinished_file(const std::string& final_path)
    : final_path_(unused_backup_path(final_path)),
      path_(final_path_ + ".partial-XXXXXX"),
      descriptor_(::mkostemp(path_.data(), O_CLOEXEC)) {
  if (descriptor_ < 0) {
    fail_backup(final_path_, errno);
  }
}

unfinished_file::~unfinished_file() {
  ::close(descriptor_);
  ::unlink(path_.c_str());
  ::unlink((path_ + "-wal").c_str());
}

void unfinished_file::sync() const {
  if (::fdatasync(descriptor_) != 0) {
    fail_backup(path_, errno);
  }
}

void unfinished_file::publish() const {
  sync();
  rename_to_unused(path_, final_path_);
  int code = detail::sync_folder_of(final_path_);
  if (code == EACCES) {  // a folder that this user may not list cannot be opened for a sync
    code = ::syncfs(descriptor_) == 0 ? 0 : errno;
  }
  if (code != 0) {
    ::unlink(final_path_.c_str());
    fail_backup(final_path_, code);
  }
}

}  // namespace casty::sqlite
