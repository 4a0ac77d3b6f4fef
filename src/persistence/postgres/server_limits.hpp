/// @file
/// The settings with which the server ends the work and the session of a client that has given up.
/// By default, a session that waits or works does not notice a closed connection.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "casty/core/duration.hpp"

namespace casty::postgres {

enum class work_length : std::uint8_t {
  /// The server ends it soon after the timeout of the client.
  brief,
  /// Its time grows with the data, so each repetition would meet the same deadline. The server may
  /// complete it without the client. A write must take a lock that keeps repetitions out.
  lengthy,
};

/// The statement after which the server gives up waits for locks a little before `timeout`.
[[nodiscard]] std::string limit_lock_waits(duration timeout);

/// The statement after which the server ends a transaction whose client is silent for longer than
/// `timeout`. It would otherwise keep a session of a pool, and old rows from `VACUUM`.
[[nodiscard]] std::string limit_idle_time(duration timeout);

/// The first statements of each transaction. They have no rows, and take no snapshot.
///
/// @param timeout           Of the client.
/// @param can_check_client  The result of `watch_client_sql`.
[[nodiscard]] std::vector<std::string> transaction_limits(duration timeout, work_length length,
                                                          bool can_check_client);

/// Lets the server notice a lost machine after 30 s, unless the session belongs to a pooler. $1 is
/// the announced process. The first column is true if the server can notice a closed connection
/// during a statement; some other systems than Linux refuse that setting. The second column is true
/// without a pooler.
inline constexpr const char* watch_client_sql =
    "SELECT current_setting('client_connection_check_interval', true) IS NOT NULL AND "
    "version() LIKE '%linux%', pg_backend_pid() = $1, CASE WHEN pg_backend_pid() = $1 THEN "
    "set_config('tcp_keepalives_idle', '15', false) || "
    "set_config('tcp_keepalives_interval', '5', false) || "
    "set_config('tcp_keepalives_count', '3', false) || "
    "set_config('tcp_user_timeout', '30000', false) END";

}  // namespace casty::postgres
