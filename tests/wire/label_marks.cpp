#include "wire/label_marks.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/changed_names.hpp"
#include "wire/field_plan.hpp"

namespace label_marks_test {

struct Tree {
  int value = 0;
  std::vector<Tree> children = {};
};
struct Nothing {};

namespace {

namespace wire = casty::wire;
using namespace support::names;
using wire::detail::labels_of;

// Journals contain these texts.
TEST_CASE("wire/label_marks: the mark has the same text in each release") {
  CHECK(labels_of<Paid>().titled.description == "#[qaUM]Paid/1{i64}");
  CHECK(labels_of<std::vector<Became<original_status>>>().titled.description ==
        "list<#[CVEF.ddeeK_Y4SOg1]Became/1{enum<u8>}>");
  CHECK(labels_of<Became<exchanged_status>>().titled.description ==
        "#[1;CVEF.K_Y4ddeeSOg1]Became/1{enum<u8>}");
  CHECK(labels_of<std::multimap<int, original_status>>().whole.name ==
        "#[@.ddeeK_Y4SOg1]map<i32,enum<u8>>");
}

TEST_CASE("wire/label_marks: a type without names has no mark") {
  CHECK(labels_of<Nothing>().whole.description == wire::description_of<Nothing>);
  CHECK(labels_of<std::map<std::string, int>>().whole.name == "map<text,i32>");
}

// Release 0.7 has the same `extends` and the same comparison of fields, but compares no names.
TEST_CASE_TEMPLATE("wire/label_marks: a marked schema is one with a renamed struct", Type, Paid,
                   Tree, std::vector<Tree>, std::map<std::string, Became<original_status>>) {
  const wire::detail::stored_labels& labels = labels_of<Type>();
  const std::string_view plain = wire::description_of<Type>;

  CHECK(labels.titled.name == wire::label_of<Type>.name);
  CHECK(wire::signature_in(labels.titled) != "");
  CHECK(wire::schema_without_mark(labels.titled.description) == plain);
  CHECK(wire::extends(plain, labels.titled.description));
  CHECK(wire::extends(labels.titled.description, plain));
  CHECK(wire::field_plan(plain, labels.titled.description, wire::detail::origin::storage).fits());
}

TEST_CASE("wire/label_marks: a type without a struct has its mark only in the whole label") {
  const wire::detail::stored_labels& labels = labels_of<original_status>();

  CHECK(wire::signature_in(labels.titled) == "");
  CHECK(wire::signature_in(labels.whole) != "");
  CHECK(labels.whole.description == "enum<u8>");
  CHECK(wire::is_titled<original_status>(labels.whole.name));
}

TEST_CASE("wire/names_signature: a cut signature leaves the later names unchecked") {
  const wire::detail::stored_labels& labels = labels_of<Became<original_status>>();
  const std::string signature(wire::signature_in(labels.titled));
  wire::byte_buffer bytes;
  wire::encode_stored(bytes, Became{original_status::paid});

  for (std::size_t size = 0; size <= signature.size(); ++size) {
    const std::string cut =
        "#[" + signature.substr(0, size) + ']' + std::string(labels.plain.description);
    CHECK(wire::decode_stored<Became<appended_status>>({"Became", 1, cut}, bytes.view()).status ==
          appended_status::paid);
  }
}

}  // namespace

}  // namespace label_marks_test
