#include "casty/wire/detail/cereal_functions.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include <doctest/doctest.h>

// A global name must not hide the function of cereal.
struct epilogue {};

#include "casty/wire/codec.hpp"

namespace own_functions {

struct Digit {
  std::uint8_t value = 0;
  friend bool operator==(const Digit&, const Digit&) = default;
};

// Competes with casty's `save` for vectors. The specialization below decides.
template <class Archive>
void serialize(Archive& archive, std::vector<Digit>& digits) {
  digits.resize(2);
  archive(digits[1].value, digits[0].value);
}

// More specialized than cereal's functions for `std::optional`.
template <class Archive>
void save(Archive& archive, const std::optional<Digit>& digit) {
  archive(digit.value_or(Digit{}).value);
}
template <class Archive>
void load(Archive& archive, std::optional<Digit>& digit) {
  archive(digit.emplace().value);
}

struct Framed {
  std::uint8_t value = 0;
  friend bool operator==(const Framed&, const Framed&) = default;
};
template <class Archive>
void prologue(Archive& archive, const Framed& /*value*/) {
  std::uint8_t mark = 100;
  archive(mark);
}
template <class Archive>
void epilogue(Archive& archive, const Framed& /*value*/) {
  std::uint8_t mark = 200;
  archive(mark);
}

// It inherits the free `save` and `load` of strings.
struct Initial : std::string {
  template <class Archive>
  [[nodiscard]] char save_minimal(const Archive& /*archive*/) const {
    return front();
  }
  template <class Archive>
  void load_minimal(const Archive& /*archive*/, const char& letter) {
    assign(1, letter);
  }
};

struct Versioned {
  std::uint8_t value = 0;
  friend bool operator==(const Versioned&, const Versioned&) = default;
};
template <class Archive>
void save(Archive& archive, const Versioned& versioned, std::uint32_t /*version*/) {
  archive(versioned.value);
}
template <class Archive>
void load(Archive& archive, Versioned& versioned, std::uint32_t /*version*/) {
  archive(versioned.value);
}

// Only its specialization shows that it has functions, because they are not templates.
struct ForCasty {
  std::uint8_t value = 0;
  void save(casty::wire::output_archive& archive) const { archive(value); }
  void load(casty::wire::input_archive& archive) { archive(value); }
  friend bool operator==(const ForCasty&, const ForCasty&) = default;
};

struct HalfMinimal {
  int value = 0;
  template <class Archive>
  void load_minimal(const Archive& archive, const int& stored);
};

}  // namespace own_functions

CEREAL_SPECIALIZE_FOR_ALL_ARCHIVES(own_functions::ForCasty,
                                   cereal::specialization::member_load_save)
CEREAL_SPECIALIZE_FOR_ALL_ARCHIVES(std::vector<own_functions::Digit>,
                                   cereal::specialization::non_member_serialize)
CEREAL_SPECIALIZE_FOR_ALL_ARCHIVES(own_functions::Initial,
                                   cereal::specialization::member_load_save_minimal)

namespace own_functions {
namespace {

namespace wire = casty::wire;

template <class Type>
constexpr bool skips_the_search = wire::detail::has_only_free_save<wire::output_archive, Type> &&
                                  wire::detail::has_only_free_load<wire::input_archive, Type>;
static_assert(skips_the_search<int> && skips_the_search<std::string> && skips_the_search<Framed>);
static_assert(skips_the_search<std::map<int, Digit>>);
// cereal must get the chance to refuse this type.
static_assert(!skips_the_search<HalfMinimal>);
// An accessor of Boost.Hana may return a copy, into which nothing must be read.
static_assert(!std::is_invocable_v<wire::detail::field_reader, int>);

template <class Type>
void check_bytes(const Type& value, const std::vector<int>& expected) {
  wire::byte_buffer bytes;
  wire::encode(bytes, value);

  std::vector<int> written;
  for (const std::byte each : bytes.view()) {
    written.push_back(std::to_integer<int>(each));
  }
  CHECK(written == expected);
  CHECK((wire::decode<Type>(bytes.view()) == value));
}

TEST_CASE("wire/detail/cereal_functions: a specialization chooses the function of a container") {
  check_bytes(std::vector<Digit>{{7}, {8}}, {8, 7});
}

TEST_CASE("wire/detail/cereal_functions: a user's overload for a standard type is called") {
  check_bytes(std::optional(Digit{7}), {7});
}

TEST_CASE("wire/detail/cereal_functions: a user's prologue and epilogue surround an aggregate") {
  check_bytes(Framed{7}, {100, 1, 7, 200});
}

TEST_CASE("wire/detail/cereal_functions: a specialization overrides an inherited function") {
  check_bytes(Initial{"A"}, {'A'});
}

TEST_CASE("wire/detail/cereal_functions: a specialized aggregate does not get a derived schema") {
  CHECK(std::string(wire::description_of<ForCasty>) == "own_functions::ForCasty/1*");
  check_bytes(ForCasty{7}, {7});
}

TEST_CASE("wire/detail/cereal_functions: each encoded value has the version of a class once") {
  check_bytes(std::vector<Versioned>{{7}, {8}}, {2, 0, 0, 0, 0, 7, 8});
  check_bytes(std::vector<Versioned>{{9}}, {1, 0, 0, 0, 0, 9});
}

}  // namespace
}  // namespace own_functions
