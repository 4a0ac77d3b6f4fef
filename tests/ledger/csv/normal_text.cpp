#include "ledger/csv/normal_text.hpp"

#include <array>
#include <cstddef>
#include <string>

#include <doctest/doctest.h>
#include <utf8proc.h>

namespace {

using ledger::normal_text;

TEST_CASE("ledger/csv/normal_text: equivalent sequences give the composed form") {
  CHECK(normal_text("Zoe\u0308") == "Zo\u00EB");
  CHECK(normal_text("Zo\u00EB") == "Zo\u00EB");
  CHECK(normal_text("\u212B") == "\u00C5");
  CHECK(normal_text("\u1112\u1161\u11AB") == "\uD55C");
  CHECK(normal_text("q\u0307\u0323") == "q\u0323\u0307");
}

TEST_CASE("ledger/csv/normal_text: spaces become plain, and invisible characters are removed") {
  CHECK(normal_text("\u00A0 a\u00A0b\u3000") == "a b");
  CHECK(normal_text("\uFEFFa\u200Bb \u200E") == "ab");
  CHECK(normal_text("\u00A0") == "");
}

TEST_CASE("ledger/csv/normal_text: texts that look different stay different") {
  for (const std::string text : {"Anna", "a  b", "m\u00B2", "\uFF21", "\u0645\u200C\u06CC"}) {
    CHECK(normal_text(text) == text);
  }
}

TEST_CASE("ledger/csv/normal_text: invalid UTF-8 and too many marks have no normal form") {
  std::string marked = "x";
  for (std::size_t count = 0; count < ledger::combining_marks_max; ++count) {
    marked += "\u0301";
  }

  CHECK(normal_text(marked + marked) == marked + marked);
  CHECK_FALSE(normal_text(marked + "\u0301"));
  CHECK_FALSE(normal_text(marked + "\u200B\u0301"));
  CHECK_FALSE(normal_text("a\xFF"));
}

TEST_CASE("ledger/csv/normal_text: a text that is surely normal does not change") {
  std::string accepted = "a";
  for (utf8proc_int32_t code = 0x80; code < 0x20000; ++code) {
    std::array<utf8proc_uint8_t, 4> bytes = {};
    const utf8proc_ssize_t size = utf8proc_encode_char(code, bytes.data());
    const std::string character(bytes.data(), bytes.data() + size);
    if (ledger::is_surely_normal(character)) {
      accepted += character + "a";
    }
  }

  CHECK((normal_text(accepted) == accepted));
  CHECK(ledger::is_surely_normal("Zo\u00EB \u0416\u4E2D"));
  CHECK_FALSE(ledger::is_surely_normal("a "));
}

}  // namespace
