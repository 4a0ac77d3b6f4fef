/// @file
/// Types in an inline namespace, and twins with the names that the other compiler gives them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "casty/core/reply_to.hpp"
#include "casty/wire/schema.hpp"

namespace spelled {

using Micros = std::chrono::sys_time<std::chrono::microseconds>;
using Nanos = std::chrono::sys_time<std::chrono::nanoseconds>;
using Days32 = std::chrono::duration<std::int32_t, std::chrono::days::period>;
using Days64 = std::chrono::duration<std::int64_t, std::chrono::days::period>;

inline namespace v1 {
struct Paid {
  std::int64_t cents = 0;
};
struct Extend {
  Paid fee;
  Nanos deadline;
  Days64 by;
  casty::reply_to<Nanos> reply_to;
};
}  // namespace v1

struct OtherPaid {
  std::int64_t cents = 0;
};
struct OtherExtend {
  OtherPaid fee;
  Micros deadline;
  Days32 by;
  casty::reply_to<Micros> reply_to;
};

inline constexpr bool is_clang = casty::wire::name_of<Paid> == "spelled::Paid";

}  // namespace spelled

template <>
struct casty::schema<spelled::OtherPaid> {
  static constexpr std::string_view name =
      spelled::is_clang ? "spelled::v1::Paid" : "spelled::Paid";
};
template <>
struct casty::schema<spelled::OtherExtend> {
  static constexpr std::string_view name =
      spelled::is_clang ? "spelled::v1::Extend" : "spelled::Extend";
};
