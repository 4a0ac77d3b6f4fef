/// @file
/// A connection to PostgreSQL, its parameters and its results, with errors as `casty::error`.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "casty/wire/bytes.hpp"
#include "os/sockets.hpp"
#include "persistence/postgres/connector.hpp"
#include "persistence/postgres/server_limits.hpp"
#include "persistence/store_requests.hpp"

struct pg_result;

namespace casty::postgres {

using failure = detail::store_failure;

/// The server has refused a statement, and has rolled back its transaction.
class refusal : public failure {
 public:
  refusal(std::string_view state, std::string_view reason) noexcept;

  /// Whether the SQLSTATE begins with this class or code.
  [[nodiscard]] bool has_state(std::string_view prefix) const noexcept {
    return std::string_view(state_.data(), state_.size()).starts_with(prefix);
  }

 private:
  std::array<char, 5> state_ = {};
};

/// The text of an error without its code, for use in another error.
[[nodiscard]] std::string reason_of(const error& failed);

// Values of a statement, in PostgreSQL's binary format.
class parameters {
 public:
  parameters& add(std::int64_t value);
  parameters& add(std::string_view bytes);
  parameters& add_text(std::string text);

  [[nodiscard]] std::size_t bytes() const noexcept;

 private:
  friend class connection;

  std::vector<std::string> values_;
  std::vector<unsigned> types_;
};

struct statement {
  const char* sql;
  parameters values = {};
};

/// The result of a statement. `bytes` is only for those with `parameters`.
class rows {
 public:
  explicit rows(pg_result* handle) noexcept : result_(handle) {}

  [[nodiscard]] int count() const noexcept;
  [[nodiscard]] bool is_null(int row, int column) const noexcept;
  /// 0 for null.
  [[nodiscard]] std::int64_t number(int row, int column) const noexcept;
  [[nodiscard]] bool truth(int row, int column) const noexcept;
  [[nodiscard]] byte_view bytes(int row, int column) const noexcept;
  [[nodiscard]] std::string_view text(int row, int column) const noexcept;

 private:
  struct closer {
    void operator()(pg_result* handle) const noexcept;
  };
  std::unique_ptr<pg_result, closer> result_;
};

/// Leaves no state in the session of a pooler, which may give each transaction to another one.
/// Each transaction begins with `transaction_limits`, in the same round trip.
///
/// The functions throw `refusal`, after which the connection can be used again. After any other
/// `failure` it is not good any more, and the transaction may or may not be committed.
///
/// @thread  One at a time.
class connection {
 public:
  connection(const std::string& conninfo, wait_limit limit, wanted_host wanted = wanted_host::any);
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  [[nodiscard]] bool is_good() const noexcept;
  /// True after the server has been silent for too long.
  [[nodiscard]] bool has_timed_out() const noexcept { return has_timed_out_; }
  /// Whether the server has closed the idle connection, or has announced that. It does not wait.
  [[nodiscard]] bool is_closed();
  /// The process that the server has named at the start. A pooler invents one.
  [[nodiscard]] std::int64_t announced_pid() const noexcept;
  /// True if the announced process has served the first transaction, so no pooler is in between.
  [[nodiscard]] bool is_direct() const noexcept { return is_direct_; }

  /// Sends statements as one message, and returns their results. The server begins when it has the
  /// whole message, and runs it as one transaction. It commits without the client, as long as the
  /// results fit into its buffer of 8 KiB. A large message counts as lengthy.
  std::vector<rows> execute(std::string sql, work_length length = work_length::brief);
  /// Like `execute`, but `first` begins the transaction, in a round trip of its own. It must take
  /// no lock, because the transaction then waits for the client.
  std::vector<rows> execute_after(const statement& first, std::string sql, work_length length);
  /// Runs statements that only read, in one transaction and one round trip.
  [[nodiscard]] std::vector<rows> read(std::span<const statement> statements);
  [[nodiscard]] rows ask(const char* sql, const parameters& values = {});

 protected:
  /// `execute` without limits, for statements that cannot follow others in a transaction.
  std::vector<rows> send_message(const std::string& sql);

 private:
  struct outcome;

  [[nodiscard]] std::vector<rows> read_within(std::span<const statement> statements,
                                              work_length length);
  std::vector<rows> send_pipeline(std::span<const statement* const> statements);
  static void take_notice(void* self, const pg_result* notice) noexcept;
  void send(const statement& sent);
  /// @param call  Passes about so many bytes to libpq, and returns 0 after a failure.
  void transmit(std::size_t bytes, const std::function<int()>& call);
  void transmit_large(std::size_t bytes, const std::function<int()>& call);
  void flush();
  void wait_for(os::readiness wanted);
  [[nodiscard]] pg_result* next_result();
  void receive_results(outcome& to);
  [[nodiscard]] std::vector<rows> finish(outcome& ended);
  [[noreturn]] void fail(std::string_view reason = {});

  wait_limit limit_;
  connection_handle handle_;
  bool can_check_client_ = false;
  bool is_direct_ = false;
  bool has_failed_ = false;
  bool has_timed_out_ = false;
  bool is_dismissed_ = false;     // the server has sent the reason for which it closes
  bool is_unreplicated_ = false;  // the server has given up the wait for a synchronous standby
};

}  // namespace casty::postgres
