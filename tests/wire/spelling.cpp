#include "wire/spelling.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/wire/schema_lock.hpp"
#include "support/spelled_types.hpp"

namespace {

namespace wire = casty::wire;
using wire::detail::spelled_by;

bool gcc_reads(std::string_view own, std::string_view other) {
  return wire::respell({own, {spelled_by::gcc}}, other).text == own;
}

TEST_CASE("wire/spelling: g++ reads a name without the namespaces that look like versions") {
  CHECK(gcc_reads("bank::v1::Paid", "bank::Paid"));
  CHECK(gcc_reads("shard:v1::Paid", "shard:Paid"));
  CHECK(gcc_reads("list<a::abi_v2::b::_V3::C/1{ref<v1::D>}>", "list<a::b::C/1{ref<D>}>"));
  CHECK(wire::respell({"v1::Paid", {spelled_by::gcc}}, "Paid").is_assumed);
}

TEST_CASE("wire/spelling: g++ keeps other types apart") {
  CHECK_FALSE(gcc_reads("bank::Paid", "Paid"));
  CHECK_FALSE(gcc_reads("ipv6::Address", "Address"));
  CHECK_FALSE(gcc_reads("bank::Paid", "bank::v2::Paid"));
  CHECK_FALSE(gcc_reads("bank::v2::Paid", "bank::v1::Paid"));
  CHECK_FALSE(gcc_reads("tuple<A/1{},v2::A/1{}>", "tuple<A/1{},A/1{}>"));
  CHECK_FALSE(gcc_reads("tuple<v1::A/1{},v2::A/1{}>", "tuple<A/1{},A/1{}>"));
}

TEST_CASE("wire/spelling: clang reads only the name that g++ gives the same type") {
  const wire::detail::spelled_text own{"spelled::Paid",
                                       {spelled_by::clang, &typeid(spelled::Paid)}};

  CHECK(wire::respell(own, "spelled::v1::Paid").text == own.text);
  CHECK_FALSE(wire::respell(own, "spelled::v1::Paid").is_assumed);
  CHECK(wire::respell(own, "spelled::v2::Paid").text != own.text);
}

TEST_CASE("wire/spelling: a name from casty::schema has no other spelling") {
  CHECK_FALSE(wire::detail::accept_title<spelled::OtherPaid>(wire::name_of<spelled::Paid>));
}

TEST_CASE("wire/spelling: the title of a container may have other names and times") {
  using Other = std::pair<spelled::OtherPaid, spelled::Micros>;

  CHECK(wire::detail::accept_title<std::pair<spelled::Paid, spelled::Nanos>>(
      wire::label_of<Other>.name));
}

TEST_CASE("wire/spelling: the lock of another compiler shows renamed types, not removed ones") {
  const std::string lock = wire::schema_lock<spelled::OtherExtend, spelled::OtherPaid>();

  const auto findings =
      wire::check_lock<wire::sent<spelled::Extend>, wire::stored<spelled::Paid>>(lock);

  REQUIRE(findings.size() == 2);
  CHECK(findings[0].verdict == wire::compatibility::no_rollback);
  CHECK(findings[1].verdict == wire::compatibility::no_rollback);
}

}  // namespace
