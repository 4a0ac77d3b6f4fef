#include "os/file_locks.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>

namespace casty::os {

namespace {

int outcome_of_lock(int result) noexcept {
  if (result == 0) {
    return 0;
  }
  return errno == EACCES || errno == EWOULDBLOCK ? EAGAIN : errno;
}

int set_whole_lock(const descriptor& file, lock_mode mode) noexcept {
  const int kind = mode == lock_mode::shared ? LOCK_SH : LOCK_EX;
  return outcome_of_lock(
      ::flock(file.number(), mode == lock_mode::released ? LOCK_UN : kind | LOCK_NB));
}

}  // namespace

descriptor open_for_lock(const char* path, lock_mode mode) noexcept {
  descriptor opened(::open(path, (mode == lock_mode::shared ? O_RDONLY : O_RDWR) | O_CLOEXEC));
  if (opened && opened.number() <= STDERR_FILENO) {
    return duplicate(opened.number());
  }
  return opened;
}

int set_lock(const descriptor& file, lock_mode mode, [[maybe_unused]] byte_range range) noexcept {
#ifdef __FreeBSD__
  return set_whole_lock(file, mode);  // there, it conflicts with POSIX locks: see flock(2)
#else
  const int kind = mode == lock_mode::shared ? F_RDLCK : F_WRLCK;
  struct flock wanted = {};
  wanted.l_type = static_cast<short>(mode == lock_mode::released ? F_UNLCK : kind);
  wanted.l_whence = SEEK_SET;
  wanted.l_start = range.first;
  wanted.l_len = range.count;
  return outcome_of_lock(::fcntl(file.number(), F_OFD_SETLK, &wanted));
#endif
}

descriptor open_folder(const char* path) noexcept {
  return descriptor(::open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

int set_folder_lock(const descriptor& folder, lock_mode mode) noexcept {
  return set_whole_lock(folder, mode);
}

}  // namespace casty::os
