#include "persistence/sqlite/file_lock.hpp"

#include <algorithm>
#include <cerrno>
#include <map>
#include <mutex>
#include <system_error>

#include "core/fork_locks.hpp"
#include "os/file_locks.hpp"
#include "os/files.hpp"
#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

namespace {

// https://www.sqlite.org/fileformat2.html#the_lock_byte_page
constexpr os::byte_range lock_bytes{.first = 0x4000'0000, .count = 512};

[[noreturn]] void fail_to_lock(const std::string& name, int code) {
  throw failure(errc::unavailable,
                name + ": the file cannot be locked: " + std::generic_category().message(code),
                false);
}

// The kernel does not report the process that has an open file description lock.
struct held_file_locks {
  std::mutex mutex;
  std::map<int, os::process_id> owners;  // by descriptor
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
  const os::file_identity wanted = os::identity_of(path);
  if (wanted.inode == 0) {
    return false;
  }
  std::unique_lock lock(file_locks().mutex);
  const std::map<int, os::process_id> owners = file_locks().owners;
  lock.unlock();  // a disk may hang
  return std::ranges::any_of(owners, [&](const auto& each) {
    return each.second == os::this_process() && os::identity_of_open_file(each.first) == wanted;
  });
}

}  // namespace

file_lock::file_lock(const char* path, const std::string& name, bool allows_readers)
    : owner_(os::this_process()) {
  const os::lock_mode mode = allows_readers ? os::lock_mode::shared : os::lock_mode::exclusive;
  file_ = os::open_for_lock(path, mode);
  if (!file_) {
    fail_to_lock(name, errno);
  }
  const int code = os::set_lock(file_, mode, lock_bytes);
  if (code == 0) {
    const std::lock_guard lock(file_locks().mutex);
    file_locks().owners[file_.number()] = owner_;
    return;
  }
  if (code != EAGAIN) {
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
    file_locks().owners.erase(file_.number());
  }
  if (os::this_process() == owner_) {
    (void)os::set_lock(file_, os::lock_mode::released, lock_bytes);
  }
}

}  // namespace casty::sqlite
