// Compares the node protocol with the bytes that the last release has written. No test writes its
// file, so a failure here means that the nodes of that release cannot join the current ones.
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "cluster/clients/client_messages.hpp"
#include "cluster/membership/membership_messages.hpp"
#include "cluster/services/store_record_text.hpp"
#include "cluster/state/cluster_state.hpp"
#include "consensus/raft_codec.hpp"
#include "frozen_samples.hpp"
#include "replication/notes.hpp"
#include "wire/field_plan.hpp"

namespace {

using releases::check_bytes;
using support::bytes_of;
namespace cluster = casty::cluster;
namespace net = casty::net;

// The oldest version that a node speaks is the newest one of the last release.
releases::samples frozen(std::string_view prefix) {
  const std::string name = "node_protocol_" + std::to_string(net::version_min) + ".txt";
  releases::samples found = releases::frozen_samples(releases::last_folder() / name, prefix);
  REQUIRE_FALSE(found.empty());
  return found;
}

void check_sample(const std::string& name, const std::string& actual, const std::string& expected) {
  if (name.starts_with("schema/") && actual != expected) {
    // A message between actors may gain last fields, which the other release skips.
    constexpr auto peer = casty::wire::detail::origin::peer;
    CHECK_MESSAGE(casty::wire::extends(actual, expected), name);
    CHECK_MESSAGE(casty::wire::field_plan(expected, actual, peer).fits(), name);
  } else if (name.starts_with("record/")) {
    // The readers of a gossip record ignore appended fields.
    check_bytes(name, bytes_of(actual.substr(0, expected.size())), expected);
  } else if (name.starts_with("snapshot/")) {
    releases::check_snapshot(name, bytes_of(actual), expected);
  } else if (!name.starts_with("handshake/")) {  // two current nodes choose a newer version
    check_bytes(name, bytes_of(actual), expected);
  }
}

// The frame without the bytes of its two proofs, which cover the versions that the dialer offers.
std::string without_proofs(std::string frame) {
  constexpr std::size_t size = sizeof(net::proof_bytes);
  for (const std::size_t first : {std::size_t{6}, 6 + size}) {
    const bool is_set = frame.substr(first, size) != std::string(size, '\0');
    frame.replace(first, size, size, is_set ? 'x' : '\0');
  }
  return frame;
}

// The frame without the oldest and the newest version of the dialer.
std::string without_versions(std::string hello) {
  return hello.erase(10, sizeof(net::version_min) + sizeof(net::version_max));
}

TEST_CASE("releases/node_protocol: each sample is encoded to its frozen bytes") {
  const releases::samples expected = frozen("");

  const releases::samples actual = releases::all_samples();

  CHECK(actual.size() == expected.size());
  for (const auto& sample : expected) {
    REQUIRE_MESSAGE(actual.contains(sample.first), sample.first);
    check_sample(sample.first, actual.at(sample.first), sample.second);
  }
}

TEST_CASE(
    "releases/node_protocol: each of the 16 messages of members is decoded and encoded again") {
  std::set<std::size_t> kinds;
  for (const auto& [name, bytes] : frozen("message/")) {
    const cluster::membership_message decoded = cluster::decode_message(bytes_of(bytes));
    kinds.insert(decoded.content.index());
    check_bytes(name, encode(decoded), bytes);
  }
  CHECK(kinds.size() == 16);
}

TEST_CASE("releases/node_protocol: each of the 9 Raft messages is decoded and encoded again") {
  std::set<std::size_t> kinds;
  for (const auto& [name, bytes] : frozen("raft/")) {
    const auto decoded = casty::consensus::read_message(bytes_of(bytes));
    kinds.insert(decoded.message.content.index());
    casty::wire::byte_buffer encoded;
    casty::consensus::write_message(encoded, decoded.cluster_id, decoded.message);
    check_bytes(name, encoded.view(), bytes);
  }
  CHECK(kinds.size() == 9);
}

TEST_CASE("releases/node_protocol: an acceptor replies to a frozen dialer with the frozen frames") {
  std::string prefix = "handshake/";
  net::node_identity dialing{"a:1", 0x0A0A};
  net::lane lane = net::lane::bulk;
  SUBCASE("a node") {}
  SUBCASE("a client") {
    prefix = "handshake/client_";
    dialing = {"c.client:0", 0x0C0C};
    lane = net::lane::control;
  }
  const releases::samples frames = frozen(prefix);
  net::frame_reader dialer;
  dialer.feed(bytes_of(frames.at(prefix + "hello") + frames.at(prefix + "proof")));
  net::acceptor acceptor(releases::credentials_with_clients(), releases::acceptor_nonce);

  casty::wire::byte_buffer replies;
  while (const std::optional<net::frame> frame = dialer.next()) {
    (void)acceptor.take(*frame, replies);
  }
  REQUIRE_FALSE(acceptor.refused().has_value());
  acceptor.welcome(releases::acceptor_received, replies);

  const net::authenticated_peer peer = acceptor.peer().value_or(net::authenticated_peer());
  CHECK(peer.peer == dialing);
  CHECK(peer.lane == lane);
  CHECK(peer.session == 3);
  check_bytes("the replies", replies.view(),
              frames.at(prefix + "challenge") + frames.at(prefix + "welcome"));
}

TEST_CASE(
    "releases/node_protocol: a dialer sends its hello, and a proof for the frozen challenge") {
  const net::node_credentials dialing{{"a:1", 0x0A0A}, "bank", "new secret", "old secret"};
  net::dialer dialer(dialing, net::lane::bulk, 3, net::nonce{1, 2, 3}, 0x0B0B);
  const releases::samples frames = frozen("handshake/");
  net::frame_reader acceptor;
  acceptor.feed(bytes_of(frames.at("handshake/challenge")));
  casty::wire::byte_buffer written;
  dialer.start(written);
  const std::string hello(support::text_of(written.view()));
  written.clear();

  while (const std::optional<net::frame> frame = acceptor.next()) {
    CHECK_FALSE(dialer.take(*frame, written));
  }

  CHECK_FALSE(dialer.refused().has_value());
  const std::string proof(support::text_of(written.view()));
  check_bytes("the hello", bytes_of(without_versions(hello)),
              without_versions(frames.at("handshake/hello")));
  check_bytes("the proof", bytes_of(without_proofs(proof)),
              without_proofs(frames.at("handshake/proof")));
}

TEST_CASE("releases/node_protocol: the 14 notes of replicators are decoded and encoded again") {
  std::set<std::size_t> kinds;
  for (const auto& [name, bytes] : frozen("note/")) {
    const casty::replication::note decoded = casty::replication::read_notes(bytes).at(0);
    kinds.insert(decoded.body.index());
    casty::replication::note_writer writer;
    writer.append(decoded);
    check_bytes(name, bytes_of(writer.take()), bytes);
  }
  CHECK(kinds.size() == 14);
}

TEST_CASE("releases/node_protocol: polls and their replies are decoded and encoded again") {
  for (const auto& [name, bytes] : frozen("client_poll/")) {
    check_bytes(name, encode(cluster::decode_poll(bytes_of(bytes))), bytes);
  }
  for (const auto& [name, bytes] : frozen("client_reply/")) {
    check_bytes(name, encode(cluster::decode_client_reply(bytes_of(bytes))), bytes);
  }
}

TEST_CASE("releases/node_protocol: damage only appends to the frozen record of a store") {
  const std::string intact = frozen("record/store").at("record/store");
  cluster::store_record record = cluster::store_record_value(&intact);
  REQUIRE(record.store == 301);
  CHECK_FALSE(record.is_damaged);

  record.is_damaged = true;
  const std::string damaged = cluster::store_record_text(record);

  CHECK(damaged.starts_with(intact));
  CHECK((cluster::store_record_value(&damaged) == record));
}

}  // namespace
