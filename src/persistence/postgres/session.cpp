#include "persistence/postgres/session.hpp"

#include <algorithm>
#include <cstdio>
#include <random>
#include <utility>

#include "persistence/postgres/sql_text.hpp"

namespace casty::postgres {

namespace {

constexpr std::chrono::milliseconds reconnect_pause_min{100};
constexpr std::chrono::milliseconds reconnect_pause_max{1000};
constexpr std::string_view read_only_state = "25006";
constexpr std::string_view missing_right_state = "42501";
constexpr std::string_view missing_function_state = "42883";
constexpr std::string_view missing_column_state = "42703";
constexpr std::chrono::seconds find_times_pause{1};
constexpr std::chrono::minutes add_times_pause{10};  // a failed attempt may delay appends by 1 s

[[nodiscard]] std::string new_fence() {
  std::random_device random;
  std::string name = "casty.fence/";
  for (int each = 0; each < 3; ++each) {
    name += (each == 0 ? "" : "-") + std::to_string(random());
  }
  return literal_of(name);
}

[[nodiscard]] bool is_read_only(connection& server) {
  return server.ask("SELECT current_setting('transaction_read_only')::boolean").truth(0, 0);
}

// A read-only server remains if there is no other, so that a program can read from a standby.
[[nodiscard]] std::unique_ptr<connection> connect_to_best(const std::string& conninfo,
                                                          const wait_limit& limit) {
  auto first = std::make_unique<connection>(conninfo, limit);
  if (!is_read_only(*first)) {
    return first;
  }
  try {
    return std::make_unique<connection>(conninfo, limit, wanted_host::writable);
  } catch (const failure&) {
    return first;
  }
}

[[nodiscard]] std::vector<rows> without_first(std::vector<rows> results) {
  results.erase(results.begin());
  return results;
}

}  // namespace

session::session(std::string conninfo, const postgres_options& options, bool shares_new)
    : conninfo_(std::move(conninfo)),
      options_(options),
      limit_(options.timeout),
      fence_(new_fence()) {
  connect();
  const bool is_new = layout_ == layout::none;
  if (is_new) {
    inspect_layout(create_tables(*server_, layout_));
  } else if (layout_ != layout::without_writers) {
    end_sampling(*server_);
    add_times();
  }
  const bool is_shared = layout_ == layout::shared_appends;
  if (options.concurrent_appends.value_or(is_shared || (is_new && shares_new)) != is_shared) {
    need_writers();
    layout_ = is_shared ? layout::exclusive_appends : layout::shared_appends;
    switch_layout(*server_, layout_);
  }
}

void session::connect() {
  ++generation_;
  server_.reset();
  server_ = connect_to_best(conninfo_, limit_);
  prepared_ = prepared_statements(server_->is_direct());
  if (options_.exclusive) {
    lock_.take(*server_, conninfo_, limit_);
  }
  inspect_layout(find_layout(*server_));
}

void session::inspect_layout(layout found) {
  layout_ = found;
  has_append_functions_ = found >= layout::exclusive_appends && find_append_functions(*server_);
  has_times_ = has_append_functions_ && find_times(*server_);
}

// The script would also upgrade layout 1, which release 0.1 could not open afterwards.
void session::add_times() {
  if (has_times_) {
    return;
  }
  inspect_layout(layout_);
  const auto now = std::chrono::steady_clock::now();
  if (!has_times_ && layout_ != layout::without_writers && now >= add_times_at_ &&
      try_adding_times(*server_)) {
    add_times_at_ = now + add_times_pause;
    inspect_layout(layout_);
  }
}

// A journal belongs to no actor system, and so has no log.
void session::want_times() {
  if (has_times_ || std::chrono::steady_clock::now() < find_times_at_) {
    return;
  }
  add_times();
  find_times_at_ = std::chrono::steady_clock::now() + find_times_pause;
  if (!has_times_ && !std::exchange(has_warned_of_times_, true)) {
    const std::string line =
        "casty: warning: the journal in PostgreSQL cannot store the times of events until its "
        "tables are upgraded; see \"Upgrades\" in docs/postgresql.md, and " +
        std::string(script_remedy) + '\n';
    (void)std::fputs(line.c_str(), stderr);
  }
}

// Attempts are limited while the server cannot be reached, because each one may take long.
bool session::need_connection() {
  if (server_ != nullptr && !server_->is_closed()) {
    return false;
  }
  if (std::chrono::steady_clock::now() < reconnect_at_) {
    throw failure(errc::unavailable, "the connection is lost: " + loss_reason_, false);
  }
  try {
    connect();
    if (layout_ == layout::none) {  // new tables would let all entities begin again
      throw failure(errc::unavailable, "the database has no journal any more", false);
    }
  } catch (const error& failed) {
    lose(failed);
    throw;
  } catch (...) {
    server_.reset();
    throw;
  }
  return true;
}

void session::lose(const error& failed) {
  server_.reset();
  loss_reason_ = reason_of(failed);
  pause_ = std::clamp(pause_ * 2, reconnect_pause_min, reconnect_pause_max);
  reconnect_at_ = std::chrono::steady_clock::now() + pause_;
}

void session::use(const std::function<void()>& work) {
  for (bool is_new = false;;) {
    is_new = need_connection() || is_new;
    try {
      end_lost_write();
      work();
      pause_ = {};
      return;
    } catch (const failure& failed) {
      ++generation_;  // behind a pooler, the server may change without a new connection
      const auto* const refused = dynamic_cast<const refusal*>(&failed);
      if (refused != nullptr && prepared_.disable_after(*refused)) {
        continue;
      }
      const bool needs_new_session = refused != nullptr && (refused->has_state(read_only_state) ||
                                                            exclusive_lock::is_lost(*refused));
      if (server_->is_good() && !needs_new_session) {
        throw;
      }
      if (is_new || server_->has_timed_out()) {
        lose(failed);
        throw;
      }
      server_.reset();
    } catch (...) {
      server_.reset();  // it may be in the middle of a transaction
      throw;
    }
  }
}

// Layout 1 has no place for the epoch. The lock alone waits for a write that has begun.
void session::end_lost_write() {
  if (has_lost_write_) {
    (void)write(layout_ == layout::without_writers
                    ? "SELECT " + std::string(lock_appends)
                    : "SELECT casty.admit(" + fence_ + ", " + std::to_string(write_epoch_) + ')');
    has_lost_write_ = false;
  }
}

std::string session::is_current_write() const {
  return layout_ == layout::without_writers
             ? "true"
             : "NOT EXISTS (SELECT FROM casty.writers WHERE name = " + fence_ + " AND epoch > " +
                   std::to_string(write_epoch_) + ')';
}

std::string session::sql_of(const repeated_statement& repeated) {
  return prepared_.sql_of(repeated, [this](std::string sql) {
    (void)execute_write(std::move(sql), work_length::brief);
  });
}

// A page consists of the next rows of an index. For a table that was not analyzed yet, the server
// would instead collect and sort all rows for each page.
std::vector<rows> session::read(std::vector<statement> statements) {
  statements.insert(statements.begin(),
                    {"SELECT pg_is_in_recovery(), set_config('enable_bitmapscan', 'off', true)"});
  std::vector<rows> results = server_->read(statements);
  if (is_writer_ && results.front().truth(0, 0)) {
    throw refusal(read_only_state, "the server is a standby, and no other one accepts writes");
  }
  return without_first(std::move(results));
}

std::vector<rows> session::write(const std::string& statements) {
  is_writer_ = true;
  const std::string columns = options_.exclusive ? exclusive_lock::check_expression() : "";
  return without_first(execute_write(begin_write(columns) + statements, work_length::brief));
}

// An administrator may have changed the functions or their rights since the last inspection.
std::vector<rows> session::execute_write(std::string sql, work_length length) {
  try {
    return server_->execute(std::move(sql), length);
  } catch (const refusal& refused) {
    const bool lacks_function = refused.has_state(missing_function_state);
    if (lacks_function || refused.has_state(missing_right_state) ||
        refused.has_state(missing_column_state)) {
      inspect_layout(layout_);
    }
    if (lacks_function) {
      throw refusal(missing_function_state, reason_of(refused) + "; " + std::string(script_remedy));
    }
    throw;
  }
}

// Without the functions, the statements of the layouts 1 and 2 need the exclusive lock. All others
// work with both.
std::vector<rows> session::append(const std::string& statements, bool is_exclusive,
                                  work_length length) {
  std::string columns;
  if (has_append_functions_ && !is_exclusive) {
    columns = "casty.lock_appends()";
  } else if (layout_ == layout::shared_appends && !is_exclusive) {
    columns = std::string(stored_layout) + ", CASE " + std::string(stored_layout) +
              " WHEN 3 THEN " + std::string(share_appends) + " ELSE " + std::string(lock_appends) +
              " END";
  } else {
    columns = std::string(stored_layout) + ", " + std::string(lock_appends);
  }
  // Otherwise the server plans the loop of `casty.append_timed` again for each small group.
  columns += ", set_config('plan_cache_mode', 'force_generic_plan', true)";
  if (options_.exclusive) {
    columns += ", " + exclusive_lock::check_expression();
  }
  is_writer_ = true;
  const std::string begin =
      std::string(set_isolation) + sql_of({"lock", select_write_settings(columns)});
  std::vector<rows> results;
  try {
    results = execute_write(begin + statements, length);
  } catch (const refusal&) {
    throw;
  } catch (...) {
    ++write_epoch_;
    has_lost_write_ = true;
    throw;
  }
  layout_ = layout_of(results.front().number(0, first_own_column));
  return without_first(std::move(results));
}

std::vector<rows> session::read_between_appends(const std::string& statements, duration timeout) {
  return without_first(server_->execute(limit_lock_waits(std::min(timeout, options_.timeout)) +
                                        begin_write(lock_appends) + statements));
}

void session::need_writers() {
  if (layout_ == layout::without_writers) {
    inspect_layout(find_layout(*server_));
  }
  if (layout_ == layout::without_writers) {
    inspect_layout(create_tables(*server_, layout_));
  }
}

}  // namespace casty::postgres
