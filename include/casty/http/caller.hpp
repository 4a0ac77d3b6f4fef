/// @file
/// `caller`: the field of a request that names the user who has sent it.
///
/// It needs no library, so clients can include it without linking casty-http.
#pragma once

#include <compare>
#include <string>
#include <string_view>

#include "casty/wire/schema.hpp"

namespace casty {

/// The user who has sent a request. An `http_gateway` fills such a field from the header that
/// `http_options::caller_header` names, and refuses it in a body or a query:
///
///     struct Cancel {
///       casty::caller caller;
///       casty::reply_to<Verdict> reply_to;
///     };
///
/// In all other places, it is an ordinary value. C++ code supplies it like any other field, and
/// events, states and replies may contain it.
struct caller {
  std::string name = {};  ///< A gateway never leaves it empty.

  friend bool operator==(const caller&, const caller&) = default;
  friend std::strong_ordering operator<=>(const caller&, const caller&) = default;
};

template <>
struct schema<caller> {
  static constexpr std::string_view name = "casty.caller";
};

}  // namespace casty
