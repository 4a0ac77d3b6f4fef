/// @file
/// Connection strings, as libpq reads them. They may contain a password, so no error repeats one.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace casty::postgres {

inline constexpr std::string_view invalid_conninfo_text =
    "the connection string is not valid: write 'host=... dbname=...' or a postgresql:// URI, with "
    "%40 for @ and %2F for / in a password; it is not shown here, as it may contain one";

/// The values that the string itself sets, by their keywords.
using connection_values = std::map<std::string, std::string>;

/// @throws  `casty::error` with bad_argument.
[[nodiscard]] connection_values values_of(const std::string& conninfo);
/// libpq quotes what it cannot use. In `postgresql://user:p@ss@host` or `user:p/ss@host` this is a
/// part of the password, which libpq takes for a host, a port or a database. An empty value, as in
/// `user= password=...`, takes the next pair for itself.
[[nodiscard]] bool may_quote_password(const connection_values& values);

}  // namespace casty::postgres
