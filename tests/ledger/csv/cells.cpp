#include "ledger/csv/cells.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace {

using ledger::csv_cell;
using ledger::quote_state;
using ledger::quote_state_after;
using texts = std::vector<std::string>;

texts cells_of(std::string_view row, char separator = ',') {
  ledger::cell_splitter splitter;
  REQUIRE(splitter.split(row, separator));
  return {splitter.cells().begin(), splitter.cells().end()};
}

TEST_CASE("ledger/csv/cells: quotes protect separators, quotes and line breaks") {
  CHECK(cells_of("\"a,b\",\"c\"\"d\",\"e\nf\",\"\",") == texts{"a,b", "c\"d", "e\nf", "", ""});
  CHECK(cells_of("a,b;\"c;d\"", ';') == texts{"a,b", "c;d"});
  CHECK(cells_of("5\" disk,O\"\"B") == texts{"5\" disk", "O\"\"B"});
}

TEST_CASE("ledger/csv/cells: white space around a cell is dropped, unless it separates") {
  CHECK(cells_of(" a b\t, \" c \"\xC2\xA0,d\r") == texts{"a b", "c", "d"});
  CHECK(cells_of("\t\t\"a\"\t\t", '\t') == texts{"", "", "a", "", ""});
}

TEST_CASE("ledger/csv/cells: a row with open or malformed quotes is not split") {
  ledger::cell_splitter splitter;
  for (const std::string_view row : {"\"", "a,\"b", "\"a\"\"", "\"a\"b,c", "\"a\" \"b\""}) {
    CAPTURE(row);
    CHECK_FALSE(splitter.split(row, ','));
  }
}

TEST_CASE("ledger/csv/cells: the state of quotes continues from line to line") {
  CHECK(quote_state_after("a,b\"c", ",", false) == quote_state::closed);
  CHECK(quote_state_after("a,\"b\"\"", ",", false) == quote_state::open);
  CHECK(quote_state_after("", ",", true) == quote_state::open);
  CHECK(quote_state_after("b\",c", ",", true) == quote_state::closed);
  CHECK(quote_state_after("2,\"b\",c", ",", true) == quote_state::malformed);
}

TEST_CASE("ledger/csv/cells: a written cell is read as the same text") {
  CHECK(csv_cell("anna") == "anna");
  for (const std::string text : {"", "a,b", "a;b", "\"", "\"a\"", "a\nb", "'t Hooft", "a=1"}) {
    CHECK(cells_of(csv_cell(text) + ",x") == texts{text, "x"});
    CHECK(cells_of(csv_cell(text) + ";x", ';') == texts{text, "x"});
  }
}

TEST_CASE("ledger/csv/cells: a formula is written as text") {
  for (const std::string text : {"=1+1", "+a", "-2", "@a", "'=1+1"}) {
    CHECK(csv_cell(text) == "'" + text);
  }
  CHECK(csv_cell("=A(1,\"b\")") == "\"'=A(1,\"\"b\"\")\"");
  CHECK(csv_cell(" =1") == "\"' =1\"");
}

}  // namespace
