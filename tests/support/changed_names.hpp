/// @file
/// The types of several releases of one program, whose names have moved, or have only been added.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/wire/schema.hpp"

namespace support::names {

enum class original_status : std::uint8_t { open, paid, refunded };
enum class appended_status : std::uint8_t { open, paid, refunded, cancelled };
enum class renamed_status : std::uint8_t { open, settled, refunded };
enum class inserted_status : std::uint8_t { open, cancelled, paid, refunded };
enum class exchanged_status : std::uint8_t { paid, open, refunded };

template <class Status>
struct Became {
  Status status = {};
};
template <class Status>
struct Became2 {
  Status status = {};
};
template <class Status>
Became(Status) -> Became<Status>;
struct Paid {
  std::int64_t cents = 0;
};
struct PaidWithFee {
  std::int64_t fee = 0;
  std::int64_t cents = 0;
};

}  // namespace support::names

template <class Status>
struct casty::schema<support::names::Became<Status>> {
  static constexpr std::string_view name = "Became";
};
template <>
struct casty::schema<support::names::Became<support::names::exchanged_status>> {
  static constexpr std::string_view name = "Became";
  static constexpr std::uint32_t names_revision = 1;
};
template <class Status>
struct casty::schema<support::names::Became2<Status>> {
  static constexpr std::string_view name = "Became";
  static constexpr std::uint32_t version = 2;
  static support::names::Became2<Status> upcast(
      support::names::Became<support::names::original_status> old) {
    const bool is_paid = old.status == support::names::original_status::paid;
    return {is_paid ? Status::paid : Status::open};
  }
};
template <>
struct casty::schema<support::names::Paid> {
  static constexpr std::string_view name = "Paid";
};
template <>
struct casty::schema<support::names::PaidWithFee> {
  static constexpr std::string_view name = "Paid";
};
