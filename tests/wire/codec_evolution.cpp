#include "casty/wire/codec.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"

// One type of event in four releases of a program.
namespace one {
struct Deposited {
  std::int64_t cents = 0;
};
}  // namespace one
namespace two {
struct Note {
  std::string text;
};
struct Deposited {
  std::int64_t cents = 0;
  std::string teller = "unknown";  // added
  std::vector<Note> notes;
};
}  // namespace two
namespace three {
struct Note {
  std::string text;
  bool is_public = true;  // added
};
struct Deposited {
  std::int64_t cents = 0;
  std::string teller = "unknown";
  std::vector<Note> notes;
};
}  // namespace three
namespace four {
struct Deposited {
  double euros = 0;  // another layout: version 2
  std::string teller;
};
}  // namespace four

template <>
struct casty::schema<one::Deposited> {
  static constexpr std::string_view name = "Deposited";
};
template <>
struct casty::schema<two::Deposited> {
  static constexpr std::string_view name = "Deposited";
};
template <>
struct casty::schema<three::Deposited> {
  static constexpr std::string_view name = "Deposited";
};
template <>
struct casty::schema<four::Deposited> {
  static constexpr std::string_view name = "Paid in";
  static constexpr std::uint32_t version = 2;
  static constexpr std::string_view former_names[] = {"Deposited"};
  static four::Deposited upcast(const three::Deposited& older) {
    return {static_cast<double>(older.cents) / 100, older.teller};
  }
};

namespace {

namespace wire = casty::wire;

template <class Newer, class Older>
[[nodiscard]] Newer read_as(const Older& older) {
  wire::byte_buffer buffer;
  wire::encode(buffer, older);
  REQUIRE(wire::is_called<Newer>(wire::label_of<Older>.name));
  return wire::decode_stored<Newer>(wire::label_of<Older>, buffer.view());
}
template <class Newer, class Older>
[[nodiscard]] std::string refusal(const Older& older) {
  try {
    (void)read_as<Newer>(older);
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

TEST_CASE("wire/codec: fields that are missing in older bytes get their defaults") {
  const auto read = read_as<two::Deposited>(one::Deposited{500});
  CHECK(read.cents == 500);
  CHECK(read.teller == "unknown");

  const auto within = read_as<three::Deposited>(two::Deposited{500, "Ann", {{"a"}, {"b"}}});
  CHECK(within.teller == "Ann");
  REQUIRE(within.notes.size() == 2);
  CHECK(within.notes[1].text == "b");
  CHECK(within.notes[1].is_public);
}

TEST_CASE("wire/codec: an upcaster reads all layouts of the previous version") {
  CHECK(read_as<four::Deposited>(three::Deposited{250, "Bob", {}}).euros == 2.5);
  CHECK(read_as<four::Deposited>(one::Deposited{250}).teller == "unknown");
}

TEST_CASE("wire/codec: an unreadable value throws, with both layouts") {
  CHECK(refusal<one::Deposited>(two::Deposited{}) ==
        "casty: schema_mismatch: Deposited/1{i64,text,list<two::Note/1{text}>} cannot be read as "
        "Deposited/1{i64}; undo that change, or give the type a new version and an upcaster");
  wire::byte_buffer buffer;
  wire::encode(buffer, four::Deposited{});
  CHECK_THROWS_WITH_AS(
      (void)wire::decode_stored<one::Deposited>(wire::label_of<four::Deposited>, buffer.view()),
      "casty: schema_mismatch: Paid in has version 2, the newest known version is 1", casty::error);
}

TEST_CASE("wire/codec: bytes of the current layout must contain every field") {
  wire::byte_buffer buffer;
  wire::encode(buffer, one::Deposited{1});
  CHECK_THROWS_AS(
      (void)wire::decode_stored<two::Deposited>(wire::label_of<two::Deposited>, buffer.view()),
      casty::error);
}

TEST_CASE("wire/codec: bytes are complete if they contain every field, or an upcaster reads them") {
  const wire::type_label newer{"Deposited", 3, "Deposited/3{i64}"};

  CHECK(wire::is_complete<three::Deposited>(wire::label_of<three::Deposited>));
  CHECK_FALSE(wire::is_complete<three::Deposited>(wire::label_of<two::Deposited>));
  CHECK_FALSE(wire::is_complete<three::Deposited>(wire::label_of<four::Deposited>));
  CHECK(wire::is_complete<four::Deposited>(wire::label_of<three::Deposited>));
  CHECK_FALSE(wire::is_complete<four::Deposited>(wire::label_of<one::Deposited>));
  CHECK_FALSE(wire::is_complete<four::Deposited>(newer));
}

}  // namespace
