// Asks that have ended leave nothing in the tables of the nodes, and their reason in the log.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "net/peer/frame.hpp"
#include "remote/opcodes.hpp"
#include "support/two_nodes.hpp"

namespace {

using casty::remote::opcode;
using namespace support;

TEST_CASE("remote/node: a completed ask leaves nothing in the tables") {
  two_nodes nodes;
  const auto ask = [&nodes](std::string text) {
    return nodes.outcome_of(nodes.first.ask<Measure>(*nodes.found, std::move(text)));
  };
  CHECK(nodes.first_node.owed() == 0);

  CHECK(ask("text") == errc{});
  CHECK(ask(std::string(casty::net::frame_bytes_max, 'x')) == errc::too_large);
  nodes.found->tell(Measure{"text", casty::ignored});
  nodes.found->tell(Measure{"text", nodes.first.spawn(behaviors::receive<std::uint64_t>(
                                        [](std::uint64_t) { return behaviors::same; }))});
  CHECK(nodes.first_node.owed() == 0);

  nodes.scale_there.tell(Quit{});
  nodes.second.run();
  CHECK(ask("text") == errc::dead_target);
  CHECK(nodes.first_node.owed() == 0);
}

TEST_CASE("remote/node: asks that have timed out leave the tables, also if nobody ever replies") {
  two_nodes nodes;
  for (int round = 0; round < 20; ++round) {
    for (int count = 0; count < 500; ++count) {
      (void)nodes.first.ask<Keep>(*nodes.found).within(duration::seconds(1));
    }
    nodes.pass(duration::seconds(2));
  }
  CHECK(nodes.first_node.owed() <= 1'500);

  auto patient = nodes.first.ask<Keep>(*nodes.found).within(duration::max());
  nodes.pass(duration::seconds(100));
  for (int count = 0; count < 2'000; ++count) {
    (void)nodes.first.ask<Keep>(*nodes.found);
  }
  nodes.pass(duration::seconds(1));
  nodes.found->tell(ReplyToKept{});
  CHECK(nodes.outcome_of(std::move(patient)) == errc{});
}

TEST_CASE("remote/node: a message over the limit is logged with its size and the limit") {
  two_nodes nodes;
  const std::string limit =
      " bytes exceeds the limit of 16777152 bytes between nodes; send it in parts";

  SUBCASE("of a request") {
    nodes.found->tell(Measure{std::string(17'000'000, 'x'), casty::ignored});
    nodes.pass(duration::milliseconds(100));
    CHECK(nodes.first_log.find("a message of 170000") != std::string::npos);
    CHECK(nodes.first_log.find(limit) != std::string::npos);
  }
  SUBCASE("of a reply") {
    CHECK(nodes.outcome_of(nodes.first.ask<Fill>(*nodes.found, 17'000'000U)) == errc::too_large);
    CHECK(nodes.second_log.find("a message of 170000") != std::string::npos);
    CHECK(nodes.second_log.find(limit) != std::string::npos);
    CHECK(nodes.first_node.owed() == 0);
  }
}

TEST_CASE("remote/node: replies of a node that was not asked are ignored") {
  two_nodes nodes;
  hostile_node third(nodes);
  auto reply = nodes.first.ask<Keep>(*nodes.found).within(duration::seconds(99));
  std::optional<actor_ref<Scale>> sought;
  nodes.first_node.lookup("/user/scale", "d:1", wire::detail::descriptor_of<Scale>(),
                          std::make_unique<found_scale>(sought));
  nodes.pass(duration::milliseconds(100));
  REQUIRE(nodes.first_node.owed() == 2);

  for (const opcode kind :
       {opcode::reply, opcode::no_reply, opcode::resolved, opcode::unresolved}) {
    for (std::uint64_t number = 1; number < 20; ++number) {
      wire::byte_buffer forged;
      casty::remote::write_opcode(forged, kind);
      forged.append_number(std::uint64_t{1});
      if (kind == opcode::no_reply) {
        forged.append_number(static_cast<std::uint8_t>(errc::dead_target));
        forged.append_number(number);
      } else {
        forged.append_varint(number);
        forged.append_varint(1);
      }
      third.write(forged);
    }
  }
  nodes.pass(duration::milliseconds(100));
  CHECK(nodes.first_node.owed() == 2);
  CHECK(!sought.has_value());

  nodes.found->tell(ReplyToKept{});
  CHECK(nodes.outcome_of(std::move(reply)) == errc{});
}

TEST_CASE(
    "remote/node: all asks in a message that cannot be delivered fail with one notification") {
  constexpr std::uint32_t count = 1000;
  two_nodes nodes;
  hostile_node third(nodes);
  wire::byte_buffer message;
  message.append_number(
      static_cast<std::uint8_t>(static_cast<std::uint8_t>(opcode::tell) | casty::remote::has_asks));
  message.append_number(std::uint64_t{1});
  message.append_varint(999);  // no actor has this number
  message.append_number(std::uint64_t{0});
  for (std::uint64_t ask = 0; ask < count; ++ask) {
    message.append_number(ask);
  }
  message.append_number(count);

  third.write(message);
  nodes.pass(duration::milliseconds(200));

  const std::vector<std::string>& received = third.peer.got["a:1"];
  REQUIRE(received.size() == 1);
  CHECK(received[0].front() == static_cast<char>(opcode::no_reply));
  CHECK(received[0].size() < message.size());
}

}  // namespace
