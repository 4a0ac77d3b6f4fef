// A library for LD_PRELOAD that gives a folder a disk with faults, for node_storage_processes.py.
//
//   LOSSY_DISK=FOLDER  Files below FOLDER/cache are on the disk. FOLDER/durable has what a loss of
//                      power leaves of them. While the file FOLDER/fault exists, it has one word:
//
//   quota     Writes fail with EDQUOT.
//   dropped   Syncs fail, and their changes never reach the disk, although reads still see them.
//   evicted   Likewise, but reads see the durable content again.
//
// FOLDER/refused gets a line with the name of the file for each write or sync that fails.
//
// Only a sync makes a change durable. The removal of a file is durable at once.
#include <dlfcn.h>
#include <sys/types.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace {

namespace fs = std::filesystem;

struct change {
  off_t offset = 0;
  std::optional<std::string> bytes = {};  // without them, the file ends at the offset
};

template <class Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

ssize_t original_write(int file, const void* from, std::size_t count, off_t offset) {
  static auto* const call = original<decltype(original_write)>("pwrite64");
  return call(file, from, count, offset);
}

class lossy_disk {
 public:
  [[nodiscard]] static lossy_disk& instance() {
    static auto* const disk = new lossy_disk;  // threads may write while the process ends
    return *disk;
  }

  // Empty for a file of another disk, and for a folder.
  [[nodiscard]] fs::path durable_path(const fs::path& cached) const {
    const fs::path name = cached.lexically_relative(folder_ / "cache");
    std::error_code ignored;
    const bool is_other =
        name.empty() || *name.begin() == ".." || fs::is_directory(cached, ignored);
    return is_other ? fs::path() : folder_ / "durable" / name;
  }
  [[nodiscard]] fs::path durable_path(int file) const {
    std::error_code ignored;
    return durable_path(fs::read_symlink("/proc/self/fd/" + std::to_string(file), ignored));
  }
  [[nodiscard]] std::string fault() const {
    std::string word;
    std::ifstream(folder_ / "fault") >> word;
    return word;
  }
  void note_refusal(const fs::path& durable) const {
    std::ofstream(folder_ / "refused", std::ios::app) << durable.filename().string() + '\n';
  }

  void add(const fs::path& durable, change made) {
    const std::lock_guard lock(mutex_);
    unsynced_[durable].push_back(std::move(made));
  }
  [[nodiscard]] std::vector<change> take(const fs::path& durable) {
    const std::lock_guard lock(mutex_);
    return std::exchange(unsynced_[durable], {});
  }

 private:
  fs::path folder_ = std::getenv("LOSSY_DISK");  // NOLINT(concurrency-mt-unsafe)
  std::mutex mutex_;
  std::map<fs::path, std::vector<change>> unsynced_;
};

void store(const fs::path& durable, const std::vector<change>& changes) {
  fs::create_directories(durable.parent_path());
  std::ofstream(durable, std::ios::app).close();
  std::fstream file(durable, std::ios::in | std::ios::out | std::ios::binary);
  for (const change& each : changes) {
    if (each.bytes) {
      file.seekp(each.offset).write(each.bytes->data(), std::ssize(*each.bytes)).flush();
    } else {
      fs::resize_file(durable, static_cast<std::size_t>(each.offset));
    }
  }
}

void evict(int file, const fs::path& durable, const std::vector<change>& changes) {
  for (const change& each : changes) {
    std::string former(each.bytes.value_or("").size(), '\0');
    std::ifstream(durable, std::ios::binary)
        .seekg(each.offset)
        .read(former.data(), std::ssize(former));
    (void)original_write(file, former.data(), former.size(), each.offset);
  }
}

int sync_lossy(int file) {
  lossy_disk& disk = lossy_disk::instance();
  const fs::path durable = disk.durable_path(file);
  if (durable.empty()) {
    return 0;
  }
  const std::vector<change> changes = disk.take(durable);
  const std::string fault = disk.fault();
  if (fault == "evicted") {
    evict(file, durable, changes);
  }
  if (fault == "dropped" || fault == "evicted") {
    disk.note_refusal(durable);
    errno = EIO;
    return -1;
  }
  store(durable, changes);
  return 0;
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name,misc-use-internal-linkage)
extern "C" {

ssize_t pwrite64(int file, const void* from, std::size_t count, off_t offset) {
  lossy_disk& disk = lossy_disk::instance();
  const fs::path durable = disk.durable_path(file);
  if (!durable.empty() && disk.fault() == "quota") {
    disk.note_refusal(durable);
    errno = EDQUOT;
    return -1;
  }
  const ssize_t written = original_write(file, from, count, offset);
  if (!durable.empty() && written > 0) {
    disk.add(durable, {offset, std::string(static_cast<const char*>(from),
                                           static_cast<std::size_t>(written))});
  }
  return written;
}

ssize_t pwrite(int file, const void* from, std::size_t count, off_t offset) {
  return pwrite64(file, from, count, offset);
}

int ftruncate64(int file, off_t size) noexcept {
  static auto* const call = original<int(int, off_t)>("ftruncate64");
  if (const fs::path durable = lossy_disk::instance().durable_path(file); !durable.empty()) {
    lossy_disk::instance().add(durable, {size});
  }
  return call(file, size);
}

int ftruncate(int file, off_t size) noexcept { return ftruncate64(file, size); }

int unlink(const char* path) noexcept {
  static auto* const call = original<int(const char*)>("unlink");
  if (const fs::path durable = lossy_disk::instance().durable_path(path); !durable.empty()) {
    (void)lossy_disk::instance().take(durable);
    (void)call(durable.c_str());
  }
  return call(path);
}

int fsync(int file) { return sync_lossy(file); }
int fdatasync(int file) { return sync_lossy(file); }
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name,misc-use-internal-linkage)
