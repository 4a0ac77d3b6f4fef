/// @file
/// Reads the events of all entities by their positions, and misses none.
///
/// With concurrent appends, a missing position may belong to a transaction that still runs. So the
/// reader stops there, and takes the lock of appends for a moment. All gaps up to the last position
/// that exists then, the **horizon**, are final.
#pragma once

#include <cstdint>

#include "persistence/postgres/type_table.hpp"

namespace casty::postgres {

class position_reader {
 public:
  position_reader(session& database, type_table& types) noexcept
      : session_(&database), types_(&types) {}

  /// Call it within `session::use`.
  [[nodiscard]] event_stream_page read(const detail::read_request& request);

 private:
  /// False if appends have kept the lock for a second.
  [[nodiscard]] bool move_horizon();

  session* session_;
  type_table* types_;
  std::int64_t horizon_ = 0;
  std::uint64_t generation_ = 0;  // of `horizon_`
};

}  // namespace casty::postgres
