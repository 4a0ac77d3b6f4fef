#include "ledger/csv/text_decoder.hpp"

#include <array>
#include <cstddef>
#include <string>

#include <doctest/doctest.h>

#include "../text_source.hpp"

namespace {

using namespace std::string_literals;

// The text must not depend on how the source splits its bytes.
void check_decoded(const std::string& encoded, const std::string& expected) {
  for (const std::size_t piece_bytes : {1U, 2U, 3U, 5U, 4096U}) {
    CAPTURE(piece_bytes);
    ledger_tests::text_source source(encoded, piece_bytes);
    ledger::text_decoder decoder(source, "in.csv");
    std::string text;
    std::array<char, 3> buffer = {};
    while (const std::size_t bytes = decoder.read(buffer)) {
      text.append(buffer.data(), bytes);
    }
    CHECK(text == expected);
    CHECK(decoder.source_bytes(text.size()) == encoded.size());
  }
}

TEST_CASE("ledger/csv/text_decoder: other input than UTF-16 and UTF-32 is unchanged") {
  for (const std::string& text : {""s, "i"s, "\xEF\xBB\xBFid,\xFF\0 x"s, "\0\0\0\0\0"s}) {
    check_decoded(text, text);
  }
}

TEST_CASE("ledger/csv/text_decoder: UTF-16 and UTF-32 become UTF-8") {
  check_decoded("\xFF\xFEi\0\x3D\xD8\x00\xDE"s, "\uFEFFi\U0001F600");
  check_decoded("\xFE\xFF\0i\x20\xAC"s, "\uFEFFi\u20AC");
  check_decoded("i\0d\0"s, "id");
  check_decoded("\0i\0d"s, "id");
  check_decoded("\xFF\xFE\0\0i\0\0\0"s, "\uFEFFi");
  check_decoded("\0\0\0i\0\x01\xF6\0"s, "i\U0001F600");
}

TEST_CASE("ledger/csv/text_decoder: an invalid or incomplete code unit becomes invalid UTF-8") {
  check_decoded("i\0\x3D\xD8x\0"s, "i\xFFx");
  check_decoded("i\0d\0x"s, "id\xFF");
  check_decoded("i\0\x3D\xD8"s, "i\xFF");
}

}  // namespace
