/// @file
/// Two schemas of one type, for values of distributed data.
#pragma once

#include <string>
#include <string_view>

#include "casty/wire/schema.hpp"

namespace support {

struct FirstProfile {
  std::string name;
};
struct Profile {
  std::string name;
  int level = 7;

  friend bool operator==(const Profile&, const Profile&) = default;
};

}  // namespace support

template <>
struct casty::schema<support::FirstProfile> {
  static constexpr std::string_view name = "Profile";
};
template <>
struct casty::schema<support::Profile> {
  static constexpr std::string_view name = "Profile";
};
