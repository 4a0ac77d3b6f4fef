/// @file
/// The contact of a journal with its database, over any number of connections.
///
/// A write whose result is lost may still wait in a server or a pooler. It must not commit after
/// its entity has recovered. So each append carries the **write epoch** of this journal. After a
/// lost write, the journal first stores a higher one in `casty.writers`, under the lock of appends.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "casty/persistence/postgres_journal.hpp"
#include "persistence/postgres/confidential_values.hpp"
#include "persistence/postgres/exclusive_lock.hpp"
#include "persistence/postgres/layout.hpp"
#include "persistence/postgres/open_journal.hpp"
#include "persistence/postgres/prepared_statements.hpp"

namespace casty::postgres {

/// All functions throw `failure`.
///
/// @thread  One at a time, except for `end`.
class session {
 public:
  /// Connects, and creates or upgrades the tables. If they cannot be upgraded, only reads work.
  ///
  /// @param opening  Null unless the journal is the storage of a node.
  session(std::string conninfo, const postgres_options& options, storage_opening* opening);

  /// Calls `work`, which uses the functions below. If a connection of earlier work turns out to be
  /// lost, read-only or without the lock of `exclusive`, it calls `work` once more, with a new one.
  /// It also repeats `work` without prepared statements, if the server refuses one of them.
  void use(const std::function<void()>& work);
  /// True if the last attempt to reach the server has failed.
  [[nodiscard]] bool is_down() const noexcept { return server_ == nullptr && pause_.count() != 0; }
  void end() const noexcept { limit_.end(); }

  /// Changes when what was learned about the database may not hold any more.
  [[nodiscard]] std::uint64_t generation() const noexcept { return generation_; }
  [[nodiscard]] std::int64_t write_epoch() const noexcept { return write_epoch_; }
  /// The condition under which an append of the current write epoch may take effect.
  [[nodiscard]] std::string is_current_write() const;
  /// The SQL that runs the statement on the present connection. It may first prepare the statement.
  [[nodiscard]] std::string sql_of(const repeated_statement& repeated);

  /// Each of these runs one transaction, and returns the results of `statements`.
  [[nodiscard]] std::vector<rows> read(std::vector<statement> statements);
  /// Without the lock of appends.
  [[nodiscard]] std::vector<rows> write(const std::string& statements);
  /// With the lock of appends, in the mode of the layout unless `is_exclusive`.
  [[nodiscard]] std::vector<rows> append(const std::string& statements, confidential_values values,
                                         bool is_exclusive, work_length length);
  /// With the exclusive lock of appends, for which it waits at most for `timeout`.
  [[nodiscard]] std::vector<rows> read_between_appends(const std::string& statements,
                                                       duration timeout);

  /// Call it before a write. While the tables are not current, it checks whether an administrator
  /// has upgraded them, and repeats its own attempt after a pause.
  ///
  /// @throws  `refusal` with the remedy, if they stay as they are.
  void need_current_tables();

 private:
  [[nodiscard]] layout connect();
  /// The same address may lead to another database later.
  void require_identity(std::int64_t found) const;
  /// Sets `has_current_tables_`, or else `upgrade_obstacle_`.
  void try_upgrade();
  /// True if the connection is new.
  bool need_connection();
  void lose(const error& failed);
  void end_lost_write();
  [[nodiscard]] std::vector<rows> execute_write(std::string sql, work_length length,
                                                confidential_values values = {});

  std::string conninfo_;
  postgres_options options_;
  wait_limit limit_;
  exclusive_lock lock_;

  std::unique_ptr<connection> server_;
  prepared_statements prepared_;  // of `server_`
  std::uint64_t generation_ = 0;
  std::uint64_t identity_ = 0;  // of the journal; 0 if it has none
  bool is_writer_ = false;      // so it must not read from a standby, which may lack its events

  bool has_current_tables_ = false;  // false until the first check on `server_`
  std::chrono::steady_clock::time_point upgrade_at_ = {};
  std::string upgrade_obstacle_;

  std::chrono::steady_clock::time_point reconnect_at_ = {};
  std::chrono::milliseconds pause_ = {};
  std::string loss_reason_;

  std::string fence_;  // the literal of this journal's name in `casty.writers`
  std::int64_t write_epoch_ = 0;
  bool has_lost_write_ = false;  // the server does not know `write_epoch_` yet
};

}  // namespace casty::postgres
