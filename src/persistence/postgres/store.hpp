/// @file
/// The tables of a journal in PostgreSQL, and the statements that use them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "casty/persistence/postgres_journal.hpp"
#include "persistence/grouped_journal.hpp"
#include "persistence/postgres/connection.hpp"

namespace casty::postgres {

/// See `grouped_journal`. All functions throw `failure`.
class store {
 public:
  store(const std::string& conninfo, const postgres_options& options);

  // Look up the numbers of types, which needs replies of the server before the transaction.
  void prepare(const detail::append_request& request);
  void prepare(const detail::save_request& request);
  void prepare(const detail::load_request& request);
  void prepare(const detail::find_request& request);
  void prepare(const detail::read_request& request);

  void begin();
  void send(const detail::append_request& request);
  void send(const detail::admit_request& request);
  void send(const detail::load_request& request);
  void send(const detail::save_request& request);
  void send(const detail::find_request& request);
  void send(const detail::delete_request& request);
  void send(const detail::list_request& request);
  void send(const detail::read_request& request);
  void sent();

  [[nodiscard]] journal_status run(const detail::append_request& request);
  [[nodiscard]] journal_status run(const detail::admit_request& request);
  [[nodiscard]] event_page run(const detail::load_request& request);
  [[nodiscard]] journal_status run(const detail::save_request& request);
  [[nodiscard]] snapshot_result run(const detail::find_request& request);
  [[nodiscard]] journal_status run(const detail::delete_request& request);
  [[nodiscard]] entity_page run(const detail::list_request& request);
  [[nodiscard]] event_stream_page run(const detail::read_request& request);
  void commit();
  /// True if the last attempt to reach the server has failed.
  [[nodiscard]] bool is_down() const noexcept { return !server_ && reconnect_pause_.count() != 0; }
  /// False if it is not certain that nothing was committed.
  [[nodiscard]] bool roll_back() noexcept;

 private:
  // A server process that has served this journal. Process numbers are used again, start times are
  // not.
  struct session {
    std::int64_t pid;
    std::int64_t started_us;
  };

  // Appends that are sent as one statement, which is several times faster than one for each.
  struct append_group {
    void add(const detail::append_request& request);

    std::unordered_set<std::string_view> names;
    std::vector<byte_view> writers;
    std::vector<std::int64_t> epochs;
    std::vector<byte_view> entities;
    std::vector<std::int64_t> previous;
    std::vector<std::int64_t> counts;
    std::vector<std::int32_t> places;  // for each event the number of its append, from 1
    std::vector<std::int64_t> sequences;
    std::vector<std::int32_t> types;
    std::vector<byte_view> payloads;
    std::size_t bytes = 0;
  };

  void connect();
  [[nodiscard]] bool look_for_tables();
  void end_former_sessions();
  void take_lock();
  void need_connection();
  void lose(std::string_view reason);
  void need_types();
  void send_appends();
  void send_statement(const char* name, const parameters& values);
  void read_types(connection& from);
  [[nodiscard]] std::int32_t id_of(const stored_type& type);
  [[nodiscard]] stored_value value_in(const rows& rows, int row, int type, int bytes);

  std::string conninfo_;
  postgres_options options_;
  std::optional<connection> server_;
  std::vector<session> sessions_;  // the current one, and earlier ones that may still run
  std::chrono::steady_clock::time_point reconnect_at_ = {};
  std::chrono::milliseconds reconnect_pause_ = {};
  std::string loss_reason_;
  std::unordered_map<const wire::type_label*, std::int32_t> ids_;
  std::unordered_map<std::int32_t, stored_type> types_;
  append_group appends_;          // not sent yet
  std::optional<rows> appended_;  // the results of one statement
  int next_appended_ = 0;
  bool is_commit_sent_ = false;
  bool knows_types_ = false;  // all types on the server were read
};

}  // namespace casty::postgres
