#include "os/files.hpp"

#include "os/forms.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#if CASTY_OS_LINUX
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#endif

#include <array>
#include <cassert>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

namespace casty::os {

namespace {

[[maybe_unused]] constinit thread_local unsigned file_bans = 0;

int error_unless_zero(long result) noexcept { return result == 0 ? 0 : errno; }

file_identity identity_in(const struct stat& status) noexcept {
  return {static_cast<std::uint64_t>(status.st_dev), status.st_ino};
}

// On macOS, `fsync` leaves the data in the cache of the drive: see fsync(2). Only some file systems
// have F_FULLFSYNC. After an error of the disk, a second attempt would prove nothing.
int sync_with_metadata(int file) noexcept {
#ifdef F_FULLFSYNC
  const int code = error_unless_zero(::fcntl(file, F_FULLFSYNC));
  if (code != ENOTSUP && code != ENOTTY && code != EINVAL) {
    return code;
  }
#endif
  return error_unless_zero(::fsync(file));
}

void bypass_cache([[maybe_unused]] int file) noexcept {
#if CASTY_OS_LINUX
  if (::fcntl(file, F_SETFL, O_DIRECT) == 0) {
    return;
  }
#endif
#ifdef F_NOCACHE
  (void)::fcntl(file, F_NOCACHE, 1);
#else
  (void)::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
#endif
}

}  // namespace

#ifndef NDEBUG
file_ban::file_ban() noexcept { ++file_bans; }
file_ban::~file_ban() { --file_bans; }

void assert_may_wait_for_files() noexcept {
  assert(file_bans == 0 && "no thread of the network, and no routing thread, waits for a file");
}
#endif

bool proves_absence(int error_number) noexcept {
  return error_number == ENOENT || error_number == ENOTDIR;
}

// `stat` also asks for the times of the file. Since Linux 6.13, the next write then changes the
// inode, which slows down its sync. `stat` remains for sandboxes that forbid `statx`.
file_identity identity_of(const char* path) noexcept {
  assert_may_wait_for_files();
#if CASTY_OS_LINUX && defined(STATX_INO)
  if (struct statx place = {}; ::statx(AT_FDCWD, path, 0, STATX_INO, &place) == 0) {
    return {makedev(place.stx_dev_major, place.stx_dev_minor), place.stx_ino};
  }
#endif
  struct stat found = {};
  return ::stat(path, &found) == 0 ? identity_in(found) : file_identity{.error_number = errno};
}

file_identity identity_of_open_file(int file) noexcept {
  struct stat found = {};
  return ::fstat(file, &found) == 0 ? identity_in(found) : file_identity{.error_number = errno};
}

file_stamp stamp_of(const std::string& path) noexcept {
  assert_may_wait_for_files();
  struct stat found = {};
  if (::stat(path.c_str(), &found) != 0) {
    return {};
  }
#ifdef __APPLE__
  const timespec& changed = found.st_mtimespec;
#else
  const timespec& changed = found.st_mtim;
#endif
  return {identity_in(found), found.st_size, changed.tv_sec, changed.tv_nsec};
}

std::optional<disk_space> space_at(const std::string& path) {
  assert_may_wait_for_files();
  std::error_code failed;
  const std::filesystem::space_info found = std::filesystem::space(path, failed);
  return failed ? std::nullopt : std::optional(disk_space{found.capacity, found.available});
}

bool may_write(const std::string& path) noexcept {
  assert_may_wait_for_files();
  return ::access(path.c_str(), W_OK) == 0;
}

bool is_first_page_readable(const char* path) noexcept {
  assert_may_wait_for_files();
  constexpr std::size_t first_page_bytes = 4096;
  const descriptor file(::open(path, O_RDONLY | O_CLOEXEC));
  if (!file) {
    return false;
  }
  bypass_cache(file.number());
  alignas(first_page_bytes) std::array<char, first_page_bytes> page = {};
  return ::pread(file.number(), page.data(), page.size(), 0) > 0;
}

int sync_file(const descriptor& file) noexcept {
  assert_may_wait_for_files();
#if CASTY_OS_LINUX
  return error_unless_zero(::fdatasync(file.number()));
#else
  return sync_with_metadata(file.number());
#endif
}

int sync_folder(const char* path) noexcept {
  assert_may_wait_for_files();
  const descriptor folder(::open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return folder ? sync_with_metadata(folder.number()) : errno;
}

int sync_file_system(const descriptor& file) noexcept {
  assert_may_wait_for_files();
#if CASTY_OS_LINUX
  return error_unless_zero(::syncfs(file.number()));
#elif defined(__APPLE__)
  const int result = ::fsync_volume_np(file.number(), SYNC_VOLUME_FULLSYNC | SYNC_VOLUME_WAIT);
  return result < 0 ? errno : result;
#else
  ::sync();
  return sync_with_metadata(file.number());
#endif
}

// It never opens a file that exists: closing that would drop the POSIX locks of this process.
int create_private_file(const char* path) noexcept {
  assert_may_wait_for_files();
  const descriptor made(::open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  return made ? 0 : errno;
}

// With O_EXCL, `open` does not follow a link.
int create_private_target(const char* path) noexcept {
  const int code = create_private_file(path);
  if (code != EEXIST || identity_of(path).error_number != ENOENT) {
    return code;
  }
  const descriptor made(::open(path, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  return made ? 0 : errno;
}

descriptor create_unique_file(std::string& path) noexcept {
  assert_may_wait_for_files();
  return descriptor(::mkostemp(path.data(), O_CLOEXEC));
}

int create_unique_folder(std::string& path) noexcept {
  assert_may_wait_for_files();
  return ::mkdtemp(path.data()) != nullptr ? 0 : errno;
}

int create_private_folder(const std::string& path) noexcept {
  assert_may_wait_for_files();
  const int code = error_unless_zero(::mkdir(path.c_str(), S_IRWXU));
  return code == EEXIST ? 0 : code;
}

bool is_private_folder(const std::string& path) noexcept {
  assert_may_wait_for_files();
  struct stat found = {};
  return ::lstat(path.c_str(), &found) == 0 && S_ISDIR(found.st_mode) &&
         found.st_uid == ::geteuid() && (found.st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

std::optional<user_id> owner_of(const char* path) noexcept {
  assert_may_wait_for_files();
  struct stat found = {};
  return ::stat(path, &found) == 0 ? std::optional<user_id>(found.st_uid) : std::nullopt;
}

std::optional<user_id> owner_of_name(const char* path) noexcept {
  assert_may_wait_for_files();
  struct stat found = {};
  return ::lstat(path, &found) == 0 ? std::optional<user_id>(found.st_uid) : std::nullopt;
}

// Some file systems have only one of the two functions. musl has no wrapper for `renameat2`.
int rename_to_unused(const std::string& from, const std::string& to) noexcept {
  assert_may_wait_for_files();
#if CASTY_OS_LINUX
  constexpr unsigned no_replace = 1;  // RENAME_NOREPLACE
  const int code = error_unless_zero(
      ::syscall(SYS_renameat2, AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), no_replace));
  if (code != EINVAL && code != ENOSYS) {
    return code;
  }
#endif
  const int linked = error_unless_zero(::link(from.c_str(), to.c_str()));
  return linked == 0 || linked == EEXIST ? linked : ENOTSUP;
}

// Only the paths below /proc depend on a process.
held_folder hold_folder(const std::string& path) {
#if CASTY_OS_LINUX
  if (path.starts_with("/proc/")) {
    descriptor handle(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    std::string own_path = "/proc/self/fd/" + std::to_string(handle.number());
    return {std::move(handle), std::move(own_path)};
  }
#endif
  return {descriptor(), path};
}

}  // namespace casty::os
