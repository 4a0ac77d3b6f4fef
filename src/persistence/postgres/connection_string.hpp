/// @file
/// Connection strings, as libpq reads them. They may contain a password, so no error repeats one.
#pragma once

#include <string>

namespace casty::postgres {

/// libpq quotes what it cannot use. In `postgresql://user:p@ss@host` or `user:p/ss@host` this is a
/// part of the password, which libpq takes for a host, a port or a database. An empty value, as in
/// `user= password=...`, takes the next pair for itself. A whole URI may stand for one value.
///
/// @throws  `casty::error` with bad_argument, if libpq refuses the string.
[[nodiscard]] bool may_quote_password(const std::string& conninfo);

}  // namespace casty::postgres
