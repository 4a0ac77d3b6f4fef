/// @file
/// The tables of a journal in SQLite, and the operations on them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "casty/persistence/sqlite_journal.hpp"
#include "persistence/grouped_journal.hpp"
#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/file_check.hpp"
#include "persistence/sqlite/file_contents.hpp"
#include "persistence/sqlite/file_notes.hpp"
#include "persistence/sqlite/file_purge.hpp"
#include "persistence/sqlite/log_buffer.hpp"
#include "persistence/sqlite/log_mark.hpp"
#include "persistence/sqlite/page_scrubber.hpp"
#include "persistence/sqlite/stream_file.hpp"

namespace casty::sqlite {

/// Like `sqlite_journal`, but with the operating system interface of SQLite that is registered
/// under the name `vfs`. Null means the default one.
[[nodiscard]] journal open_journal(const std::string& path, const sqlite_options& options,
                                   const char* vfs, const stream_limits& limits = {});

/// @thread  One at a time. All functions except the constructor run within a transaction, and throw
///          `failure`.
class store {
 public:
  store(const std::string& path, const sqlite_options& options, const char* vfs,
        const stream_limits& limits);

  [[nodiscard]] journal_status run(const detail::append_request& request);
  [[nodiscard]] event_page run(const detail::load_request& request);
  [[nodiscard]] journal_status run(const detail::save_request& request);
  [[nodiscard]] snapshot_result run(const detail::find_request& request);
  [[nodiscard]] journal_status run(const detail::delete_request& request);
  [[nodiscard]] entity_page run(const detail::list_request& request);
  [[nodiscard]] event_stream_page run(const detail::read_request& request);
  [[nodiscard]] journal_status run(const save_note_request& request) {
    write_note(file_, request);
    return {};
  }

  // The operations of stream stores.
  template <class Request>
  [[nodiscard]] auto run(const Request& request)
      -> decltype(std::declval<stream_file&>().run(request)) {
    return streams_.run(request);
  }
  [[nodiscard]] event_page run(const copy_request<detail::load_request>& request);

  // Each request counts as a write, unless it is listed here as a query.
  void prepare(const auto& /*request*/) { prepare_write(); }
  template <class Request>
  static void prepare(const copy_request<Request>& /*request*/) noexcept {}
  static void prepare(const detail::load_request& /*request*/) noexcept {}
  static void prepare(const detail::find_request& /*request*/) noexcept {}
  static void prepare(const detail::list_request& /*request*/) noexcept {}
  static void prepare(const detail::read_request& /*request*/) noexcept {}
  static void prepare(const back_up_store& /*request*/) noexcept {}
  void prepare(const write_store& request) {
    prepare_write();
    has_list_ = has_list_ || request.write.list.has_value();
  }
  void prepare(const describe_store& request);
  void reply(const back_up_store& request, journal_status status, reply_to<journal_status> done);
  /// When the file was opened.
  /// @thread  Any.
  [[nodiscard]] const streams::journal_contents& contents() const noexcept { return contents_; }
  /// Likewise.
  [[nodiscard]] const file_notes& notes() const noexcept { return notes_; }
  /// @thread  Any.
  [[nodiscard]] std::uint32_t num_shards_of(std::string_view type) const {
    return streams_.num_shards_of(type);
  }
  /// @thread  Any.
  [[nodiscard]] file_findings& findings() const noexcept { return streams_.findings(); }
  /// @thread  Any.
  [[nodiscard]] duration usual_read_time() const noexcept { return streams_.usual_read_time(); }

