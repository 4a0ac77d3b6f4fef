/// @file
/// Keeps events and snapshots out of the text of a write.
///
/// The server logs the text of a statement that fails, and shows it in `pg_stat_activity`. It does
/// neither with parameters, but the message that writes cannot have any. So an earlier statement of
/// the transaction stores them in local settings, from which the message reads them.
#pragma once

#include <cstddef>
#include <string>

#include "persistence/postgres/connection.hpp"
#include "persistence/postgres/sql_text.hpp"

namespace casty::postgres {

class confidential_values {
 public:
  /// Returns the expression that stands for the array, with the type `bytea[]`.
  [[nodiscard]] std::string add(const array_text& values);

  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }
  /// The statement that passes the values to the server. It refers to this object.
  [[nodiscard]] statement take_statement();

 private:
  std::size_t count_ = 0;
  std::string sql_;
  parameters values_;
};

}  // namespace casty::postgres
