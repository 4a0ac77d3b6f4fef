/// @file
/// `stream_file`: runs the operations of the stream stores of a SQLite file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/file_findings.hpp"
#include "persistence/sqlite/file_replacement.hpp"
#include "persistence/sqlite/read_times.hpp"
#include "persistence/sqlite/step_deadline.hpp"
#include "persistence/sqlite/stream_limits.hpp"
#include "persistence/streams/stream_store.hpp"

namespace casty::sqlite {

class file_backup;
class stream_damage;
class stream_tables;

struct describe_store {
  std::string type;
  streams::store_id new_id;
  std::uint32_t num_shards;
};
struct write_store {
  std::string type;
  streams::store_write write;
};
struct back_up_store {
  std::string type;  // empty: the file needs no store
  std::string path;
  streams::store_id new_id;
};
struct read_records {
  std::uint64_t previous;
  std::size_t bytes_max;
};
struct apply_deletions {};
/// A request of `event_journal`, or one of these two, for one copy.
template <class Request>
struct copy_request {
  std::string type;
  std::uint32_t shard;
  Request request;
  bool is_step = false;  // see `stream_store::use_steps`
};

/// A part of `sqlite::store`, with the same rules. It creates its tables at the first `describe`.
///
/// @thread  One at a time, except where noted.
class stream_file {
 public:
  stream_file(database& file, const stream_limits& limits);
  ~stream_file();

  /// Call it when the file is ready. The operations report damage in the tables of streams.
  void open();
  /// Releases the statements, before the connection closes.
  void close(const journal_status& status);
  /// Call it before `open`. Each store must be described again.
  void note_replacement(const replacement& done);
  /// 0 if the file has no store of this type.
  /// @thread  Any.
  [[nodiscard]] std::uint32_t num_shards_of(std::string_view type) const;
  /// @thread  Any.
  [[nodiscard]] duration usual_read_time() const noexcept { return read_times_.usual(); }

  /// The queries of that copy fail until it is set aside.
  ///
  /// @throws  `failure` with corrupt if the file has no such stream.
  void note_damage(const stream_damage& damage);
  /// As in `stream_tables`.
  bool verify_next(std::int64_t& stream);
  /// @thread  Any.
  [[nodiscard]] file_findings& findings() const noexcept { return findings_; }

  /// Call it before each transaction with writes. It fails while a full disk keeps the log of an
  /// earlier process.
  void prepare_log();
  void create_tables();
  [[nodiscard]] streams::store_description run(const describe_store& request);
  [[nodiscard]] journal_status run(const write_store& request);
  [[nodiscard]] streams::stream_page run(const copy_request<read_records>& request);
  [[nodiscard]] event_page run(const copy_request<detail::load_request>& request);
  [[nodiscard]] snapshot_result run(const copy_request<detail::find_request>& request);
  [[nodiscard]] entity_page run(const copy_request<detail::list_request>& request);
  [[nodiscard]] event_stream_page run(const copy_request<detail::read_request>& request);
  [[nodiscard]] journal_status run(const copy_request<apply_deletions>& request);
  [[nodiscard]] journal_status run(const back_up_store& request);

  /// The replicated type that has or had events of this entity in the file.
  [[nodiscard]] std::optional<std::string> type_of(std::string_view entity);

  void before_commit();
  void after_commit();
  /// After a change, the next operation restores the memory from the file.
  void roll_back() noexcept;

  /// Backups run one after another.
  void queue_backup(const back_up_store& request, reply_to<journal_status> done);
  [[nodiscard]] bool has_backups() const noexcept { return !backups_.empty(); }
  /// Call it between transactions.
  ///
  /// @param is_purged  False if the purge of the file has failed. Then the copy is purged instead.
  /// @returns          False if the backup has failed, because its check has found damage.
  bool continue_backup(bool is_purged);
  void fail_backups(const journal_status& status);

  [[nodiscard]] bool has_erased_rows() const noexcept;
  /// Call it in a transaction of its own. After a failure, the rows wait for the next `describe` or
  /// purge.
  void delete_erased_rows();

  /// Returns the streams for `purge`. Call it between transactions.
  [[nodiscard]] std::vector<std::int64_t> begin_purge();
  // As in `stream_tables`.
  [[nodiscard]] bool purge(std::int64_t stream, step_deadline deadline);
  [[nodiscard]] bool is_behind() const noexcept;
  void continue_indexing();
  [[nodiscard]] bool take_deletions() noexcept;

 private:
  struct queued_backup {
    back_up_store request;
    reply_to<journal_status> done;
  };

  // Null if the file has no tables of streams.
  [[nodiscard]] stream_tables* tables();
  template <class Work>
  auto naming_file(const Work& work);
  template <class Reply, class Request, class Query>
  [[nodiscard]] Reply query_copy(const copy_request<Request>& request, Reply empty,
                                 const Query& query);
  template <class Reply, class Request, class Query>
  [[nodiscard]] Reply query_index(const copy_request<Request>& request,
                                  std::optional<std::string_view> entity, const Query& query);
  [[nodiscard]] step_deadline deadline_of_query(bool is_step) const noexcept;
  void require_description(const std::string& type) const;
  void publish_num_shards();

  database& file_;
  stream_limits limits_;
  read_times read_times_;
  bool has_tables_ = false;
  bool is_log_checkable_ = false;  // the tables are in the file itself, not only in its log
  bool has_new_store_ = false;
  bool deletes_erased_rows_ = true;
  bool is_deleting_ = false;
  bool loses_changes_ = false;  // the last transaction with changes was rolled back
  std::map<std::int64_t, std::string> damaged_;  // the reasons, by stream
  std::optional<replacement> replaced_;
  std::set<std::string> described_;           // types, since that replacement
  std::vector<std::string> newly_described_;  // in this transaction
  mutable file_findings findings_;
  std::unique_ptr<stream_tables> tables_;
  std::deque<queued_backup> backups_;
  std::unique_ptr<file_backup> backup_;  // of the first of `backups_`

  mutable std::mutex num_shards_mutex_;
  std::map<std::string, std::uint32_t, std::less<>> num_shards_;  // by type
};

}  // namespace casty::sqlite
