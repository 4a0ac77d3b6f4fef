/// @file
/// The prepared statements of one connection to PostgreSQL.
///
/// They use `PREPARE` and `EXECUTE` of SQL, so one message locks and commits. See
/// docs/decisions/0137-prepared-appends.md.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "persistence/postgres/connection.hpp"

namespace casty::postgres {

/// A statement whose runs differ only in one list of arguments.
struct repeated_statement {
  struct argument {
    std::string literal;  // or another expression; it needs no cast
    std::string_view type;
  };

  /// Becomes part of the name, which operators see in `pg_stat_activity`.
  std::string_view label;
  std::string before_arguments;
  std::vector<argument> arguments = {};
  std::string after_arguments = {};
};

/// @thread  One at a time.
class prepared_statements {
 public:
  /// @param is_enabled  False if the connection has no session of its own.
  explicit prepared_statements(bool is_enabled = false) : is_enabled_(is_enabled) {}

  /// Returns the SQL that runs the statement: an `EXECUTE`, or else its whole text.
  ///
  /// @param execute  Sends the `PREPARE` of a new statement, as a message of its own. A rollback
  ///                 does not undo a `PREPARE`, so after the failure of a longer message, the
  ///                 statement might or might not exist.
  [[nodiscard]] std::string sql_of(const repeated_statement& repeated,
                                   const std::function<void(std::string)>& execute);

  /// Stops using prepared statements if one of them may have caused the refusal.
  ///
  /// @returns  True at most once. The caller then builds its message again, and repeats it.
  [[nodiscard]] bool disable_after(const refusal& refused) noexcept;

 private:
  bool is_enabled_;
  std::unordered_map<std::string, std::string> names_;  // by the text of the statement
};

}  // namespace casty::postgres
