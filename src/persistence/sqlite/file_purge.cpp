#include "persistence/sqlite/file_purge.hpp"

#include <algorithm>

#include <sqlite3.h>

namespace casty::sqlite {

namespace {

// A quiet file shrinks from so many free bytes.
constexpr std::int64_t shrunk_bytes_min = std::int64_t{1} << 20U;

// Files of earlier releases do not have the pointer maps with which SQLite moves single pages.
bool shrinks_in_steps(database& file) { return file.number("PRAGMA auto_vacuum") != 0; }

}  // namespace

void file_purge::start_within(clock::duration delay) noexcept {
  start_at_ = std::min(start_at_.value_or(clock::time_point::max()), clock::now() + delay);
}

void file_purge::note_write(bool has_deleted) noexcept {
  quiet_at_ = clock::now() + limits_.quiet_time;
  has_deletions_ = has_deletions_ || has_deleted;
  if (has_deleted && phase_ == phase::waiting) {
    start_within(limits_.purge_delay);
  }
}

std::optional<file_purge::clock::time_point> file_purge::purge_deadline() const noexcept {
  if (phase_ != phase::waiting || (has_deletions_ && is_ending_)) {
    return clock::time_point();
  }
  return has_deletions_ || was_busy_ ? std::min(start_at_.value_or(quiet_at_), quiet_at_)
                                     : start_at_;
}

std::optional<file_purge::clock::time_point> file_purge::deadline() const noexcept {
  const auto purge_at = purge_deadline();
  return purge_at && (!shrink_at_ || purge_at < shrink_at_) ? purge_at : shrink_at_;
}

bool file_purge::is_due() const noexcept {
  const auto purge_at = purge_deadline();
  return purge_at && *purge_at <= clock::now();
}

bool file_purge::is_shrink_due() const noexcept {
  return shrink_at_ && *shrink_at_ <= clock::now();
}

void file_purge::step() {
  switch (phase_) {
    case phase::waiting:
      phase_ = phase::streams;
      has_deletions_ = has_failed_ = false;
      start_at_.reset();
      unmoved_ = streams_.begin_purge();
      break;
    case phase::streams:
      move_streams();
      break;
    case phase::log:
      phase_ = phase::waiting;
      if (has_deletions_) {  // the delay begins now, so slow purges leave time for a backup
        start_within(limits_.purge_delay);
      }
      was_busy_ = !is_quiet();
      empty_log();
      if (!has_failed_ && should_shrink()) {
        shrink_at_ = clock::now();
      }
      break;
  }
}

// Plain events leave the log also if the streams are damaged.
void file_purge::fail(errc code) noexcept {
  phase_ = phase_ == phase::streams ? phase::log : phase::waiting;
  has_failed_ = true;
  shrink_at_.reset();
  if (code != errc::corrupt) {
    start_within(limits_.purge_delay);
  }
}

void file_purge::move_streams() {
  if (unmoved_.empty()) {
    phase_ = phase::log;
    return;
  }
  const clock::time_point end = clock::now() + limits_.step_time;
  const step_deadline deadline(limits_.step_time, file_, limits_.step_reads_min);
  file_.execute("BEGIN");
  for (bool has_time = true; has_time && !unmoved_.empty(); has_time = clock::now() < end) {
    if (streams_.purge(unmoved_.back(), deadline)) {
      unmoved_.pop_back();
    }
  }
  streams_.before_commit();
  file_.execute("COMMIT");
  streams_.after_commit();
}

// Cached pages are not scrubbed, so their next change would bring deleted bytes back to the log.
void file_purge::empty_log() {
  file_.empty_log();
  ::sqlite3_db_release_memory(file_.handle());
}

// A busy file soon needs the space of its inbox again.
bool file_purge::should_shrink() {
  const std::int64_t page_bytes = file_.number("PRAGMA page_size");
  const std::int64_t file_bytes = file_.number("PRAGMA page_count") * page_bytes;
  const std::int64_t free_bytes = file_.number("PRAGMA freelist_count") * page_bytes;
  const std::int64_t bytes_min =
      is_quiet() ? shrunk_bytes_min : static_cast<std::int64_t>(2 * limits_.inbox_weight);
  return free_bytes >= std::max(bytes_min, file_bytes / 4) &&
         (shrinks_in_steps(file_) || file_bytes - free_bytes <= limits_.rebuilt_bytes_max);
}

void file_purge::shrink() {
  const clock::time_point began = clock::now();
  shrink_at_.reset();
  if (shrinks_in_steps(file_)) {
    constexpr std::size_t round_bytes = std::size_t{16} * 4096;
    file_.execute("BEGIN");
    bool has_time = true;
    for (std::size_t bytes = 0; has_time && bytes < limits_.step_bytes; bytes += round_bytes) {
      file_.execute("PRAGMA incremental_vacuum(16)");
      has_time = clock::now() < began + limits_.step_time;
    }
    file_.execute("COMMIT");
    if (file_.number("PRAGMA freelist_count") != 0) {
      // A busy writer keeps nine tenths of its time.
      shrink_at_ = is_quiet() ? began : began + (10 * (clock::now() - began));
      return;
    }
  } else if (should_shrink()) {  // the file may have grown while a backup delayed this step
    file_.execute(
        "PRAGMA temp_store = MEMORY; PRAGMA auto_vacuum = INCREMENTAL; VACUUM; "
        "PRAGMA temp_store = DEFAULT");
  }
  empty_log();  // truncates the file, too
}

}  // namespace casty::sqlite
