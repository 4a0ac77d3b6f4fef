#include "persistence/postgres/session.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include "persistence/postgres/identity.hpp"
#include "persistence/postgres/sql_text.hpp"

namespace casty::postgres {

namespace {

constexpr std::chrono::milliseconds reconnect_pause_min{100};
constexpr std::chrono::milliseconds reconnect_pause_max{1000};
constexpr std::string_view read_only_state = "25006";
constexpr std::string_view missing_function_state = "42883";
constexpr std::string_view unprepared_object_state = "55000";
constexpr std::chrono::seconds upgrade_pause{5};  // a failed attempt delays reads by 0.5 s or more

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

// Any role sees the processes in these two views. A backup and a logical subscriber are no standby.
// The journal turns a `synchronous_commit` of `off` into `on`.
[[nodiscard]] bool has_only_asynchronous_standbys(connection& server) try {
  return server
      .ask(
          "SELECT (current_setting('synchronous_standby_names') = '' OR "
          "current_setting('synchronous_commit') = 'local') AND EXISTS (SELECT FROM "
          "pg_stat_replication WHERE application_name <> 'pg_basebackup' AND pid NOT IN (SELECT "
          "active_pid FROM pg_replication_slots WHERE slot_type = 'logical' AND active))")
      .truth(0, 0);
} catch (const refusal&) {
  return false;
}

[[nodiscard]] std::vector<rows> without_first(std::vector<rows> results) {
  results.erase(results.begin());
  return results;
}

}  // namespace

session::session(std::string conninfo, const postgres_options& options, storage_opening* opening)
    : conninfo_(std::move(conninfo)),
      options_(options),
      limit_(options.timeout),
      fence_(new_fence()) {
  const layout first = connect();
  const detail::found_journal former =
      opening != nullptr ? find_journal(*server_, first) : detail::found_journal();
  const std::uint64_t new_identity = opening != nullptr ? opening->check(former) : 0;
  const bool is_new = first == layout::none;
  const bool shares_new = opening != nullptr;
  if (is_new) {
    create_tables(*server_);
  }
  try_upgrade();
  const layout found = find_layout(*server_);
  const bool is_shared = found == layout::shared_appends;
  if (options.concurrent_appends.value_or(is_shared || (is_new && shares_new)) != is_shared) {
    if (found == layout::without_writers) {  // layout 3 would claim a table that does not exist
      need_current_tables();
    }
    switch_layout(*server_, is_shared ? layout::exclusive_appends : layout::shared_appends);
  }
  if (opening != nullptr) {
    identity_ = former.identity != 0 ? former.identity : store_identity(*server_, new_identity);
    opening->identity = identity_;
    opening->has_only_asynchronous_standbys = has_only_asynchronous_standbys(*server_);
  }
}

void session::require_identity(std::int64_t found) const {
  if (static_cast<std::uint64_t>(found) != identity_) {
    throw failure(errc::unavailable,
                  "the database has another journal than the one that this process has opened; "
                  "restore that journal, or correct the connection string",
                  false);
  }
}

layout session::connect() {
  ++generation_;
  has_current_tables_ = false;
  upgrade_at_ = {};
  server_.reset();
  server_ = connect_to_best(conninfo_, limit_);
  prepared_ = prepared_statements(server_->is_direct());
  if (options_.exclusive) {
    lock_.take(*server_, conninfo_, limit_);
  }
  return find_layout(*server_);
}

void session::try_upgrade() {
  has_current_tables_ = has_current_tables_ || are_tables_current(*server_);
  if (!has_current_tables_ && std::chrono::steady_clock::now() >= upgrade_at_) {
    upgrade_obstacle_ = upgrade_tables(*server_);
    has_current_tables_ = upgrade_obstacle_.empty();
    upgrade_at_ = std::chrono::steady_clock::now() + upgrade_pause;
  }
}

// After the state of a read-only server, `use` looks for another server.
void session::need_current_tables() {
  try_upgrade();
  if (!has_current_tables_) {
    throw refusal(is_read_only(*server_) ? read_only_state : unprepared_object_state,
                  upgrade_obstacle_);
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
    const layout found = connect();
    if (found == layout::none) {  // new tables would let all entities begin again
      throw failure(errc::unavailable, "the database has no journal any more", false);
    }
    if (identity_ != 0) {
      require_identity(static_cast<std::int64_t>(find_journal(*server_, found).identity));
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

void session::end_lost_write() {
  if (has_lost_write_) {
    (void)write("SELECT casty.admit(" + fence_ + ", " + std::to_string(write_epoch_) + ')');
    has_lost_write_ = false;
  }
}

std::string session::is_current_write() const {
  return "NOT EXISTS (SELECT FROM casty.writers WHERE name = " + fence_ + " AND epoch > " +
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
  // Behind a pooler, the database can change without a new connection. An entity reads first.
  const bool checks_identity = identity_ != 0 && !server_->is_direct();
  if (checks_identity) {
    statements.push_back({select_identity});
  }
  std::vector<rows> results = server_->read(statements);
  if (checks_identity) {
    require_identity(results.back().number(0, 0));
    results.pop_back();
  }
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

// An administrator may have dropped a function since the tables were checked.
std::vector<rows> session::execute_write(std::string sql, work_length length,
                                         confidential_values values) {
  try {
    return values.empty() ? server_->execute(std::move(sql), length)
                          : server_->execute_after(values.take_statement(), std::move(sql), length);
  } catch (const refusal& refused) {
    if (refused.has_state(missing_function_state)) {
      throw refusal(missing_function_state, reason_of(refused) + "; " + std::string(script_remedy));
    }
    throw;
  }
}

std::vector<rows> session::append(const std::string& statements, confidential_values values,
                                  bool is_exclusive, work_length length) {
  std::string columns = is_exclusive ? std::string(stored_layout) + ", " + std::string(lock_appends)
                                     : "casty.lock_appends()";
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
    results = execute_write(begin + statements, length, std::move(values));
  } catch (const refusal&) {
    throw;
  } catch (...) {
    ++write_epoch_;
    has_lost_write_ = true;
    throw;
  }
  (void)layout_of(results.front().number(0, first_own_column));  // refuses a later layout
  return without_first(std::move(results));
}

std::vector<rows> session::read_between_appends(const std::string& statements, duration timeout) {
  return without_first(server_->execute(limit_lock_waits(std::min(timeout, options_.timeout)) +
                                        begin_write(lock_appends) + statements));
}

}  // namespace casty::postgres
