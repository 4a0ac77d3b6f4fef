#include "persistence/sqlite/file_backup.hpp"

#include <algorithm>

#include <sqlite3.h>

#include "persistence/sqlite/file_check.hpp"
#include "persistence/sqlite/stream_tables.hpp"

namespace casty::sqlite {

void file_backup::finisher::operator()(sqlite3_backup* backup) const noexcept {
  ::sqlite3_backup_finish(backup);
}

file_backup::file_backup(database& source, const std::string& path)
    : temporary_(path), copy_(std::make_unique<database>(temporary_.path(), nullptr)) {
  copy_->execute(
      "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF");
  scrubber_.attach(*copy_, source);
  backup_.reset(::sqlite3_backup_init(copy_->handle(), "main", source.handle(), "main"));
  if (backup_ == nullptr) {
    copy_->fail(::sqlite3_extended_errcode(copy_->handle()));
  }
}

file_backup::~file_backup() = default;

// One sync at the end would stall the journal for as long as the disk needs for the whole file.
bool file_backup::step(std::size_t bytes, step_deadline deadline) {
  constexpr std::size_t page_bytes = 4096;
  constexpr std::size_t round_pages = 8;
  int code = SQLITE_OK;
  for (std::size_t left = (bytes / page_bytes) + 1; left != 0 && code == SQLITE_OK;) {
    const std::size_t pages = std::min(left, round_pages);
    code = ::sqlite3_backup_step(backup_.get(), static_cast<int>(pages));
    left = deadline.has_passed() ? 0 : left - pages;
  }
  if (code != SQLITE_OK && code != SQLITE_DONE) {
    backup_.reset();  // gives the connection the text of the error
    copy_->fail(code);
  }
  temporary_.sync();
  return code == SQLITE_DONE;
}

// Like its source, the copy has a write-ahead log, which needs a new connection.
database& file_backup::open_copy() {
  backup_.reset();
  copy_.reset();
  copy_ = std::make_unique<database>(temporary_.path(), nullptr);
  copy_->execute("PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = OFF");
  scrubber_.attach(*copy_, *copy_);
  return *copy_;
}

bool file_backup::check_step() {
  if (check_ == nullptr) {
    if (stream_catalog::exists_in(*copy_)) {
      tables_ = std::make_unique<stream_tables>(*copy_, stream_limits());
    }
    const auto verify_next = [this](std::int64_t& stream) {
      return tables_ != nullptr && tables_->verify_next(stream);
    };
    check_ = std::make_unique<file_check>(*copy_, verify_next, true);
  }
  try {
    return !check_->advance(step_deadline(stream_limits().step_time));
  } catch (const stream_damage& damage) {
    if (tables_->find_stream(damage.stream()) != nullptr) {
      throw;
    }
    return false;  // it is set aside already
  }
}

// Until its first opening, the header shows that no log belongs to the backup: see
// `has_foreign_log`.
void file_backup::publish() {
  tables_.reset();
  check_.reset();
  copy_->empty_log();
  copy_->execute("PRAGMA journal_mode = OFF");
  copy_.reset();
  temporary_.publish();
}

}  // namespace casty::sqlite
