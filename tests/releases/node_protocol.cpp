// Compares the node protocol with the bytes that earlier releases have written. No test writes
// these files, so a failure here means that nodes of such a release cannot join the current ones.
#include <array>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/clients/client_messages.hpp"
#include "cluster/compat/client_update.hpp"
#include "cluster/membership/levels.hpp"
#include "cluster/membership/membership_messages.hpp"
#include "cluster/services/store_record_text.hpp"
#include "consensus/raft_codec.hpp"
#include "protocol_samples.hpp"
#include "replication/notes.hpp"
#include "support/bytes.hpp"
#include "support/folder.hpp"
#include "support/golden.hpp"
#include "support/source_path.hpp"
#include "wire/field_plan.hpp"

namespace {

using casty::byte_view;
using support::bytes_of;
using support::hex_dump;
namespace cluster = casty::cluster;
namespace net = casty::net;

static_assert(net::version_min == 4);

constexpr const char* version_4 = "tests/releases/94109b0/node_protocol_4.txt";
constexpr const char* version_5 = "tests/releases/49a5c924/node_protocol_5.txt";
constexpr const char* version_6 = "tests/releases/dbd01e44/node_protocol_6.txt";
constexpr const char* version_7 = "tests/releases/fe771399/node_protocol_7.txt";

// The frozen samples whose names begin with `prefix`.
releases::samples frozen(std::string_view prefix, const char* path = version_4) {
  std::ifstream file(support::source_path(path));
  releases::samples found;
  for (std::string name, digits; file >> name >> digits;) {
    for (std::size_t at = 0; name.starts_with(prefix) && at < digits.size(); at += 2) {
      found[name] += static_cast<char>(std::stoi(digits.substr(at, 2), nullptr, 16));
    }
  }
  REQUIRE_FALSE(found.empty());
  return found;
}

void check_bytes(const std::string& name, byte_view actual, const std::string& expected) {
  CHECK_MESSAGE((support::text_of(actual) == expected), name, " has changed from\n",
                hex_dump(bytes_of(expected)), "to\n", hex_dump(actual));
}

// Two current nodes offer and choose their newest version, and their proofs cover that. The test of
// the acceptor compares these bytes, too, because its dialer is frozen.
std::string without_newest_version(std::string frame) {
  const auto clear = [&](std::size_t first, std::size_t count) {
    const bool is_set = frame.substr(first, count) != std::string(count, '\0');
    frame.replace(first, count, count, is_set ? 'x' : '\0');
  };
  const auto kind = static_cast<net::frame_kind>(frame.at(4));
  if (kind == net::frame_kind::hello) {
    clear(12, sizeof(net::version_max));
  } else if (kind == net::frame_kind::challenge) {
    clear(6, sizeof(net::version_max));
  } else if (kind == net::frame_kind::proof) {
    clear(6, sizeof(net::proof_bytes));
    clear(6 + sizeof(net::proof_bytes), sizeof(net::proof_bytes));
  } else if (kind == net::frame_kind::welcome) {
    clear(6, sizeof(net::proof_bytes));
  }
  return frame;
}

// The titles and the frames of a golden file.
std::vector<std::pair<std::string, std::string>> entries_of(const std::string& file) {
  std::vector<std::pair<std::string, std::string>> entries;
  std::ifstream lines(support::source_path("tests/" + file));
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("    ")) {
      entries.emplace_back(line, "");
      continue;
    }
    std::istringstream digits(line.substr(0, 52));
    for (unsigned byte = 0; digits >> std::hex >> byte;) {
      entries.back().second += static_cast<char>(byte);
    }
  }
  for (auto& [title, frame] : entries) {
    if (!frame.empty() && !title.ends_with("refusal")) {  // the file has only its reason
      frame = without_newest_version(frame);
    }
  }
  return entries;
}

TEST_CASE("releases/node_protocol: each sample is encoded to its frozen bytes") {
  const releases::samples expected = frozen("");

  const releases::samples actual = releases::protocol_samples();

  CHECK(actual.size() == expected.size());
  for (const auto& sample : expected) {
    REQUIRE_MESSAGE(actual.contains(sample.first), sample.first);
    const auto compared = [&](const std::string& bytes) {
      return sample.first.starts_with("handshake/") ? without_newest_version(bytes) : bytes;
    };
    check_bytes(sample.first, bytes_of(compared(actual.at(sample.first))), compared(sample.second));
  }
}

