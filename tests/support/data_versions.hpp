/// @file
/// Two schemas of one type, for values of distributed data.
#pragma once

#include <stdexcept>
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

/// A negative number cannot be decoded.
struct Checked {
  int number = 0;

  template <class Archive>
  void save(Archive& archive) const {
    archive(number);
  }
  template <class Archive>
  void load(Archive& archive) {
    archive(number);
    if (number < 0) {
      throw std::runtime_error("the number is negative");
    }
  }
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
