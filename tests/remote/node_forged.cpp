// Messages of a peer that guesses the numbers of asks and actors.
#include <cstdint>
#include <memory>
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

TEST_CASE("remote/node: a reply with the right number counts only from the node that was asked") {
  two_nodes nodes;
  hostile_node asked(nodes, 1, "c:1");
  hostile_node forger(nodes, 1, "d:1");
  asked.peer.at.listen("c:1");
  std::optional<actor_ref<Scale>> found;
  nodes.first_node.lookup("/user/scale", "c:1", wire::detail::descriptor_of<Scale>(),
                          std::make_unique<found_scale>(found));
  nodes.pass(duration::milliseconds(100));
  wire::byte_reader request(bytes_of(asked.peer.got["a:1"].at(0)).subspan(1));
  wire::byte_buffer reply;
  write_opcode(reply, opcode::resolved);
  reply.append_number(std::uint64_t{1});
  reply.append_varint(request.read_varint());
  reply.append_varint(1);

  forger.write(reply);
  nodes.pass(duration::milliseconds(100));
  CHECK(!found.has_value());

  asked.write(reply);
  nodes.pass(duration::milliseconds(100));
  CHECK(found.has_value());
}

}  // namespace
