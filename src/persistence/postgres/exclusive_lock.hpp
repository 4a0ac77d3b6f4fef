/// @file
/// The lock of `postgres_options::exclusive`. It belongs to a session of the server.
#pragma once

#include <cstdint>
#include <string>

#include "persistence/postgres/connection.hpp"

namespace casty::postgres {

class exclusive_lock {
 public:
  /// Takes the lock on the connection that writes. If this process dies, the server releases the
  /// lock only after it has run or dropped the last statements of the process.
  ///
  /// @throws  `failure`; with bad_argument behind a pooler that changes sessions.
  void take(connection& server, const std::string& conninfo, const wait_limit& limit);

  /// An expression that fails its transaction unless the session holds the lock. A proxy can
  /// discard or change a session without closing the connection.
  [[nodiscard]] static std::string check_expression();
  /// Whether `check_expression` has caused the refusal.
  [[nodiscard]] static bool is_lost(const refusal& refused) noexcept;

 private:
  void mark_session(connection& server);

  // The key of a further advisory lock, which only the sessions of this journal hold. 0 before the
  // first session.
  std::int64_t mark_ = 0;
};

}  // namespace casty::postgres
