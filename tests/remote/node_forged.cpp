// Messages of a peer that guesses the numbers of asks and actors.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "remote/opcodes.hpp"
#include "support/two_nodes.hpp"

namespace {

using casty::remote::opcode;
using casty::wire::detail::reply_kind;
using namespace support;

// If a node counted its asks and actors, it would have used some of these numbers.
constexpr std::uint64_t numbers_tried = 50;

TEST_CASE("remote/node: an actor without a name receives nothing from nodes without a ref to it") {
  two_nodes nodes;
  hostile_node third(nodes);
  std::uint64_t sum = 0;
  const auto receiver = nodes.first.spawn(behaviors::receive<std::uint64_t>([&](std::uint64_t m) {
    sum += m;
    return behaviors::same;
  }));
  nodes.found->tell(Measure{"text", receiver});
  nodes.pass(duration::milliseconds(100));
  REQUIRE(sum == 4);

  for (std::uint64_t number = 1; number < numbers_tried; ++number) {
    wire::byte_buffer forged;
    write_opcode(forged, opcode::tell);
    forged.append_number(std::uint64_t{1});
    forged.append_varint(number);
    forged.append_number(wire::fingerprint_of<std::uint64_t>);
    wire::encode(forged, std::uint64_t{100});
    third.write(forged);
  }
  nodes.pass(duration::milliseconds(100));
  CHECK(sum == 4);
}

TEST_CASE("remote/node: a request cannot name the ask of another node as its own") {
  two_nodes nodes;
  hostile_node third(nodes);
  nodes.first.spawn(scale(), "scale");
  const std::uint64_t scale_of_first = third.find("/user/scale");

  SUBCASE("of the receiver") {
    auto reply = nodes.first.ask<Keep>(*nodes.found).within(duration::seconds(99));
    nodes.pass(duration::milliseconds(100));
    for (std::uint64_t ask = 1; ask < numbers_tried; ++ask) {
      third.measure(scale_of_first, reply_kind::ask, {"a:1", 1}, ask);
    }
    nodes.pass(duration::milliseconds(100));
    CHECK(nodes.first_node.owed() == 1);
    nodes.found->tell(ReplyToKept{});
    CHECK(nodes.outcome_of(std::move(reply)) == errc{});
  }
  SUBCASE("of a third node") {
    const std::size_t connections = nodes.fabric.connections();
    third.measure(scale_of_first, reply_kind::ask, {"d:1", 1}, 1);
    nodes.pass(duration::milliseconds(100));
    CHECK(nodes.fabric.connections() == connections);
    CHECK(nodes.first_log.find("a reply_to of another node than the sender") != std::string::npos);
  }
}

}  // namespace
