// An operating system interface for SQLite (https://www.sqlite.org/vfs.html) whose files are in
// memory. Locks have no effect: a journal is the only user of its file, and needs no shared memory.
#include "casty/testkit/faulty_disk.hpp"

#include <algorithm>
#include <cstring>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <sqlite3.h>

#include "casty/testkit/seeds.hpp"
#include "casty/testkit/test_system.hpp"
#include "persistence/sqlite/store.hpp"
#include "persistence/sqlite/sync_guard.hpp"

namespace casty::testkit {

namespace {

struct change {
  sqlite3_int64 offset;  // negative: the file is truncated to `size`
  std::string bytes;
  sqlite3_int64 size;
};

void apply(std::string& to, const change& made, std::size_t bytes) {
  if (made.offset < 0) {
    to.resize(static_cast<std::size_t>(made.size));
    return;
  }
  const auto offset = static_cast<std::size_t>(made.offset);
  to.resize(std::max(to.size(), offset + bytes));
  std::memcpy(to.data() + offset, made.bytes.data(), bytes);
}

struct file {
  std::string cached;  // as readers see it
  std::string durable;
  std::vector<change> unsynced;
};

}  // namespace

struct faulty_disk::content {
  explicit content(std::uint64_t seed) : random(seed) {}

  std::mutex mutex;
  std::string name;
  sqlite3_vfs vfs = {};
  std::optional<sqlite::sync_guard> guard;  // over `vfs`, as over a real disk
  std::map<std::string, file> files;
  seeded_random random;
  std::uint64_t writes = 0;
  std::uint64_t syncs = 0;
  std::uint64_t full_at = 0;  // counts down; 0: never
  std::uint64_t no_sync_at = 0;
  std::uint64_t power_loss_at = 0;
  bool is_full = false;
  bool has_lost_power = false;

