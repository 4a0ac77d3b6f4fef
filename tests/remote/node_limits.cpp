// Peers that make a node store more and more.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "remote/opcodes.hpp"
#include "support/odd_peer.hpp"
#include "support/resident_bytes.hpp"
#include "support/two_nodes.hpp"

namespace {

using casty::remote::opcode;
using casty::wire::detail::reply_kind;
using namespace support;

// Checks that the first node has closed the connection of the peer, and still serves others.
void check_ended(two_nodes& nodes, const hostile_node& third, std::string_view reason) {
  nodes.pass(duration::milliseconds(100));
  CHECK(third.peer.events.size() > 1);  // connected, and disconnected
  CHECK(nodes.first_log.find(reason) != std::string::npos);
  CHECK(nodes.outcome_of(nodes.first.ask<Measure>(*nodes.found, std::string("text"))) == errc{});
}

// Sends a ref between nodes. A hostile peer on the way can change its protocol to any `Claimed`.
template <class Claimed, class Actual>
actor_ref<Claimed> pass_ref(casty::remote::node& from, const actor_ref<Actual>& ref,
                            casty::remote::node& to) {
  wire::byte_buffer bytes;
  from.write_ref(bytes, casty::detail::ref_access::get(ref), wire::detail::descriptor_of<Actual>());
  wire::byte_reader reader(bytes.view());
  return casty::detail::ref_access::make<Claimed>(
      to.read_ref(reader, wire::detail::descriptor_of<Claimed>()));
}

void send_schema(hostile_node& from, std::string_view name, std::string_view description) {
  wire::byte_buffer schema;
  write_opcode(schema, opcode::schema);
  schema.append_number(wire::fingerprint_of_text(description));
  casty::remote::write_text(schema, name);
  casty::remote::write_text(schema, description);
  from.write(schema);
}

void send_schemas(hostile_node& from, int count, int first = 0) {
  for (int number = first; number < first + count; ++number) {
    send_schema(from, "Flood", "Flood{i64," + std::to_string(number) + "}");
  }
}

TEST_CASE("remote/node: a peer is disconnected if its schemas exceed the limit") {
  two_nodes nodes({.schema_bytes = 100'000});
  hostile_node third(nodes);
  send_schemas(third, 1000);
  check_ended(nodes, third, "its host has sent schemas of more than 100000 bytes");
}

TEST_CASE("remote/node: all ports of a host share the limit of schemas") {
  two_nodes nodes({.schema_bytes = 100'000});
  const std::string reason = "its host has sent schemas of more than 100000 bytes";
  hostile_node third(nodes, 1, "c:1");
  send_schemas(third, 500);
  send_schemas(third, 500);  // known ones take no memory
  nodes.pass(duration::milliseconds(100));
  CHECK(nodes.first_log.find(reason) == std::string::npos);

  hostile_node fourth(nodes, 1, "c:2");
  send_schemas(fourth, 500, 500);
  check_ended(nodes, fourth, reason);

  send_schemas(third, 500);  // the schema above the limit was not stored
  nodes.pass(duration::milliseconds(100));
  CHECK(third.peer.events.size() == 1);
}

TEST_CASE("remote/node: the refusal of a schema with long texts is short") {
  two_nodes nodes;
  hostile_node third(nodes);
  nodes.first.spawn(scale(), "scale");
  const std::string text(1'000'000, 'x');
  wire::byte_buffer message;
  write_opcode(message, opcode::tell);
  message.append_number(std::uint64_t{1});
  message.append_varint(third.find("/user/scale"));
  message.append_number(wire::fingerprint_of_text(text));

  send_schema(third, text, text);
  third.write(message);
  nodes.pass(duration::seconds(1));

  const std::string& refusal = third.peer.got["a:1"].back();
  CHECK(refusal.front() == static_cast<char>(opcode::schema_refused));
  CHECK(refusal.size() < 20'000);
}

TEST_CASE("remote/node: a report of more dropped messages than a node would send is invalid") {
  two_nodes nodes;
  hostile_node third(nodes);
  wire::byte_buffer report;
  write_opcode(report, opcode::dropped);
  report.append_number(std::uint64_t{1});
  for (int count = 0; count < 5000; ++count) {
    report.append_varint(1);
    report.append_number(wire::fingerprint_of<Measure>);
  }

  third.write(report);
  nodes.pass(duration::milliseconds(100));

  CHECK(nodes.first_log.find("too many dropped messages") != std::string::npos);
}

TEST_CASE("remote/node: a message with more refs than the limit is refused") {
  using Scales = std::vector<actor_ref<Scale>>;
  two_nodes nodes({.refs_a_message = 10});
  std::vector<std::size_t> sizes;
  const auto receiver = nodes.first.spawn(behaviors::receive<Scales>([&](const Scales& scales) {
    sizes.push_back(scales.size());
    return behaviors::same;
  }));
  const auto remote = pass_ref<Scales>(nodes.first_node, receiver, nodes.second_node);

  for (const std::size_t count : {10U, 11U, 9U}) {
    remote.tell(Scales(count, nodes.scale_there));
  }
  nodes.pass(duration::milliseconds(100));

  CHECK(sizes == std::vector<std::size_t>{10, 9});
  CHECK(nodes.first_log.find("more than 10 refs") != std::string::npos);
}

TEST_CASE("remote/node: lookups that a peer ignores leave the table after their timeout") {
  struct Find {
    casty::reply_to<actor_ref<Scale>> reply_to;
  };
  two_nodes nodes;
  hostile_node third(nodes);
  third.peer.at.listen("c:1");
  const auto finder = nodes.first.spawn(behaviors::receive<Find>([&](const Find& m) {
    nodes.first_node.lookup("/user/scale", "c:1", wire::detail::descriptor_of<Scale>(),
                            std::make_unique<casty::detail::lookup_request_of<Scale>>(m.reply_to));
    return behaviors::same;
  }));

  for (int count = 0; count < 1500; ++count) {
    const auto found = nodes.first.ask<Find>(finder).within(duration::milliseconds(10));
    nodes.pass(duration::milliseconds(2));
  }

  CHECK(nodes.first_node.owed() < 1000);
}

TEST_CASE("remote/node: a peer is disconnected if it sends refs to more actors than the limit") {
  two_nodes nodes({.refs = 100});
  hostile_node third(nodes);
  nodes.first.spawn(scale(), "scale");
  const std::uint64_t scale_of_first = third.find("/user/scale");

  for (std::uint64_t number = 1; number <= 100; ++number) {
    third.measure(scale_of_first, reply_kind::actor, {"c:1", hostile_node::incarnation}, number);
  }
  nodes.pass(duration::milliseconds(100));
  REQUIRE(third.peer.events.size() == 1);
  third.measure(scale_of_first, reply_kind::actor, {"c:1", hostile_node::incarnation}, 101);
  check_ended(nodes, third, "it has sent refs to more than 100 actors");
}

// Also those from other ports of the host.
TEST_CASE("remote/node: the limit of refs includes those from earlier connections") {
  two_nodes nodes({.refs = 1000});
  nodes.first.spawn(scale(), "scale");
  const std::string reason = "it has sent refs to more than 1000 actors";
  std::uint64_t number = 0;
  for (std::uint64_t run = 1; run <= 3; ++run) {
    hostile_node third(nodes, run, run == 1 ? "c:2" : "c:1");
    const std::uint64_t scale_of_first = third.find("/user/scale");
    for (int count = 0; count < 400; ++count) {
      third.keep(scale_of_first, {"d:1", 1}, ++number);  // nobody is there
    }
    nodes.pass(duration::milliseconds(100));
    CHECK((nodes.first_log.find(reason) != std::string::npos) == (number > 1000));
  }
}

TEST_CASE("remote/node: refs with long paths take little memory") {
  constexpr std::size_t megabyte = 1U << 20;
  two_nodes nodes;
  hostile_node third(nodes);
  nodes.first.spawn(scale(), "scale");
  const std::uint64_t scale_of_first = third.find("/user/scale");
  [[maybe_unused]] const std::size_t bytes_before = resident_bytes();
  for (std::uint64_t number = 1; number <= 300; ++number) {
    third.keep(scale_of_first, {"c:1", hostile_node::incarnation}, number,
               "/user/" + std::string(megabyte, 'p'));
    nodes.pass(duration::milliseconds(100));
  }
#ifndef CASTY_SANITIZED  // a sanitizer keeps memory that has been freed
  CHECK(resident_bytes() < bytes_before + 150 * megabyte);
#endif
}

TEST_CASE("remote/node: a peer is disconnected if it does not take its replies") {
  constexpr std::size_t megabyte = 1U << 20;
  two_nodes nodes({.waiting_bytes = 4 * megabyte}, {.resend = {.bytes = megabyte}});
  hostile_node third(nodes);
  nodes.first.spawn(scale(), "scale");
  const std::uint64_t scale_of_first = third.find("/user/scale");
  nodes.fabric.hold("a:1", "c:1");

  for (std::uint64_t ask = 0; ask < 20; ++ask) {
    third.fill(scale_of_first, megabyte, ask);
  }
  nodes.pass(duration::milliseconds(100));
  nodes.fabric.release("a:1", "c:1");
  nodes.pass(duration::seconds(5));
  check_ended(nodes, third, "too many bytes of replies and notifications wait for it");
}

TEST_CASE("remote/node: all peers share a limit of replies that they do not take") {
  constexpr std::size_t megabyte = 1U << 20;
  two_nodes nodes({.waiting_bytes_of_all = 6 * megabyte}, {.resend = {.bytes = megabyte}});
  hostile_node third(nodes, 1, "c:1");
  hostile_node fourth(nodes, 1, "d:1");
  nodes.first.spawn(scale(), "scale");
  const std::uint64_t scale_of_first = third.find("/user/scale");
  nodes.fabric.hold("a:1", "c:1");
  nodes.fabric.hold("a:1", "d:1");
  const std::string reason = "too many bytes of replies and notifications wait for it";

  for (std::uint64_t ask = 0; ask < 4; ++ask) {
    third.fill(scale_of_first, megabyte, ask);
  }
  nodes.pass(duration::milliseconds(100));
  CHECK(nodes.first_log.find(reason) == std::string::npos);
  for (std::uint64_t ask = 0; ask < 8; ++ask) {
    fourth.fill(scale_of_first, megabyte, ask);
  }
  nodes.pass(duration::milliseconds(100));
  nodes.fabric.release("a:1", "c:1");
  nodes.fabric.release("a:1", "d:1");
  nodes.pass(duration::seconds(5));
  check_ended(nodes, fourth, reason);
}

TEST_CASE("remote/node: peers that are gone leave the tables") {
  constexpr int peers = 2000;
  two_nodes nodes({}, {.known_peers_max = 10});
  for (int count = 0; count < peers; ++count) {
    const std::string address = "peer" + std::to_string(count) + ":1";
    casty::simulation::simulated_transport network(nodes.fabric, address);
    net_node peer(network, address);
    wire::byte_buffer request;
    write_opcode(request, opcode::monitor);
    request.append_number(std::uint64_t{1});
    request.append_varint(1);  // there is no such actor, so that the node replies
    REQUIRE(peer.send("a:1", text_of(request.view())));
    nodes.world.run_for(duration::milliseconds(100));
    REQUIRE(peer.got["a:1"].size() == 1);
  }
  nodes.pass(duration::seconds(12));
  CHECK(nodes.first_node.known_peers() < peers / 2);
}

TEST_CASE("remote/node: peers that are gone leave the tables, also if they have sent nothing") {
  constexpr int peers = 2000;
  two_nodes nodes({}, {.known_peers_max = 10});
  for (int count = 0; count < peers; ++count) {
    const std::string address = "peer" + std::to_string(count) + ":1";
    casty::simulation::simulated_transport network(nodes.fabric, address);
    odd_peer peer({{address, 1}, "bank", "sesame"}, true, "");
    const auto call = network.connect("a:1", [&](auto made, auto) { peer.take(std::move(made)); });
    nodes.world.run_for(duration::milliseconds(100));
    REQUIRE(peer.has_met());
  }
  CHECK(nodes.first_node.known_peers() < peers / 2);
}

TEST_CASE("remote/node: a node with many unused refs of another one connects to it") {
  two_nodes nodes;
  hostile_node third(nodes);
  nodes.first.spawn(scale(), "scale");
  const std::uint64_t scale_of_first = third.find("/user/scale");
  casty::simulation::simulated_transport network(nodes.fabric, "d:1");
  net_node home(network, "d:1");
  home.at.listen("d:1");
  std::uint64_t number = 0;
  const auto send_refs = [&](std::uint64_t count) {
    for (const std::uint64_t last = number + count; number < last;) {
      third.keep(scale_of_first, {"d:1", 1}, ++number);
    }
    nodes.pass(duration::milliseconds(100));
  };

  send_refs(100);
  CHECK(home.got["a:1"].empty());
  send_refs(2000);
  CHECK(home.got["a:1"].size() == 2100);  // so the home can report the actors that have stopped
}

TEST_CASE("remote/node: messages to actors are ignored on the lanes of the cluster") {
  two_nodes nodes;
  hostile_node third(nodes);
  nodes.first.spawn(scale(), "scale");
  wire::byte_buffer request;
  write_opcode(request, opcode::monitor);
  request.append_number(std::uint64_t{1});
  request.append_varint(1);  // there is no such actor, so that the node replies

  REQUIRE(third.peer.at.send("a:1", casty::net::lane::control, request.view()));
  nodes.pass(duration::milliseconds(100));
  CHECK(third.peer.got["a:1"].empty());
  third.write(request);
  nodes.pass(duration::milliseconds(100));
  CHECK(third.peer.got["a:1"].size() == 1);
}

TEST_CASE("remote/node: goodbyes of a peer leave the refs of other nodes valid") {
  constexpr std::size_t refs = 20'000;
  constexpr int goodbyes = 20'000;
  two_nodes nodes;
  hostile_node third(nodes);
  const auto& descriptor = wire::detail::descriptor_of<Scale>();
  wire::byte_buffer written;
  const auto kept =
      pass_ref<Scale>(nodes.first_node, nodes.first.spawn(scale()), nodes.second_node);
  for (std::size_t count = 0; count < refs; ++count) {
    nodes.first_node.write_ref(written, casty::detail::ref_access::get(nodes.first.spawn(scale())),
                               descriptor);
  }
  wire::byte_buffer goodbye;
  write_opcode(goodbye, opcode::goodbye);
  goodbye.append_number(std::uint64_t{1});
  for (int count = 0; count < goodbyes; ++count) {
    third.write(goodbye);
  }

  nodes.pass(duration::seconds(1));

  CHECK(nodes.outcome_of(nodes.second.ask<Measure>(kept, std::string("text"))) == errc{});
}

TEST_CASE("remote/node: goodbyes of a peer leave asks to other nodes open") {
  two_nodes nodes;
  hostile_node third(nodes);
  std::vector<casty::future<std::uint64_t>> open;
  for (int count = 0; count < 20'000; ++count) {
    open.push_back(nodes.first.ask<Keep>(*nodes.found).within(duration::seconds(60)));
  }
  nodes.pass(duration::milliseconds(100));
  wire::byte_buffer goodbye;
  write_opcode(goodbye, opcode::goodbye);
  goodbye.append_number(std::uint64_t{1});
  for (int count = 0; count < 20'000; ++count) {
    third.write(goodbye);
  }

  nodes.pass(duration::milliseconds(100));
  nodes.found->tell(ReplyToKept{});
  nodes.pass(duration::milliseconds(100));

  CHECK(std::ranges::all_of(open, [](auto& ask) { return ask.wait().value_or(0) == 7; }));
}

TEST_CASE("remote/node: invalid messages are logged once a second") {
  two_nodes nodes;
  hostile_node third(nodes);
  wire::byte_buffer invalid;
  write_opcode(invalid, opcode{99});
  for (int count = 0; count < 1000; ++count) {
    third.write(invalid);
  }
  nodes.pass(duration::milliseconds(900));
  const std::string line = "c:1\n";
  const std::size_t first = nodes.first_log.find(line);
  REQUIRE(first != std::string::npos);
  CHECK(nodes.first_log.find(line, first + 1) == std::string::npos);
}

TEST_CASE("remote/node: the end of 30,000 named actors leaves other names valid") {
  two_nodes nodes;
  hostile_node third(nodes);
  nodes.first.spawn(scale(), "kept");
  std::vector<actor_ref<Scale>> actors;
  for (int count = 0; count < 30'000; ++count) {
    actors.push_back(nodes.first.spawn(scale(), "scale" + std::to_string(count)));
  }
  nodes.pass(duration::milliseconds(100));
  for (const auto& each : actors) {
    each.tell(Quit{});
  }

  nodes.pass(duration::milliseconds(100));

  CHECK(third.find("/user/kept") != 0);
}

TEST_CASE("remote/node: a ref with a forged protocol does not block messages to other actors") {
  two_nodes nodes;
  const auto other = nodes.second.spawn(behaviors::receive<Quit>(behaviors::ignore<Quit>));
  const auto forged = pass_ref<Scale>(nodes.second_node, other, nodes.first_node);

  CHECK(nodes.outcome_of(nodes.first.ask<Measure>(forged, std::string("text"))) ==
        errc::schema_mismatch);

  CHECK(nodes.outcome_of(nodes.first.ask<Measure>(*nodes.found, std::string("text"))) == errc{});
}

TEST_CASE("remote/node: a ref cannot come back with another type of the same schema") {
  using List = std::list<std::string>;
  using Vector = std::vector<std::string>;
  static_assert(wire::fingerprint_of<List> == wire::fingerprint_of<Vector>);
  two_nodes nodes;
  const auto actor = nodes.first.spawn(behaviors::receive<List>(behaviors::ignore<List>));

  CHECK(pass_ref<List>(nodes.first_node, actor, nodes.first_node) == actor);
  CHECK_THROWS_AS((void)pass_ref<Vector>(nodes.first_node, actor, nodes.first_node), casty::error);
}

TEST_CASE("remote/node: a host with many stalled ports is given up before a healthy peer") {
  constexpr std::size_t megabyte = 1U << 20;
  two_nodes nodes({.waiting_bytes_of_all = 8 * megabyte}, {.resend = {.bytes = megabyte}});
  nodes.first.spawn(scale(), "scale");
  std::deque<hostile_node> ports;
  for (int port = 1; port <= 6; ++port) {
    hostile_node& stalled = ports.emplace_back(nodes, 1, "c:" + std::to_string(port));
    const std::uint64_t scale_of_first = stalled.find("/user/scale");
    nodes.fabric.hold("a:1", stalled.self.address);
    stalled.fill(scale_of_first, 100, 1);
    stalled.fill(scale_of_first, 2 * megabyte, 2);
    nodes.pass(duration::milliseconds(20));
  }
  REQUIRE(nodes.first_log.empty());

  auto asked = nodes.first.ask<Measure>(*nodes.found, std::string(4 * megabyte, 'x'));
  nodes.pass(duration::seconds(1));

  CHECK(nodes.outcome_of(std::move(asked)) == errc{});
  CHECK(nodes.first_log.find("too many bytes") != std::string::npos);
}

TEST_CASE("remote/node: beyond the limit of open asks, old ones without a timeout fail") {
  two_nodes nodes({.open_asks = 1000});
  std::vector<casty::future<std::uint64_t>> asks;
  for (int round = 0; round < 2; ++round) {
    nodes.first.advance(duration::seconds(61));
    for (int count = 0; count < 600; ++count) {
      asks.push_back(nodes.first.ask<Keep>(*nodes.found).within(duration::max()));
    }
    nodes.pass(duration::milliseconds(100));
  }

  CHECK(nodes.first_node.owed() == 600);
  CHECK(nodes.outcome_of(std::move(asks.front())) == errc::no_reply);
}

TEST_CASE("remote/node: one unacknowledged reply for each port counts towards the limit") {
  constexpr std::size_t megabyte = 1U << 20;
  two_nodes nodes({}, {.unacknowledged_bytes_max = 2 * megabyte});
  nodes.first.spawn(scale(), "scale");
  std::deque<hostile_node> ports;

  for (int port = 1; port <= 6; ++port) {
    hostile_node& stalled = ports.emplace_back(nodes, 1, "c:" + std::to_string(port));
    const std::uint64_t scale_of_first = stalled.find("/user/scale");
    nodes.fabric.hold("a:1", stalled.self.address);
    stalled.fill(scale_of_first, megabyte, 1);
  }

  CHECK(nodes.outcome_of(nodes.first.ask<Measure>(*nodes.found, std::string("text"))) == errc{});
  CHECK(nodes.first_log.find("too many bytes") != std::string::npos);
}

}  // namespace
