/// @file
/// Opens connections of libpq.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "persistence/postgres/wait_limit.hpp"

struct pg_conn;

namespace casty::postgres {

struct connection_closer {
  void operator()(pg_conn* handle) const noexcept;
};
using connection_handle = std::unique_ptr<pg_conn, connection_closer>;

/// Which of several hosts may be chosen, unless the connection string has `target_session_attrs`.
enum class wanted_host : std::uint8_t { any, writable };

/// The handle may have a bad status, and then the reason.
///
/// @throws  `casty::error` with bad_argument or unavailable. Errors do not repeat passwords.
[[nodiscard]] connection_handle open_connection(const std::string& conninfo,
                                                const wait_limit& limit, wanted_host wanted);

}  // namespace casty::postgres
