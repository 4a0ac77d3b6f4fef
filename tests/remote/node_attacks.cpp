// Strangers and peers that attack a node over real sockets, while a well-behaved peer uses it.
#include <chrono>

#include <doctest/doctest.h>

#include "support/attacks.hpp"
#include "support/descriptor_limit.hpp"

namespace {

// While the attack lasts, each ask gets its reply, a new peer connects, and memory stays bounded.
void withstands(const attacks::attack& attack) {
  const support::descriptor_limit usual_limit(attacks::open_files_max);
  attacks::attacked_node node(attack);

  node.begin_attack();
  // The attack lasts at least a second, so that memory can grow.
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  while (!node.is_under_attack() || std::chrono::steady_clock::now() < end) {
    REQUIRE(node.replies());
  }

  CHECK_NOTHROW((void)node.connect_new_peer());
  CHECK(node.replies());
  CHECK(node.grown_mebibytes() < attack.mebibytes_max);
}

TEST_CASE("remote/node: strangers that call again and again do not disturb a peer") {
  SUBCASE("silent callers") { withstands(attacks::silent_callers()); }
  SUBCASE("other protocol") { withstands(attacks::other_protocol()); }
}

TEST_CASE("remote/node: strangers that begin TLS handshakes do not disturb a peer") {
  withstands(attacks::tls_handshakes());
}

TEST_CASE("remote/node: strangers do not disturb a peer of a node whose stderr is full") {
  withstands(attacks::full_stderr());
}

TEST_CASE("remote/node: a peer that floods the node does not disturb another one") {
  SUBCASE("lookups") { withstands(attacks::lookups()); }
  SUBCASE("schemas") { withstands(attacks::schemas()); }
  SUBCASE("forged replies") { withstands(attacks::forged_replies()); }
  SUBCASE("large replies") { withstands(attacks::large_replies()); }
}

TEST_CASE("remote/node: a peer that sends many refs does not disturb another one") {
  SUBCASE("own refs") { withstands(attacks::own_refs()); }
  SUBCASE("refs to addresses") { withstands(attacks::refs_to_addresses()); }
  SUBCASE("refs to silent names") { withstands(attacks::refs_to_silent_names()); }
}

TEST_CASE("remote/node: a peer that sends colliding keys does not disturb another one") {
  withstands(attacks::colliding_keys());
}

TEST_CASE("remote/node: peers that come and go do not disturb another one") {
  SUBCASE("changing peers") { withstands(attacks::changing_peers()); }
  SUBCASE("incomplete frames") { withstands(attacks::incomplete_frames()); }
}

TEST_CASE("remote/node: a frozen subscriber does not disturb another peer") {
  withstands(attacks::frozen_subscriber());
}

}  // namespace
