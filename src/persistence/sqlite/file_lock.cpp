#include "persistence/sqlite/file_lock.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <mutex>
#include <system_error>

#include "core/fork_locks.hpp"
#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

namespace {

// https://www.sqlite.org/fileformat2.html#the_lock_byte_page
constexpr off_t first_lock_byte = 0x4000'0000;
constexpr off_t lock_bytes = 512;

// Returns 0, or the error.
int set_file_lock(int descriptor, short type) noexcept {
  struct flock range = {};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  range.l_start = first_lock_byte;
  range.l_len = lock_bytes;
  return ::fcntl(descriptor, F_OFD_SETLK, &range) == 0 ? 0 : errno;
}

[[noreturn]] void fail_to_lock(const std::string& name, int code) {
  throw failure(errc::unavailable,
                name + ": the file cannot be locked: " + std::generic_category().message(code),
                false);
}

// Like SQLite, it avoids the numbers of closed standard streams: their output would go to the file.
int open_for_lock(const char* path, const std::string& name, int mode) {
  const int opened = ::open(path, mode | O_CLOEXEC);
  if (opened < 0) {
    fail_to_lock(name, errno);
  }
  if (opened > STDERR_FILENO) {
    return opened;
  }
  const int moved = ::fcntl(opened, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  const int code = errno;
  ::close(opened);
  if (moved < 0) {
    fail_to_lock(name, code);
  }
  return moved;
}

// The kernel does not report the process that has an open file description lock.
struct held_file_locks {
  std::mutex mutex;
  std::map<int, pid_t> owners;  // by descriptor
};

// Never destroyed: a journal may outlive static objects.
held_file_locks& file_locks() {
  static auto* const table = new held_file_locks;
  return *table;
}

[[gnu::constructor]] void hold_file_locks_during_fork() {
  detail::hold_during_fork(file_locks().mutex);
}

bool is_locked_by_this_process(const char* path) {
  struct stat wanted = {};
  if (::stat(path, &wanted) != 0) {
    return false;
  }
  std::unique_lock lock(file_locks().mutex);
  const std::map<int, pid_t> owners = file_locks().owners;
  lock.unlock();  // a disk may hang
  return std::ranges::any_of(owners, [&](const auto& each) {
    struct stat held = {};
    return each.second == ::getpid() && ::fstat(each.first, &held) == 0 &&
           held.st_dev == wanted.st_dev && held.st_ino == wanted.st_ino;
  });
}

}  // namespace

file_lock::file_lock(const char* path, const std::string& name, bool allows_readers)
    : descriptor_(open_for_lock(path, name, allows_readers ? O_RDONLY : O_RDWR)),
      owner_(::getpid()) {
  const int code = set_file_lock(descriptor_, allows_readers ? F_RDLCK : F_WRLCK);
  if (code == 0) {
    const std::lock_guard lock(file_locks().mutex);
    file_locks().owners[descriptor_] = owner_;
    return;
  }
  ::close(descriptor_);
  if (code != EAGAIN && code != EACCES) {
    fail_to_lock(name, code);
  }
  const char* const holder =
      is_locked_by_this_process(path)
          ? "this process has it open already; share one journal, and give each node its own files"
          : "another process has it open";
  throw failure(errc::unavailable, name + ": database is locked: " + holder, false);
}

// A child of `fork` shares the lock. It must neither prolong the lock, nor end it.
file_lock::~file_lock() {
  {
    const std::lock_guard lock(file_locks().mutex);
    file_locks().owners.erase(descriptor_);
  }
  if (::getpid() == owner_) {
    (void)set_file_lock(descriptor_, F_UNLCK);
  }
  ::close(descriptor_);
}

}  // namespace casty::sqlite
