#include "ledger/transaction_reader.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "ledger/signals.hpp"
#include "support/folder.hpp"

namespace {

const std::string head = std::string(ledger::header_text) + "\n";

// Returns the marks after all lines of a file.
std::vector<ledger::input_mark> marks_of(const std::string& text) {
  const support::folder folder;
  folder.put(folder.file("in.csv"), text);
  ledger::signals stopped;
  ledger::transaction_reader reader(folder.file("in.csv"), stopped);
  reader.read_header();
  std::vector<ledger::input_mark> marks;
  while (reader.next(nullptr)) {
    marks.push_back(reader.mark(marks.size() + 1));
  }
  return marks;
}

// Returns whether a file with this text matches the mark.
bool reaches(const std::string& text, const ledger::input_mark& mark) {
  const support::folder folder;
  folder.put(folder.file("in.csv"), text);
  ledger::signals stopped;
  ledger::transaction_reader reader(folder.file("in.csv"), stopped);
  reader.read_header();
  reader.watch(mark);
  while (reader.line_number() < mark.line && reader.next(nullptr)) {
  }
  return reader.is_at(mark);
}

TEST_CASE("ledger/transaction_reader: a mark has the position after a line") {
  const auto marks = marks_of(head + "1,deposit,a,5,\r\n\nwrong");
  REQUIRE(marks.size() == 3);
  CHECK(marks[0].line == 2);
  CHECK(marks[0].bytes == head.size() + 16);
  CHECK(marks[0].ends_line);
  CHECK(marks[1].bytes == head.size() + 17);
  CHECK(marks[2].bytes == head.size() + 22);
  CHECK(!marks[2].ends_line);
}

TEST_CASE("ledger/transaction_reader: a mark matches the same bytes, whatever follows") {
  const std::string text = head + "1,deposit,a,5,\nwrong\n2,deposit,a,5,\n";
  for (const ledger::input_mark& mark : marks_of(text)) {
    CAPTURE(mark.line);
    CHECK(reaches(text, mark));
    CHECK(reaches(text + "3,deposit,a,5,\n", mark));
    CHECK(reaches(text.substr(0, mark.bytes), mark));
  }
}

TEST_CASE("ledger/transaction_reader: a mark does not match changed or missing bytes") {
  const std::string text = head + "1,deposit,a,5,\n2,deposit,a,5,\n";
  const ledger::input_mark mark = marks_of(text).back();
  for (std::size_t at = head.size(); at < text.size(); ++at) {
    CAPTURE(at);
    std::string other = text;
    other[at] = other[at] == 'x' ? 'y' : 'x';
    CHECK(!reaches(other, mark));
    CHECK(!reaches(text.substr(0, at), mark));
  }
}

TEST_CASE(
    "ledger/transaction_reader: after a mark in an unfinished last line, only its line end may "
    "follow") {
  const std::string text = head + "1,deposit,a,5,";
  const ledger::input_mark mark = marks_of(text).back();
  CHECK(reaches(text, mark));
  CHECK(reaches(text + "\n", mark));
  CHECK(reaches(text + "\r\n2,deposit,a,5,\n", mark));
  CHECK(!reaches(text + " ", mark));
  CHECK(!reaches(text + "\r\r\n", mark));

  // Without an LF, the CR belonged to the text.
  const ledger::input_mark with_carriage = marks_of(text + "\r").back();
  CHECK(reaches(text + "\r", with_carriage));
  CHECK(!reaches(text + "\r\n", with_carriage));
}

TEST_CASE("ledger/transaction_reader: an LF may follow a mark after a CR that ends a line") {
  const std::string text = std::string(ledger::header_text) + "\r1,deposit,a,5,\r";
  const ledger::input_mark mark = marks_of(text).back();
  CHECK(reaches(text + "\n2,deposit,a,5,\r", mark));
  CHECK(!reaches(text.substr(0, text.size() - 1), mark));
}

TEST_CASE("ledger/transaction_reader: a mark does not match a file whose header ends after it") {
  const std::string text = head + "1,deposit,a,5,\n";
  CHECK(!reaches(std::string(200, 't') + "\n" + text, marks_of(text + "\n").back()));
}

TEST_CASE("ledger/transaction_reader: a mark with unknown rules does not match") {
  const std::string text = head + "1,deposit,a,5,\n";
  ledger::input_mark mark = marks_of(text).back();
  REQUIRE(mark.sha256.ends_with(":csv2:0"));  // 49a5c924 accepts a mark that ends with the digest

  mark.sha256 += ":csv3:0";

  CHECK(!reaches(text, mark));
}

TEST_CASE("ledger/transaction_reader: a long line lies between its marks") {
  const std::string text = head + std::string(1'000'000, 'x') + "\n1,deposit,a,5,\n";
  const auto marks = marks_of(text);
  REQUIRE(marks.size() == 2);
  CHECK(marks[0].bytes == head.size() + 1'000'001);
  CHECK(reaches(text, marks[0]));
  CHECK(reaches(text, marks[1]));
}

}  // namespace
