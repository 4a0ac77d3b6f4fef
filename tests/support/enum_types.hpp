/// @file
/// Enums with each form of serialization function for cereal.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>

#include <cereal/cereal.hpp>

namespace enum_types {

// NOLINTBEGIN(readability-identifier-naming, performance-enum-size): types of the user
enum class Plain { red, green };
enum class AsText { red, green };
enum class Reversed { red, green };
enum class Unchanged { red, green, infrared = 1000 };
enum class Split { red, green };
enum class Versioned { red, green };
enum class ForTextArchives { red, green };
enum class OnlySaved { red, green };
enum class Nameless : std::int16_t { below = -300, above = 300 };
// NOLINTEND(readability-identifier-naming, performance-enum-size)

template <class Archive>
std::string save_minimal(const Archive& /*archive*/, const AsText& color) {
  return std::array{"RED", "GREEN"}.at(static_cast<std::size_t>(color));
}
template <class Archive>
void load_minimal(const Archive& /*archive*/, AsText& color, const std::string& text) {
  if (text != "RED" && text != "GREEN") {
    throw std::invalid_argument("unknown color");
  }
  color = text == "RED" ? AsText::red : AsText::green;
}

template <class Archive>
int save_minimal(const Archive& /*archive*/, const Reversed& color) {
  return color == Reversed::red ? 1 : 0;
}
template <class Archive>
void load_minimal(const Archive& /*archive*/, Reversed& color, const int& number) {
  color = number == 1 ? Reversed::red : Reversed::green;
}

template <class Archive>
int save_minimal(const Archive& /*archive*/, const Unchanged& color) {
  return static_cast<int>(color);
}

template <class Archive>
void save(Archive& archive, const Split& color) {
  archive(color == Split::green);
}
template <class Archive>
void load(Archive& archive, Split& color) {
  bool is_green = false;
  archive(is_green);
  color = is_green ? Split::green : Split::red;
}

template <class Archive>
void serialize(Archive& archive, Versioned& color, std::uint32_t /*version*/) {
  auto number = static_cast<int>(color);
  archive(number);
  color = static_cast<Versioned>(number);
}

template <class Archive>
  requires cereal::traits::is_text_archive<Archive>::value
std::string save_minimal(const Archive& archive, const ForTextArchives& color);

template <class Archive>
std::string save_minimal(const Archive& archive, const OnlySaved& color);

template <class Archive>
bool save_minimal(const Archive& /*archive*/, const Nameless& level) {
  return level == Nameless::above;
}
template <class Archive>
void load_minimal(const Archive& /*archive*/, Nameless& level, const bool& is_above) {
  level = is_above ? Nameless::above : Nameless::below;
}

}  // namespace enum_types

CEREAL_SPECIALIZE_FOR_ALL_ARCHIVES(enum_types::Split, cereal::specialization::non_member_load_save)
CEREAL_SPECIALIZE_FOR_ALL_ARCHIVES(enum_types::Versioned,
                                   cereal::specialization::non_member_serialize)
