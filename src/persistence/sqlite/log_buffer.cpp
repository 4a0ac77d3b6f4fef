#include "persistence/sqlite/log_buffer.hpp"

#include <iterator>
#include <vector>

#include <sqlite3.h>

#include "core/check.hpp"

namespace casty::sqlite {

namespace {

// SQLite's interface for Unix writes less than 128 KiB at a time.
constexpr int buffered_bytes_max = 120 * 1024;

// SQLite asks the main file, not the log.
bool pads_commits(database& file) {
  sqlite3_file* main = nullptr;
  ::sqlite3_file_control(file.handle(), "main", SQLITE_FCNTL_FILE_POINTER,
                         static_cast<void*>(&main));
  return (main->pMethods->xDeviceCharacteristics(main) & SQLITE_IOCAP_POWERSAFE_OVERWRITE) == 0;
}

}  // namespace

// The methods of the open log.
struct log_buffer::methods : sqlite3_io_methods {
  const sqlite3_io_methods* original = nullptr;
  mutable std::vector<char> bytes;
  mutable sqlite3_int64 offset = 0;
  bool is_committing = false;

  int flush(sqlite3_file* file) const noexcept {
    const int count = static_cast<int>(bytes.size());
    const int code = count == 0 ? SQLITE_OK : original->xWrite(file, bytes.data(), count, offset);
    bytes.clear();
    return code;
  }

  static int write(sqlite3_file* file, const void* from, int count, sqlite3_int64 at) noexcept {
    const auto& self = *static_cast<const methods*>(file->pMethods);
    if (!self.is_committing) {
      return self.original->xWrite(file, from, count, at);
    }
    const auto size = std::ssize(self.bytes);
    if (at != self.offset + size || size + count > buffered_bytes_max) {
      if (const int code = self.flush(file); code != SQLITE_OK) {
        return code;
      }
    }
    self.offset = self.bytes.empty() ? at : self.offset;
    const auto* const first = static_cast<const char*>(from);
    self.bytes.insert(self.bytes.end(), first, first + count);  // a page has 64 KiB at most
    return SQLITE_OK;
  }

  template <auto Method, class... Arguments>
  static int after_flush(sqlite3_file* file, Arguments... arguments) noexcept {
    const auto& self = *static_cast<const methods*>(file->pMethods);
    const int code = self.flush(file);
    return code == SQLITE_OK ? (self.original->*Method)(file, arguments...) : code;
  }
};

log_buffer::log_buffer() : methods_(std::make_unique<methods>()) {}

log_buffer::~log_buffer() = default;

void log_buffer::attach(database& file) {
  sqlite3_file* log = nullptr;
  ::sqlite3_file_control(file.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER,
                         static_cast<void*>(&log));
  if (log == nullptr || log->pMethods == nullptr || pads_commits(file)) {
    return;
  }
  methods_->bytes.reserve(buffered_bytes_max);
  static_cast<sqlite3_io_methods&>(*methods_) = *log->pMethods;
  methods_->original = log->pMethods;
  methods_->xWrite = &methods::write;
  methods_->xRead = &methods::after_flush<&sqlite3_io_methods::xRead>;
  methods_->xSync = &methods::after_flush<&sqlite3_io_methods::xSync>;
  methods_->xTruncate = &methods::after_flush<&sqlite3_io_methods::xTruncate>;
  methods_->xFileSize = &methods::after_flush<&sqlite3_io_methods::xFileSize>;
  log->pMethods = methods_.get();
}

void log_buffer::commit(statement& committing) {
  methods_->is_committing = true;
  try {
    committing.bind().step();
  } catch (...) {
    methods_->is_committing = false;
    methods_->bytes.clear();
    throw;
  }
  methods_->is_committing = false;
  CASTY_CHECK(methods_->bytes.empty(), "a commit ends with a sync");
}

}  // namespace casty::sqlite
