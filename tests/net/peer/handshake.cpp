#include "net/peer/handshake.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "net/previous/peer_release.hpp"

#include "casty/core/error.hpp"
#include "support/bytes.hpp"

namespace {

using casty::net::acceptor;
using casty::net::dialer;
using casty::net::frame_reader;
using casty::net::lane;
using casty::net::node_credentials;
using casty::net::nonce;
using casty::net::refusal_reason;
using casty::wire::byte_buffer;

constexpr nonce ones = {1, 1, 1};
constexpr nonce twos = {2, 2, 2};

node_credentials credentials_of(const std::string& address, const std::string& secret = "sesame") {
  return {{address, 7}, "bank", secret};
}

// Passes all frames in `from` to the other side, and returns whether that side is done.
template <class Side>
bool hand_over(byte_buffer& from, Side& to, byte_buffer& answer) {
  frame_reader reader(casty::net::handshake_bytes_max);
  reader.feed(from.view());
  bool done = false;
  while (const auto got = reader.next()) {
    done = to.take(*got, answer);
  }
  from.clear();
  return done;
}

struct meeting {
  // If a host is not empty, that side has proven to be this host, and no other.
  meeting(const node_credentials& dialing, const node_credentials& accepting,
          std::optional<std::uint64_t> expected = {}, const std::string& host_of_dialing = {},
          const std::string& host_of_accepting = {}, const std::string& known_as = {})
      : caller(dialing, lane::user, 3, ones, expected, proof_of(host_of_accepting), known_as),
        called(accepting, twos, proof_of(host_of_dialing)) {
    byte_buffer sent;
    byte_buffer reply;
    caller.start(sent);
    bool done = false;
    while (!done && sent.size() != 0) {
      done = hand_over(sent, called, reply);
      if (done && called.peer()) {
        called.welcome(41, reply);
      }
      done = hand_over(reply, caller, sent) || done;
    }
    // The last frame may be a refusal for the other side.
    (void)hand_over(sent, called, reply);
  }
  static casty::net::host_proof proof_of(const std::string& host) {
    return host.empty() ? casty::net::host_proof()
                        : [host](const std::string& claimed) { return claimed == host; };
  }

