/// @file
/// A connection to PostgreSQL, its parameters and its results, with errors as `casty::error`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/wire/bytes.hpp"
#include "persistence/grouped_journal.hpp"

struct pg_conn;
struct pg_result;

namespace casty::postgres {

using failure = detail::store_failure;

// Values of a statement, in PostgreSQL's binary format.
class parameters {
 public:
  parameters& add(std::int64_t value);
  parameters& add(std::string_view bytes);
  parameters& add(byte_view bytes);
  parameters& add(const std::vector<std::int32_t>& values);
  parameters& add(const std::vector<std::int64_t>& values);
  parameters& add(const std::vector<byte_view>& values);

 private:
  friend class connection;

  std::vector<std::string> values_;
  std::vector<unsigned> types_;
};

class rows {
 public:
  explicit rows(pg_result* handle) noexcept : result_(handle) {}

  [[nodiscard]] int count() const noexcept;
  [[nodiscard]] bool is_null(int row, int column) const noexcept;
  [[nodiscard]] std::int64_t number(int row, int column) const noexcept;
  [[nodiscard]] bool truth(int row, int column) const noexcept;
  [[nodiscard]] byte_view bytes(int row, int column) const noexcept;
  [[nodiscard]] std::string_view text(int row, int column) const noexcept;
  [[nodiscard]] std::string_view command() const noexcept;

 private:
  struct closer {
    void operator()(pg_result* handle) const noexcept;
  };
  std::unique_ptr<pg_result, closer> result_;
};

/// Waits at most `timeout` for data from the server. After that it throws, and the connection
/// cannot be used any more.
///
/// @thread  One at a time.
class connection {
 public:
  connection(const std::string& conninfo, duration timeout);

  [[nodiscard]] bool is_good() const noexcept;
  /// True after such a timeout. The connection may still be open.
  [[nodiscard]] bool has_timed_out() const noexcept { return has_timed_out_; }
  /// Runs statements without parameters, one after the other.
  void execute(const char* sql);
  [[nodiscard]] rows ask(const char* sql, const parameters& values = {});
  /// Has the server parse a statement once, for `send_prepared`. The types of its parameters follow
  /// from their use.
  void prepare(const char* name, const char* sql);

  // A pipeline: all statements are sent, then their results are received in the same order.
  void begin_pipeline();
  void send(const char* sql);
  void send_prepared(const char* name, const parameters& values);
  void sync();
  [[nodiscard]] rows receive();
  /// Drops results that were not received. False if the connection cannot be used any more.
  [[nodiscard]] bool end_pipeline() noexcept;
  /// Rolls back an open transaction. False if the connection cannot be used any more.
  [[nodiscard]] bool leave_transaction() noexcept;
  /// True if the results that `end_pipeline` has dropped contain a successful COMMIT.
  [[nodiscard]] bool has_committed() const noexcept { return has_committed_; }

 private:
  struct closer {
    void operator()(pg_conn* handle) const noexcept;
  };
  void flush();
  void wait_for(short events);
  [[nodiscard]] pg_result* next_result();
  [[nodiscard]] rows only_result();
  [[nodiscard]] rows checked(pg_result* response);
  void drop_pipeline();
  [[noreturn]] void fail() const;

  std::unique_ptr<pg_conn, closer> handle_;
  duration timeout_;
  std::size_t unflushed_bytes_ = 0;
  bool has_timed_out_ = false;
  bool is_synced_ = true;
  bool has_committed_ = false;
};

}  // namespace casty::postgres
