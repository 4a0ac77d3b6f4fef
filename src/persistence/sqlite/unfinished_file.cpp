#include "persistence/sqlite/unfinished_file.hpp"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "core/reject_if.hpp"
#include "os/files.hpp"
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
    std::error_code failed;
    if (std::filesystem::symlink_status(each, failed).type() !=
        std::filesystem::file_type::not_found) {
      fail_backup(each, failed ? failed.value() : EEXIST);
    }
  }
  return std::filesystem::absolute(path);
}

// Fails if `to` exists. On some file systems, a file that appears at this very moment is replaced.
void rename_to_unused(const std::string& from, const std::string& to) {
  int code = os::rename_to_unused(from, to);
  if (code == ENOTSUP) {
    code = std::rename(from.c_str(), unused_backup_path(to).c_str()) == 0 ? 0 : errno;
  }
  if (code != 0) {
    fail_backup(to, code);
  }
}

}  // namespace

unfinished_file::unfinished_file(const std::string& final_path)
    : final_path_(unused_backup_path(final_path)),
      path_(final_path_ + ".partial-XXXXXX"),
      file_(os::create_unique_file(path_)) {
  if (!file_) {
    fail_backup(final_path_, errno);
  }
}

unfinished_file::~unfinished_file() {
  file_ = {};
  (void)std::remove(path_.c_str());
  (void)std::remove((path_ + "-wal").c_str());
}

void unfinished_file::sync() const {
  if (const int code = os::sync_file(file_); code != 0) {
    fail_backup(path_, code);
  }
}

void unfinished_file::publish() const {
  sync();
  rename_to_unused(path_, final_path_);
  int code = detail::sync_folder_of(final_path_);
  if (code == EACCES) {  // a folder that this user may not list cannot be opened for a sync
    code = os::sync_file_system(file_);
  }
  if (code != 0) {
    (void)std::remove(final_path_.c_str());
    fail_backup(final_path_, code);
  }
}

}  // namespace casty::sqlite
