#include "persistence/sqlite/sync_guard.hpp"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <new>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <sqlite3.h>

#include "persistence/checksum.hpp"
#include "persistence/sqlite/read_errors.hpp"

namespace casty::sqlite {

namespace {

// SQLite's interface for Unix writes less than 128 KiB at a time.
constexpr sqlite3_int64 rewritten_bytes_max = sqlite3_int64{64} * 1024;

// The open file of the interface below follows it.
struct alignas(std::uint64_t) guarded_file : sqlite3_file {
  [[nodiscard]] sqlite3_file* inner() noexcept { return reinterpret_cast<sqlite3_file*>(this + 1); }

  [[nodiscard]] int write(const void* from, int count, sqlite3_int64 offset) noexcept;
  [[nodiscard]] int sync(int flags) noexcept;
  [[nodiscard]] int confirm_log() noexcept;
  [[nodiscard]] int prepare_change() noexcept;

  bool has_failed_sync = false;
  // While a full disk delays the second rule: the checksum of the log that SQLite has read.
  std::optional<std::uint64_t> unconfirmed_log = {};
};

guarded_file& guarded(sqlite3_file* file) noexcept { return *static_cast<guarded_file*>(file); }

int guarded_file::write(const void* from, int count, sqlite3_int64 offset) noexcept {
  const int code = inner()->pMethods->xWrite(inner(), from, count, offset);
  int cause = 0;
  if (code == SQLITE_IOERR_WRITE) {
    (void)inner()->pMethods->xFileControl(inner(), SQLITE_FCNTL_LAST_ERRNO, &cause);
  }
  return cause == EDQUOT ? SQLITE_FULL : code;
}

int guarded_file::sync(int flags) noexcept {
  const int code = inner()->pMethods->xSync(inner(), flags);
  has_failed_sync = code != SQLITE_OK;
  return code;
}

// Each piece is written as it was read. So the disk gets what all later readers see, even if the
// kernel evicts some of the dropped pages meanwhile.
int guarded_file::confirm_log() noexcept try {
  sqlite3_int64 size = 0;
  if (const int code = inner()->pMethods->xFileSize(inner(), &size); code != SQLITE_OK) {
    return code;
  }
  std::vector<std::byte> piece(static_cast<std::size_t>(std::min(size, rewritten_bytes_max)));
  std::uint64_t sum = 0;
  bool is_full = false;
  for (sqlite3_int64 offset = 0; offset < size; offset += rewritten_bytes_max) {
    const int count = static_cast<int>(std::min(size - offset, rewritten_bytes_max));
    int code = inner()->pMethods->xRead(inner(), piece.data(), count, offset);
    if (code == SQLITE_OK && !is_full) {
      code = write(piece.data(), count, offset);
      is_full = code == SQLITE_FULL;
    }
    if (code != SQLITE_OK && code != SQLITE_FULL) {
      return code;
    }
    sum = detail::checksum(std::span(piece).first(static_cast<std::size_t>(count)), sum);
  }
  if (unconfirmed_log.value_or(sum) != sum) {  // SQLite relies on commits that are gone
    has_failed_sync = true;
    return SQLITE_IOERR_FSYNC;
  }
  if (is_full) {
    unconfirmed_log = sum;
    return SQLITE_FULL;
  }
  unconfirmed_log.reset();
  return size == 0 ? SQLITE_OK : sync(SQLITE_SYNC_FULL);
} catch (const std::bad_alloc&) {
  return SQLITE_NOMEM;
}

// A checkpoint begins with a sync of the log, so it cannot copy unconfirmed pages either.
int guarded_file::prepare_change() noexcept {
  if (has_failed_sync) {
    return SQLITE_IOERR_FSYNC;
  }
  return unconfirmed_log ? confirm_log() : SQLITE_OK;
}

template <auto Method, class... Arguments>
int call_inner(sqlite3_file* file, Arguments... arguments) noexcept {
  sqlite3_file* const inner = guarded(file).inner();
  return (inner->pMethods->*Method)(inner, arguments...);
}

int write_guarded(sqlite3_file* file, const void* from, int count, sqlite3_int64 offset) noexcept {
  const int code = guarded(file).prepare_change();
  return code == SQLITE_OK ? guarded(file).write(from, count, offset) : code;
}

int truncate_guarded(sqlite3_file* file, sqlite3_int64 size) noexcept {
  const int code = guarded(file).prepare_change();
  return code == SQLITE_OK ? call_inner<&sqlite3_io_methods::xTruncate>(file, size) : code;
}

int sync_guarded(sqlite3_file* file, int flags) noexcept {
  const int code = guarded(file).prepare_change();
  return code == SQLITE_OK ? guarded(file).sync(flags) : code;
}

// The later versions add shared memory and mapped pages, which casty does not use.
constexpr sqlite3_io_methods guarded_methods = {
    .iVersion = 1,
    .xClose = &call_inner<&sqlite3_io_methods::xClose>,
    .xRead = &call_inner<&sqlite3_io_methods::xRead>,
    .xWrite = &write_guarded,
    .xTruncate = &truncate_guarded,
    .xSync = &sync_guarded,
    .xFileSize = &call_inner<&sqlite3_io_methods::xFileSize>,
    .xLock = &call_inner<&sqlite3_io_methods::xLock>,
    .xUnlock = &call_inner<&sqlite3_io_methods::xUnlock>,
    .xCheckReservedLock = &call_inner<&sqlite3_io_methods::xCheckReservedLock>,
    .xFileControl = &call_inner<&sqlite3_io_methods::xFileControl>,
    .xSectorSize = &call_inner<&sqlite3_io_methods::xSectorSize>,
    .xDeviceCharacteristics = &call_inner<&sqlite3_io_methods::xDeviceCharacteristics>,
    .xShmMap = nullptr,
    .xShmLock = nullptr,
    .xShmBarrier = nullptr,
    .xShmUnmap = nullptr,
    .xFetch = nullptr,
    .xUnfetch = nullptr,
};

}  // namespace

// Its other functions are those of the base, and find their data in the copy of `pAppData`.
struct sync_guard::layer : sqlite3_vfs {
  static int open(sqlite3_vfs* vfs, const char* path, sqlite3_file* file, int flags,
                  int* opened_flags) noexcept {
    sqlite3_vfs* const base = static_cast<layer*>(vfs)->base;
    auto* const made = new (file) guarded_file{{nullptr}};
    sqlite3_file* const inner = made->inner();
    inner->pMethods = nullptr;
    int code = base->xOpen(base, path, inner, flags, opened_flags);
    const bool is_writable_log = code == SQLITE_OK && (flags & SQLITE_OPEN_WAL) != 0 &&
                                 (*opened_flags & SQLITE_OPEN_READONLY) == 0;
    if (is_writable_log) {
      code = made->confirm_log();
      code = code == SQLITE_FULL ? SQLITE_OK : code;
    }
    if (code == SQLITE_OK) {
      made->pMethods = &guarded_methods;
    } else if (inner->pMethods != nullptr) {
      const int cause = errno;  // SQLite reads it for its report
      (void)inner->pMethods->xClose(inner);
      errno = cause;
    }
    return code;
  }

  sqlite3_vfs* base = nullptr;
};

sync_guard::sync_guard(sqlite3_vfs& base, std::string name)
    : name_(std::move(name)), layer_(std::make_unique<layer>(layer{base, &base})) {
  layer_->pNext = nullptr;
  layer_->zName = name_.c_str();
  layer_->szOsFile = static_cast<int>(sizeof(guarded_file)) + base.szOsFile;
  layer_->xOpen = &layer::open;
  ::sqlite3_vfs_register(layer_.get(), 0);
}

sync_guard::~sync_guard() { ::sqlite3_vfs_unregister(layer_.get()); }

// Never destroyed, because a journal may outlive static objects.
const char* guarded_vfs() {
  static const auto* const guard =
      new sync_guard(*::sqlite3_vfs_find(read_checking_vfs()), "casty-guarded");
  return guard->name();
}

}  // namespace casty::sqlite