  dialer caller;
  acceptor called;
};

TEST_CASE("net/peer/handshake: two nodes with the same cluster and secret connect") {
  for (const std::string secret : {"sesame", ""}) {
    const node_credentials local = credentials_of("here:1", secret);
    const node_credentials remote = credentials_of("there:2", secret);
    const meeting handshake(local, remote);
    REQUIRE(handshake.caller.peer());
    CHECK(handshake.caller.peer()->peer == remote.self);
    CHECK(handshake.caller.peer()->received == 41);
    CHECK(handshake.caller.peer()->version == casty::net::version_max);
    REQUIRE(handshake.called.peer());
    CHECK(handshake.called.peer()->peer == local.self);
    CHECK(handshake.called.peer()->lane == lane::user);
    CHECK(handshake.called.peer()->session == 3);
  }
}

void check_refused(const meeting& handshake, refusal_reason reason) {
  CHECK_FALSE(handshake.caller.peer());
  REQUIRE(handshake.caller.refused());
  CHECK(handshake.caller.refused()->reason == reason);
  REQUIRE(handshake.called.refused());
  CHECK(handshake.called.refused()->reason == reason);
  CHECK(handshake.called.refused()->detail != "");
}

TEST_CASE("net/peer/handshake: a refusal reaches both sides, with its reason") {
  const node_credentials local = credentials_of("here:1");
  const node_credentials remote = credentials_of("there:2");
  node_credentials other = remote;
  SUBCASE("another cluster") {
    other.cluster = "shop";
    check_refused(meeting(local, other), refusal_reason::cluster);
  }
  SUBCASE("another incarnation") {
    check_refused(meeting(local, remote, 6), refusal_reason::other_node);
    CHECK(meeting(local, remote, 7).caller.peer());
  }
  SUBCASE("another address") {
    check_refused(meeting(local, remote, {}, {}, {}, "there:3"), refusal_reason::other_node);
    CHECK(meeting(local, remote, {}, {}, {}, "there:2").caller.peer());
  }
  SUBCASE("the node itself") { check_refused(meeting(local, local), refusal_reason::other_node); }
  SUBCASE("a secret on one side") {
    other.secret = "";
    const meeting refused(local, other);
    check_refused(refused, refusal_reason::secret_expected);
    CHECK(refused.caller.refused()->detail == "here:1 has a secret, there:2 has none");
    check_refused(meeting(other, local), refusal_reason::secret_expected);
  }
  SUBCASE("two secrets") {
    other.secret = "Sesame";
    const meeting refused(local, other);
    check_refused(refused, refusal_reason::secret_wrong);
    CHECK(
        refused.caller.refused()->detail.starts_with("there:2 and here:1 have different secrets"));
  }
  SUBCASE("an address whose host is not the proven one") {
    check_refused(meeting(local, remote, {}, "elsewhere"), refusal_reason::not_named);
    check_refused(meeting(local, remote, {}, "here", "elsewhere"), refusal_reason::not_named);
    CHECK(meeting(local, remote, {}, "here", "there").called.peer());
  }
  SUBCASE("an invalid address") {
    for (const char* bad : {"", "nowhere", ":1", ".:1", "there:"}) {
      other.self.address = bad;
      check_refused(meeting(local, other), refusal_reason::broken);
      check_refused(meeting(other, local), refusal_reason::broken);
    }
  }
}

// The first frame of a dialer that supports these versions.
byte_buffer hello_of(dialer& caller, std::uint16_t least, std::uint16_t most) {
  byte_buffer hello;
  caller.start(hello);
  // After the number of fields and the magic number: the lowest and the highest version.
  const std::size_t versions = casty::net::frame_head_bytes + 1 + sizeof(std::uint32_t);
  hello.overwrite_number(versions, least);
  hello.overwrite_number(versions + sizeof(std::uint16_t), most);
  return hello;
}

constexpr std::string_view version_remedy =
    "update all nodes and clients to casty 0.7 first, or stop all nodes and start the new release";

TEST_CASE("net/peer/handshake: a caller of release 0.6 is refused, with the remedy") {
  const node_credentials local = credentials_of("here:1");
  const node_credentials remote = credentials_of("there:2");
  dialer caller(local, lane::user, 3, ones);
  acceptor called(remote, twos);
  byte_buffer hello = hello_of(caller, 4, 7);

  byte_buffer reply;
  CHECK(hand_over(hello, called, reply));

  REQUIRE(called.refused());
  CHECK(called.refused()->reason == refusal_reason::version);
  CHECK(called.refused()->detail.ends_with(version_remedy));
  CHECK(std::string_view(reinterpret_cast<const char*>(reply.view().data()), reply.size())
            .ends_with(version_remedy));
}

TEST_CASE("net/peer/handshake: the refusal by a node of release 0.6 gains the remedy") {
  const node_credentials local = credentials_of("here:1");
  dialer caller(local, lane::user, 3, ones);
  const std::string_view detail = "versions 8 to 9, here 4 to 7";
  byte_buffer refusal;
  const std::size_t begin = casty::net::begin_frame(refusal, casty::net::frame_kind::refusal);
  refusal.append_varint(2);  // fields
  refusal.append_number(static_cast<std::uint8_t>(refusal_reason::version));
  refusal.append_varint(detail.size());
  refusal.append(detail.data(), detail.size());
  casty::net::end_frame(refusal, begin, casty::net::handshake_bytes_max);

  byte_buffer reply;
  CHECK(hand_over(refusal, caller, reply));

  REQUIRE(caller.refused());
  CHECK(caller.refused()->detail.starts_with(detail));
  CHECK(caller.refused()->detail.ends_with(version_remedy));
}

TEST_CASE("net/peer/handshake: both sides recognize the version of release 0.7") {
  const node_credentials local = credentials_of("here:1", "");
  const node_credentials remote = credentials_of("there:2", "");
  for (const std::uint16_t most : {std::uint16_t{8}, casty::net::version_max}) {
    dialer caller(local, lane::user, 3, ones);
    acceptor called(remote, twos);
    byte_buffer sent = hello_of(caller, 4, most);

    byte_buffer reply;
    (void)hand_over(sent, called, reply);
    (void)hand_over(reply, caller, sent);
    REQUIRE(hand_over(sent, called, reply));
    REQUIRE(called.peer());
    called.welcome(0, reply);
    REQUIRE(hand_over(reply, caller, sent));

    REQUIRE(caller.peer());
    CHECK(casty::net::runs_previous_release(*called.peer()) == (most == 8));
    CHECK(casty::net::runs_previous_release(*caller.peer()) == (most == 8));
  }
}

TEST_CASE("net/peer/handshake: a replayed handshake is refused") {
  const node_credentials local = credentials_of("here:1");
  const node_credentials remote = credentials_of("there:2");
  byte_buffer hello;
  byte_buffer challenge;
  byte_buffer proof;
  dialer caller(local, lane::user, 3, ones);
  acceptor first(remote, twos);
  caller.start(hello);
  const std::string recorded_hello(support::text_of(hello.view()));
  CHECK_FALSE(hand_over(hello, first, challenge));
  CHECK_FALSE(hand_over(challenge, caller, proof));
  const std::string recorded_proof(support::text_of(proof.view()));
  byte_buffer nothing;
  CHECK(hand_over(proof, first, nothing));
  CHECK(first.peer());

  acceptor second(remote, nonce{3, 3, 3});
  hello.append(recorded_hello.data(), recorded_hello.size());
  CHECK_FALSE(hand_over(hello, second, challenge));
  proof.append(recorded_proof.data(), recorded_proof.size());
  CHECK(hand_over(proof, second, nothing));
  CHECK_FALSE(second.peer());
  CHECK(second.refused()->reason == refusal_reason::secret_wrong);
}

TEST_CASE("net/peer/handshake: a proof that is sent back to its sender is refused") {
  const node_credentials local = credentials_of("here:1");
  node_credentials liar = credentials_of("there:2", "a guess");
  byte_buffer hello;
  byte_buffer challenge;
  byte_buffer proof;
  dialer caller(local, lane::user, 3, ones);
  acceptor called(liar, twos);
  caller.start(hello);
  CHECK_FALSE(hand_over(hello, called, challenge));
  CHECK_FALSE(hand_over(challenge, caller, proof));
  // The dialer's proof as a welcome.
  frame_reader reader;
  reader.feed(proof.view());
  const auto heard = reader.next();
  REQUIRE(heard);
  byte_buffer welcome;
  const std::size_t begin = casty::net::begin_frame(welcome, casty::net::frame_kind::welcome);
  const std::string body = std::string("\x02", 1) +
                           std::string(support::text_of(heard->body)).substr(1) +
                           std::string(8, '\0');
  welcome.append(body.data(), body.size());
  casty::net::end_frame(welcome, begin, 4096);
  byte_buffer reply;
  CHECK(hand_over(welcome, caller, reply));
  CHECK_FALSE(caller.peer());
  CHECK(caller.refused()->reason == refusal_reason::secret_wrong);
}

TEST_CASE("net/peer/handshake: unexpected or truncated frames are refused") {
  const node_credentials local = credentials_of("here:1");
  const node_credentials remote = credentials_of("there:2");
  dialer caller(local, lane::user, 3, ones);
  byte_buffer hello;
  caller.start(hello);
  const std::string whole(support::text_of(hello.view()));
  for (std::size_t cut = casty::net::frame_head_bytes; cut < whole.size(); ++cut) {
    acceptor called(remote, twos);
    byte_buffer reply;
    const auto body = support::bytes_of(std::string_view(whole).substr(5, cut - 5));
    CHECK(called.take({casty::net::frame_kind::hello, body}, reply));
    CHECK(called.refused()->reason == refusal_reason::broken);
  }
  for (int kind = 1; kind <= 8; ++kind) {
    acceptor called(remote, twos);
    byte_buffer reply;
    const bool done = called.take({static_cast<casty::net::frame_kind>(kind), {}}, reply);
    CHECK(done);
    CHECK_FALSE(called.peer());
  }
}

node_credentials changing(const std::string& address, const std::string& secret,
                          const std::string& previous) {
  return {{address, 7}, "bank", secret, previous};
}

TEST_CASE("net/peer/handshake: nodes can change their secret one after the other") {
  const node_credentials old_local = credentials_of("here:1", "old");
  const node_credentials changing_remote = changing("there:2", "new", "old");
  const node_credentials changing_local = changing("here:1", "new", "old");
  const node_credentials new_local = credentials_of("here:1", "new");
  for (const node_credentials* each : {&old_local, &changing_local, &new_local}) {
    CAPTURE(each->secret);
    CHECK(meeting(*each, changing_remote).caller.peer());
    CHECK(meeting(changing_remote, *each).caller.peer());
  }
  const node_credentials stranger = credentials_of("here:1", "a guess");
  const node_credentials without = credentials_of("here:1", "");
  for (const node_credentials* each : {&stranger, &without}) {
    CHECK_FALSE(meeting(*each, changing_remote).called.peer());
    CHECK_FALSE(meeting(changing_remote, *each).caller.peer());
  }
  const node_credentials new_remote = credentials_of("there:2", "new");
  CHECK_FALSE(meeting(old_local, new_remote).called.peer());
}

// The same frames with another field at the end of each body.
void add_fields(byte_buffer& frames) {
  frame_reader reader(casty::net::handshake_bytes_max);
  reader.feed(frames.view());
  byte_buffer later;
  while (const auto read = reader.next()) {
    std::string body(support::text_of(read->body));
    ++body.front();
    body += "a new field";
    const std::size_t begin = casty::net::begin_frame(later, read->kind);
    later.append(body.data(), body.size());
    casty::net::end_frame(later, begin, casty::net::handshake_bytes_max);
  }
  frames = std::move(later);
}

TEST_CASE("net/peer/handshake: fields of a later version are ignored") {
  const node_credentials local = credentials_of("here:1", "");
  const node_credentials remote = credentials_of("there:2", "");
  dialer caller(local, lane::user, 3, ones);
  acceptor called(remote, twos);
  byte_buffer sent;
  byte_buffer reply;
  caller.start(sent);
  add_fields(sent);
  CHECK_FALSE(hand_over(sent, called, reply));
  add_fields(reply);
  CHECK_FALSE(hand_over(reply, caller, sent));
  add_fields(sent);
  CHECK(hand_over(sent, called, reply));
  called.welcome(41, reply);
  add_fields(reply);
  CHECK(hand_over(reply, caller, sent));

  REQUIRE(caller.peer());
  CHECK(caller.peer()->received == 41);
  REQUIRE(called.peer());
  CHECK(called.peer()->session == 3);
}

TEST_CASE("net/peer/handshake: the secrets of clients admit no member, and the reverse") {
  const node_credentials member{{"there:2", 7}, "bank", "new", "old", "client new", "client old"};
  for (const std::string secret : {"new", "old", "client new", "client old"}) {
    CAPTURE(secret);
    const node_credentials client = credentials_of("a.client:0", secret);
    const node_credentials node = credentials_of("here:1", secret);
    const bool is_of_clients = secret.starts_with("client");

    CHECK(meeting(client, member).called.peer().has_value() == is_of_clients);
    CHECK(meeting(node, member).called.peer().has_value() == !is_of_clients);
    CHECK(meeting(member, node).caller.peer().has_value() == !is_of_clients);
    check_refused(meeting(member, client), refusal_reason::other_node);
  }
}

TEST_CASE("net/peer/handshake: a client is refused on the bulk lane") {
  const node_credentials client = credentials_of("a.client:0", "");
  const node_credentials member = credentials_of("there:2", "");
  acceptor called(member, twos);
  byte_buffer hello;
  byte_buffer reply;
  dialer(client, lane::bulk, 3, ones).start(hello);

  CHECK(hand_over(hello, called, reply));
  CHECK(called.refused().has_value());
}

}  // namespace