  // True if the counter has reached 0 now.
  static bool count_down(std::uint64_t& left) noexcept { return left != 0 && --left == 0; }
};

namespace {

using disk = faulty_disk::content;

struct open_file : sqlite3_file {
  disk* owner;
  file* content;
};

[[nodiscard]] open_file& opened(sqlite3_file* handle) noexcept {
  return *static_cast<open_file*>(handle);
}

int read(sqlite3_file* handle, void* to, int count, sqlite3_int64 offset) {
  const std::lock_guard lock(opened(handle).owner->mutex);
  const std::string& text = opened(handle).content->cached;
  if (opened(handle).owner->has_lost_power) {
    return SQLITE_IOERR_READ;
  }
  const auto wanted = static_cast<std::size_t>(count);
  const std::size_t from = std::min(text.size(), static_cast<std::size_t>(offset));
  const std::size_t available = std::min(wanted, text.size() - from);
  std::memset(to, 0, wanted);
  std::memcpy(to, text.data() + from, available);
  return available == wanted ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

int write(sqlite3_file* handle, const void* from, int count, sqlite3_int64 offset) {
  disk& disk = *opened(handle).owner;
  const std::lock_guard lock(disk.mutex);
  ++disk.writes;
  disk.has_lost_power = disk.has_lost_power || disk::count_down(disk.power_loss_at);
  disk.is_full = disk.is_full || disk::count_down(disk.full_at);
  if (disk.has_lost_power || disk.is_full) {
    return disk.has_lost_power ? SQLITE_IOERR_WRITE : SQLITE_FULL;
  }
  file& file = *opened(handle).content;
  file.unsynced.push_back(
      {offset, std::string(static_cast<const char*>(from), static_cast<std::size_t>(count)), 0});
  apply(file.cached, file.unsynced.back(), file.unsynced.back().bytes.size());
  return SQLITE_OK;
}

int truncate(sqlite3_file* handle, sqlite3_int64 size) {
  const std::lock_guard lock(opened(handle).owner->mutex);
  if (opened(handle).owner->has_lost_power) {
    return SQLITE_IOERR_TRUNCATE;
  }
  file& file = *opened(handle).content;
  file.unsynced.push_back({-1, {}, size});
  apply(file.cached, file.unsynced.back(), 0);
  return SQLITE_OK;
}

int sync(sqlite3_file* handle, int) {
  disk& disk = *opened(handle).owner;
  const std::lock_guard lock(disk.mutex);
  file& file = *opened(handle).content;
  ++disk.syncs;
  disk.has_lost_power = disk.has_lost_power || disk::count_down(disk.power_loss_at);
  if (disk.has_lost_power) {
    return SQLITE_IOERR_FSYNC;
  }
  if (disk::count_down(disk.no_sync_at)) {
    file.unsynced.clear();  // never written, although readers still find it in the cache
    return SQLITE_IOERR_FSYNC;
  }
  for (const change& each : file.unsynced) {
    apply(file.durable, each, each.bytes.size());
  }
  file.unsynced.clear();
  return SQLITE_OK;
}

int size_of(sqlite3_file* handle, sqlite3_int64* size) {
  const std::lock_guard lock(opened(handle).owner->mutex);
  *size = static_cast<sqlite3_int64>(opened(handle).content->cached.size());
  return SQLITE_OK;
}

const sqlite3_io_methods methods = {
    .iVersion = 1,
    .xClose = [](sqlite3_file*) { return SQLITE_OK; },
    .xRead = &read,
    .xWrite = &write,
    .xTruncate = &truncate,
    .xSync = &sync,
    .xFileSize = &size_of,
    .xLock = [](sqlite3_file*, int) { return SQLITE_OK; },
    .xUnlock = [](sqlite3_file*, int) { return SQLITE_OK; },
    .xCheckReservedLock = [](sqlite3_file*, int* held) { return *held = 0, SQLITE_OK; },
    .xFileControl = [](sqlite3_file*, int, void*) { return SQLITE_NOTFOUND; },
    .xSectorSize = [](sqlite3_file*) { return 4096; },
    .xDeviceCharacteristics = [](sqlite3_file*) { return 0; },
    .xShmMap = nullptr,
    .xShmLock = nullptr,
    .xShmBarrier = nullptr,
    .xShmUnmap = nullptr,
    .xFetch = nullptr,
    .xUnfetch = nullptr,
};

[[nodiscard]] disk& disk_of(sqlite3_vfs* vfs) noexcept {
  return *static_cast<disk*>(vfs->pAppData);
}

int open(sqlite3_vfs* vfs, const char* path, sqlite3_file* handle, int flags, int* flags_out) {
  disk& disk = disk_of(vfs);
  const std::lock_guard lock(disk.mutex);
  auto& made = opened(handle);
  made.pMethods = &methods;
  made.owner = &disk;
  made.content = &disk.files[path == nullptr ? "temporary" : path];
  if (flags_out != nullptr) {
    *flags_out = flags;
  }
  return SQLITE_OK;
}

int remove(sqlite3_vfs* vfs, const char* path, int) {
  disk& disk = disk_of(vfs);
  const std::lock_guard lock(disk.mutex);
  if (disk.has_lost_power) {
    return SQLITE_IOERR_DELETE;
  }
  return disk.files.erase(path) != 0 ? SQLITE_OK : SQLITE_IOERR_DELETE_NOENT;
}

int check_access(sqlite3_vfs* vfs, const char* path, int, int* found) {
  disk& disk = disk_of(vfs);
  const std::lock_guard lock(disk.mutex);
  *found = disk.files.contains(path) ? 1 : 0;
  return SQLITE_OK;
}

int whole_path(sqlite3_vfs*, const char* path, int capacity, char* to) {
  ::sqlite3_snprintf(capacity, to, "%s", path);
  return SQLITE_OK;
}

}  // namespace

faulty_disk::faulty_disk(std::uint64_t seed) : content_(std::make_unique<content>(seed)) {
  sqlite3_vfs* parent = ::sqlite3_vfs_find(nullptr);
  content_->name = "casty-" + std::to_string(reinterpret_cast<std::uintptr_t>(content_.get()));
  content_->vfs = *parent;  // for time and random numbers
  content_->vfs.iVersion = 1;
  content_->vfs.szOsFile = sizeof(open_file);
  content_->vfs.pNext = nullptr;
  content_->vfs.zName = content_->name.c_str();
  content_->vfs.pAppData = content_.get();
  content_->vfs.xOpen = &testkit::open;
  content_->vfs.xDelete = &testkit::remove;
  content_->vfs.xAccess = &check_access;
  content_->vfs.xFullPathname = &whole_path;
  content_->vfs.xRandomness = [](sqlite3_vfs* vfs, int count, char* to) {
    disk& disk = disk_of(vfs);
    const std::lock_guard lock(disk.mutex);
    for (int each = 0; each < count; ++each) {
      to[each] = static_cast<char>(disk.random.next());
    }
    return count;
  };
  content_->guard.emplace(content_->vfs, content_->name);
}

faulty_disk::~faulty_disk() = default;

journal faulty_disk::open() {
  return sqlite::open_journal("journal.sqlite", {}, content_->name.c_str());
}

void faulty_disk::fill_up_at(std::uint64_t count) {
  const std::lock_guard lock(content_->mutex);
  content_->full_at = count;
}

void faulty_disk::fail_sync_at(std::uint64_t count) {
  const std::lock_guard lock(content_->mutex);
  content_->no_sync_at = count;
}

void faulty_disk::lose_power_at(std::uint64_t count) {
  const std::lock_guard lock(content_->mutex);
  content_->power_loss_at = count;
}

void faulty_disk::repair() {
  const std::lock_guard lock(content_->mutex);
  for (auto& [path, file] : content_->files) {
    for (const change& each : file.unsynced) {
      const std::uint64_t drawn = content_->random.next();
      if (drawn % 2 == 0) {
        const bool is_torn = drawn % 16 == 0;
        apply(file.durable, each, is_torn ? each.bytes.size() / 2 : each.bytes.size());
      }
    }
    file.unsynced.clear();
    file.cached = file.durable;
  }
  content_->full_at = content_->no_sync_at = content_->power_loss_at = 0;
  content_->is_full = content_->has_lost_power = false;
}

std::string faulty_disk::image() const {
  const std::lock_guard lock(content_->mutex);
  return content_->files["journal.sqlite"].durable;
}

void faulty_disk::restore(std::string image) {
  const std::lock_guard lock(content_->mutex);
  content_->files.clear();
  file& file = content_->files["journal.sqlite"];
  file.cached = image;
  file.durable = std::move(image);
}

std::uint64_t faulty_disk::writes() const noexcept {
  const std::lock_guard lock(content_->mutex);
  return content_->writes;
}

std::uint64_t faulty_disk::syncs() const noexcept {
  const std::lock_guard lock(content_->mutex);
  return content_->syncs;
}

}  // namespace casty::testkit
