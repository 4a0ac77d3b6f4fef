// Bytes with `std::shared_ptr`: an object that is named twice is read once, and never as another
// type.
#include "casty/wire/codec.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace {

namespace wire = casty::wire;

struct Number {
  std::uint64_t value;
};
struct Text {
  std::string value;
};
struct Numbers {
  std::shared_ptr<Number> first;
  std::shared_ptr<Number> second;
};
struct NumberAndText {
  std::shared_ptr<Number> first;
  std::shared_ptr<Text> second;
};
struct Link {
  std::shared_ptr<Link> next;
};
struct Links {
  std::vector<std::shared_ptr<Link>> links;
};

template <class Read, class Written>
Read reread(const Written& value) {
  wire::byte_buffer buffer;
  wire::encode(buffer, value);
  return wire::decode<Read>(buffer.view());
}

template <class Read, class Written>
std::string refusal(const Written& value) {
  try {
    (void)reread<Read>(value);
  } catch (const casty::error& refused) {
    return refused.what();
  }
  return {};
}

TEST_CASE("wire/codec: two pointers to one object point to one object again") {
  const auto number = std::make_shared<Number>(Number{7});

  const auto read = reread<Numbers>(Numbers{number, number});
  CHECK(read.first->value == 7);
  CHECK(read.first == read.second);
  CHECK(reread<Numbers>(Numbers{number, nullptr}).second == nullptr);
}

TEST_CASE("wire/codec: bytes cannot turn a shared object into another type") {
  const auto number = std::make_shared<Number>(Number{0x4141414141414141});

  CHECK(
      refusal<NumberAndText>(Numbers{number, number}) ==
      "casty: corrupt: a shared_ptr refers to no object of its type that was read before, at byte "
      "18 of 18");
}

TEST_CASE("wire/codec: an object that contains itself is refused before it is written") {
  const auto link = std::make_shared<Link>();
  link->next = link;

  CHECK(
      refusal<Link>(Link{link}) ==
      "casty: bad_argument: an object behind a shared_ptr contains itself, or is pointed to as two "
      "types");
  link->next = nullptr;
}

TEST_CASE("wire/codec: bytes cannot make an object contain itself") {
  // A link, whose next one has the number 1; that contains a pointer to number 1.
  const unsigned char bytes[] = {1, 1, 0, 0, 0x80, 1, 1, 0, 0, 0};

  CHECK_THROWS_WITH_AS((void)wire::decode<Link>(std::as_bytes(std::span(bytes))),
                       "casty: corrupt: a shared_ptr refers to no object of its type that was read "
                       "before, at byte 10 of 10",
                       casty::error);
}

TEST_CASE("wire/codec: pointers to earlier objects count towards the limit of nesting") {
  constexpr std::uint32_t count = 1000;
  std::vector<std::shared_ptr<Link>> chain;
  wire::byte_buffer bytes;
  bytes.append_varint(1);
  bytes.append_varint(count);
  for (std::uint32_t number = 1; number <= count; ++number) {
    chain.push_back(std::make_shared<Link>(Link{chain.empty() ? nullptr : chain.back()}));
    bytes.append_number(number | 0x8000'0000U);  // a new object
    bytes.append_varint(1);                      // with one field,
    bytes.append_number(number - 1);             // which points to the previous object
  }

  CHECK_THROWS_WITH((void)wire::decode<Links>(bytes.view()), doctest::Contains("nested too deep"));
  CHECK(refusal<Links>(Links{chain}) ==
        "casty: bad_argument: a value nested deeper than 128 structs");
  chain.resize(wire::nesting_max - 1);
  CHECK(refusal<Links>(Links{chain}) == "");
}

}  // namespace
