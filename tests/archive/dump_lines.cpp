#include "archive/dump_lines.hpp"

#include <array>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace dump_lines_test {

struct PaidInEuros {
  int euros;
};
struct PaidWithFee {
  int euros;
  int fee = 1;
};
struct Paid {
  std::string note;
  int cents;
};
struct Sealed {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(byte);
  }

  std::uint8_t byte = 0;
};

}  // namespace dump_lines_test

template <>
struct casty::schema<dump_lines_test::PaidInEuros> {
  static constexpr std::string_view name = "Paid";
};
template <>
struct casty::schema<dump_lines_test::PaidWithFee> {
  static constexpr std::string_view name = "Paid";
};
template <>
struct casty::schema<dump_lines_test::Paid> {
  static constexpr std::string_view name = "Paid";
  static constexpr std::uint32_t version = 2;
  static dump_lines_test::Paid upcast(const dump_lines_test::PaidInEuros& older) {
    if (older.euros < 0) {
      throw std::runtime_error("a negative amount");
    }
    return {"old", older.euros * 100};
  }
};

namespace dump_lines_test {

using casty::stored_value;

template <class Known = Paid>
casty::cluster::dump_page page_with(const stored_value& event, std::string_view id = "a") {
  casty::cluster::dump_page page;
  const std::array names{casty::wire::detail::as_named<Known>};
  casty::archive::dump_lines(page, names).add_event(id, 3, event);
  return page;
}

TEST_CASE("archive/dump_lines: an earlier version is upcast, and a later one has no names") {
  const auto earlier = page_with(stored_value::of(PaidInEuros{2}));
  const auto later = page_with<PaidInEuros>(stored_value::of(Paid{"new", 1}));

  CHECK(earlier.lines == R"({"id":"a","sequence":3,"time":null,"type":"Paid",)"
                         R"("value":{"note":"old","cents":200}})"
                         "\n");
  CHECK(earlier.notes.empty());
  CHECK(later.lines.ends_with("[\"new\",1]}\n"));
  CHECK(later.notes.size() == 1);
}

TEST_CASE("archive/dump_lines: an event that lacks an added field gives a note") {
  const auto earlier = page_with<PaidWithFee>(stored_value::of(PaidInEuros{2}));

  CHECK(earlier.lines.ends_with("{\"euros\":2}}\n"));
  CHECK(earlier.notes.at(0).starts_with("Older values lack field 2 of Paid."));
  CHECK(page_with<PaidWithFee>(stored_value::of(PaidWithFee{2})).notes.empty());
}

TEST_CASE("archive/dump_lines: any bytes give one line of JSON, with the exact id") {
  const auto page = page_with(stored_value::of(Paid{"\x1b\n\xff", 1}), "\"\n\xfe");

  CHECK(page.lines.starts_with("{\"id\":\"\\\"\\n\xEF\xBF\xBD\",\"key\":\"\\\"%0A%FE\","));
  CHECK(page.lines.c_str() ==
        doctest::Contains("\"\\u001b\\n\xEF\xBF\xBD\",\"cents\":1},\"encoded_value\":\""));
  CHECK(page.lines.c_str() == doctest::Contains("1b0aff"));
  CHECK(page.notes.at(0).c_str() == doctest::Contains("not UTF-8"));
}

TEST_CASE("archive/dump_lines: a value without a JSON form has its bytes") {
  const auto page = page_with<Sealed>(stored_value::of(Sealed{0xAB}));

  CHECK(page.lines.ends_with("\"value\":null,\"bytes\":\"ab\"}\n"));
  CHECK(page.notes.size() == 1);
}

TEST_CASE("archive/dump_lines: damaged bytes and a failing upcaster are problems, without a line") {
  stored_value damaged = stored_value::of(Paid{});
  damaged.bytes.pop_back();

  for (const stored_value& each : {damaged, stored_value::of(PaidInEuros{-1})}) {
    const auto page = page_with(each);

    CHECK(page.lines.empty());
    CHECK(page.problems.at(0).starts_with("'a': Paid at sequence 3: "));
  }
}

}  // namespace dump_lines_test