  /// Backups, purges, the deletion of erased streams, indexing, and the check. Only backups, and
  /// the purge of this process's deletions, delay the end.
  [[nodiscard]] bool has_background_work(bool is_ending) const noexcept {
    return streams_.has_backups() ||
           (damage_.empty() &&
            (purge_.delays_end() ||
             (!is_ending && (streams_.has_erased_rows() || check_.is_due() || purge_.is_due() ||
                             streams_.is_behind() || purge_.is_shrink_due()))));
  }
  [[nodiscard]] std::optional<file_check::clock::time_point> background_deadline() const noexcept {
    if (!damage_.empty()) {
      return std::nullopt;
    }
    const auto check_at = check_.deadline();
    const auto purge_at = purge_.deadline();
    return check_at && (!purge_at || check_at < purge_at) ? check_at : purge_at;
  }
  /// @thread  Any.
  void end() noexcept { purge_.end(); }
  void work_in_background();
  void give_up_background_work(const journal_status& status) { streams_.fail_backups(status); }

  [[nodiscard]] static std::chrono::milliseconds step_timeout() noexcept {
    return detail::disk_step_timeout;
  }
  void report_to(detail::thread_progress& progress) noexcept {
    progress_ = &progress;
    file_.report_to(progress);
  }

  [[nodiscard]] std::optional<std::chrono::milliseconds> reopen_delay() const noexcept {
    return limits_.reopen_delay;
  }
  /// After a final failure. On success, everything that the store shows is durable.
  void reopen();

  void begin();
  void commit();
  /// Makes checkpoints while no caller waits. If it throws, the journal refuses all later
  /// operations.
  void after_commit();
  /// Also clears the caches, because they may contain changes of the transaction.
  bool roll_back() noexcept;

 private:
  struct known_entity {
    std::int64_t id;
    std::uint64_t last;  // the number of its last event
  };

  struct known_type {
    stored_type type;
    std::int64_t id;
    std::uint64_t checksum;
  };

  void open_or_replace_file();
  void open_file();
  void prepare_file();
  /// Call it after a failure. True if the file is damaged, and the next `describe` replaces it.
  bool awaits_replacement() noexcept;
  void replace_damaged_file();
  void release_statements(const journal_status& status);
  void continue_check();
  void require_plain_data() const;
  void begin_step() noexcept;
  void prepare_write();
  void remove_deleted_data();
  [[nodiscard]] known_entity* find(std::string_view name);
  [[nodiscard]] known_entity& find_or_make(std::string_view name);
  [[nodiscard]] const known_type& find_or_make(const stored_type& type);
  [[nodiscard]] const known_type& type_at(std::int64_t id);
  void insert(statement& to, std::string_view entity, std::int64_t id, std::uint64_t sequence,
              const stored_value& value);
  /// The row begins with the sequence number, the type, the bytes, the checksum and the time.
  [[nodiscard]] stored_value value_in(const execution& row, std::string_view entity);

  struct name_hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const noexcept {
      return std::hash<std::string_view>()(name);
    }
  };

  page_scrubber scrubber_;  // outlives the connection, which writes when it closes
  log_buffer log_buffer_;   // likewise
  stream_limits limits_;
  database file_;
  std::optional<log_mark> mark_;  // from the first write to an empty log, with `waits_for_disk`
  stream_file streams_;
  file_check check_;
  file_purge purge_;
  streams::journal_contents contents_;
  file_notes notes_;
  detail::thread_progress* progress_ = nullptr;
  int checkpoint_at_;  // pages in the log
  bool waits_for_disk_;
  bool has_checksums_ = false;
  bool has_times_ = false;
  std::string damage_;  // for which the file is to be replaced
  predecessor predecessor_;
  bool has_list_ = false;  // the transaction writes a store list
  bool has_writes_ = false;   // the transaction has other operations than queries
  bool has_deleted_ = false;  // the transaction may delete plain events or snapshots
  struct statements;
  struct statements_deleter {
    void operator()(statements* statement) const noexcept;
  };
  std::unique_ptr<statements, statements_deleter> sql_;
  std::unordered_map<std::string, known_entity, name_hash, std::equal_to<>> entities_;
  std::unordered_map<const wire::type_label*, known_type> ids_;
  std::unordered_map<std::int64_t, known_type> types_;
};

}  // namespace casty::sqlite