TEST_CASE("releases/node_protocol: each of the 11 changes is decoded and encoded again") {
  std::set<std::size_t> kinds;
  for (const auto& [name, bytes] : frozen("change/")) {
    const cluster::command decoded = cluster::decode_command(bytes_of(bytes));
    kinds.insert(decoded.changes.at(0).index());
    check_bytes(name, encode(decoded), bytes);
  }
  CHECK(kinds.size() == 11);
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

TEST_CASE("releases/node_protocol: snapshots of the cluster state are decoded and encoded again") {
  for (const auto& [name, bytes] : frozen("snapshot/")) {
    check_bytes(name, cluster::cluster_state(bytes_of(bytes)).snapshot(), bytes);
  }
}

TEST_CASE("releases/node_protocol: an acceptor replies to a frozen dialer with the frozen frames") {
  std::size_t version = 0;
  std::string prefix = "handshake/";
  net::node_identity dialing{"a:1", 0x0A0A};
  net::lane lane = net::lane::bulk;
  SUBCASE("version 4") { version = 4; }
  SUBCASE("version 5") { version = 5; }
  SUBCASE("version 6") { version = 6; }
  SUBCASE("version 7") { version = 7; }
  SUBCASE("a client") {
    SUBCASE("of version 6") { version = 6; }
    SUBCASE("of version 7") { version = 7; }
    prefix = "handshake/client_";
    dialing = {"c.client:0", 0x0C0C};
    lane = net::lane::control;
  }
  const releases::samples frames =
      frozen(prefix, std::array{version_4, version_5, version_6, version_7}.at(version - 4));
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
  CHECK(peer.version == version);
  CHECK(peer.lane == lane);
  CHECK(peer.session == 3);
  check_bytes("the replies", replies.view(),
              frames.at(prefix + "challenge") + frames.at(prefix + "welcome"));
}

TEST_CASE("releases/node_protocol: a dialer replies to the frozen challenge with its proof") {
  const net::node_credentials dialing{{"a:1", 0x0A0A}, "bank", "new secret", "old secret"};
  net::dialer dialer(dialing, net::lane::bulk, 3, net::nonce{1, 2, 3}, 0x0B0B);
  const releases::samples frames = frozen("handshake/");
  net::frame_reader acceptor;
  acceptor.feed(bytes_of(frames.at("handshake/challenge")));
  casty::wire::byte_buffer written;
  dialer.start(written);
  written.clear();

  while (const std::optional<net::frame> frame = acceptor.next()) {
    CHECK_FALSE(dialer.take(*frame, written));
  }

  CHECK_FALSE(dialer.refused().has_value());
  check_bytes("the proof",
              bytes_of(without_newest_version(std::string(support::text_of(written.view())))),
              without_newest_version(frames.at("handshake/proof")));
}

// In remote/node_golden.cpp, nodes write and read the frames of the golden file.
TEST_CASE("releases/node_protocol: the golden file of frames and opcodes equals its frozen copy") {
  const auto expected = entries_of("releases/94109b0/two_nodes.txt");

  const auto actual = entries_of("remote/golden/two_nodes.txt");

  REQUIRE_FALSE(expected.empty());
  REQUIRE(actual.size() == expected.size());
  std::size_t extended = 0;
  for (std::size_t index = 0; index < expected.size(); ++index) {
    const auto& [title, frozen_frame] = expected[index];
    std::string frame = actual[index].second;
    CHECK(actual[index].first == title);
    // The reply to a lookup ends with the schemas in which the two nodes differ. Each release
    // stops reading before them. A frame begins with its length.
    if (title.ends_with("message, found") && frame.size() > frozen_frame.size()) {
      frame.resize(frozen_frame.size());
      frame.replace(0, sizeof(std::uint32_t), frozen_frame, 0, sizeof(std::uint32_t));
      ++extended;
    }
    check_bytes(title, bytes_of(frame), frozen_frame);
  }
  CHECK_MESSAGE(extended == 1, "only one lookup finds an actor with other schemas");
}

TEST_CASE("releases/node_protocol: each sample of version 5 is encoded to its frozen bytes") {
  releases::samples expected = frozen("", version_5);
  std::erase_if(expected, [](const auto& each) { return each.first.starts_with("handshake/"); });

  releases::samples actual = releases::protocol_5_samples();

  CHECK(actual.size() == expected.size());
  for (const auto& [name, bytes] : expected) {
    // The readers of a gossip record ignore appended fields.
    const std::size_t size = name.starts_with("record/") ? bytes.size() : std::string::npos;
    check_bytes(name, bytes_of(actual[name].substr(0, size)), bytes);
  }
}

TEST_CASE("releases/node_protocol: the log of levels 5 and 6 is decoded and encoded again") {
  std::set<std::size_t> kinds;
  for (const auto& [name, bytes] : frozen("change/", version_5)) {
    const cluster::command decoded = cluster::decode_command(bytes_of(bytes));
    kinds.insert(decoded.changes.at(0).index());
    check_bytes(name, encode(decoded), bytes);
  }
  for (const auto& [name, bytes] : frozen("snapshot/", version_5)) {
    check_bytes(name, cluster::cluster_state(bytes_of(bytes)).snapshot(), bytes);
  }
  CHECK(kinds.size() == 9);  // two of them have level 4
}

TEST_CASE("releases/node_protocol: the 11 notes of replicators are decoded and encoded again") {
  std::set<std::size_t> kinds;
  for (const auto& [name, bytes] : frozen("note/", version_5)) {
    const casty::replication::note decoded = casty::replication::read_notes(bytes).at(0);
    kinds.insert(decoded.body.index());
    casty::replication::note_writer writer;
    writer.append(decoded);
    check_bytes(name, bytes_of(writer.take()), bytes);
  }
  CHECK(kinds.size() == 11);
}

TEST_CASE("releases/node_protocol: the golden files of version 5 equal their frozen copies") {
  const auto text_of = [](const std::string& file) {
    return support::folder::text_of(support::source_path("tests/" + file));
  };
  const auto frames = entries_of("releases/49a5c924/version_5.txt");
  const std::string data = text_of("releases/49a5c924/data_format_1.txt");

  REQUIRE_FALSE(frames.empty());
  REQUIRE_FALSE(data.empty());
  CHECK((entries_of("remote/golden/version_5.txt") == frames));
  CHECK(text_of("ddata/golden/format_1.txt") == data);
}

void check_additions(releases::samples actual, const char* path) {
  releases::samples expected = frozen("", path);
  const auto is_handshake = [](const auto& each) { return each.first.starts_with("handshake/"); };
  std::erase_if(expected, is_handshake);
  std::erase_if(actual, is_handshake);

  CHECK(actual.size() == expected.size());
  for (const auto& [name, bytes] : expected) {
    // A message between actors may gain last fields, which the other release skips.
    if (name.starts_with("schema/") && actual[name] != bytes) {
      constexpr auto peer = casty::wire::detail::origin::peer;
      CHECK_MESSAGE(casty::wire::extends(actual[name], bytes), name);
      CHECK_MESSAGE(casty::wire::field_plan(bytes, actual[name], peer).fits(), name);
      continue;
    }
    const std::size_t size = name.starts_with("record/") ? bytes.size() : std::string::npos;
    check_bytes(name, bytes_of(actual[name].substr(0, size)), bytes);
  }
}

TEST_CASE("releases/node_protocol: each sample of version 6 is encoded to its frozen bytes") {
  check_additions(releases::protocol_6_samples(), version_6);
}

TEST_CASE("releases/node_protocol: each sample of version 7 is encoded to its frozen bytes") {
  check_additions(releases::protocol_7_samples(), version_7);
}

TEST_CASE("releases/node_protocol: the record of a damaged store begins with that of version 6") {
  const std::string intact = frozen("record/store", version_6).at("record/store");
  cluster::store_record record = cluster::store_record_value(&intact);
  REQUIRE(record.store == 301);
  CHECK_FALSE(record.is_damaged);

  record.is_damaged = true;
  const std::string damaged = cluster::store_record_text(record);

  CHECK(damaged.starts_with(intact));
  CHECK((cluster::store_record_value(&damaged) == record));
}

TEST_CASE("releases/node_protocol: the additions of version 6 are decoded and encoded again") {
  for (const auto& [name, bytes] : frozen("change/", version_6)) {
    const cluster::command decoded = cluster::decode_command(bytes_of(bytes));
    CHECK(cluster::level_of_change(decoded.changes.at(0)) == 7);
    check_bytes(name, encode(decoded), bytes);
  }
  for (const auto& [name, bytes] : frozen("snapshot/", version_6)) {
    check_bytes(name, cluster::cluster_state(bytes_of(bytes)).snapshot(), bytes);
  }
  for (const auto& [name, bytes] : frozen("client_poll/", version_6)) {
    check_bytes(name, encode(cluster::decode_poll(bytes_of(bytes))), bytes);
  }
  for (const auto& [name, bytes] : frozen("client_reply/", version_6)) {
    const cluster::client_reply decoded = cluster::decode_client_reply(bytes_of(bytes));
    check_bytes(name, cluster::compat::encode_for_older_client(decoded), bytes);
  }
  for (const auto& [name, bytes] : frozen("note/", version_6)) {
    casty::replication::note_writer writer;
    writer.append(casty::replication::read_notes(bytes).at(0));
    check_bytes(name, bytes_of(writer.take()), bytes);
  }
}

TEST_CASE("releases/node_protocol: the golden files of 0.4 equal their frozen copies") {
  for (const auto& [copy, golden] :
       {std::pair("data_format_1_feed.txt", "ddata/golden/format_1_feed.txt"),
        std::pair("data_format_1_terms.txt", "ddata/golden/format_1_terms.txt")}) {
    const std::string tests = support::source_path("tests/");
    const std::string expected = support::folder::text_of(tests + "releases/dbd01e44/" + copy);

    REQUIRE_FALSE(expected.empty());
    CHECK(support::folder::text_of(tests + golden) == expected);
  }
}

}  // namespace
