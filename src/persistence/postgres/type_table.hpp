/// @file
/// The cache of `casty.types`, which gives each type of events and snapshots a number.
#pragma once

#include <cstdint>
#include <unordered_map>

#include "casty/persistence/journal.hpp"
#include "persistence/postgres/session.hpp"

namespace casty::postgres {

/// The functions may run transactions, so call them within `session::use`.
class type_table {
 public:
  explicit type_table(session& database) noexcept : session_(&database) {}

  /// Stores the type if it is new.
  [[nodiscard]] std::int64_t id_of(const stored_type& type);
  /// @param column  Has the number of the type. The next one has the bytes.
  [[nodiscard]] stored_value value_in(const rows& found, int row, int column);

 private:
  void forget_outdated();

  session* session_;
  std::uint64_t generation_ = 0;
  std::unordered_map<const wire::type_label*, std::int64_t> ids_;
  std::unordered_map<std::int64_t, stored_type> types_;
};

}  // namespace casty::postgres
