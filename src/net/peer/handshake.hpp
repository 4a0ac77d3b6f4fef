/// @file
/// The handshake between two nodes. Both prove that they know the secret, and agree on the cluster
/// and the version of the protocol. The code does no I/O: it takes frames and appends frames.
///
///   dialer                                   acceptor
///     hello      ------------------------->    versions, cluster, identity, lane, its nonce
///     <-------------------------  challenge    the version, its identity, its nonce
///     proof      ------------------------->    that it knows the secret
///     <-------------------------    welcome    its proof, and the last received message
///
/// Either side may send a refusal instead of its frame, and then the connection ends. A proof is
/// the HMAC-SHA256 (RFC 2104) of both first frames, as they were sent, and the role of the prover.
/// So a proof cannot be used again, and the other side cannot use it either. While the secret
/// changes, the dialer sends a second proof with its previous secret, and the acceptor replies with
/// the secret that both have.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "casty/wire/bytes.hpp"
#include "net/peer/frame.hpp"
#include "net/peer/identity.hpp"

namespace casty::net {

/// Versions of the protocol that this code speaks. Each release has its own `version_max`, and
/// `version_min` is the `version_max` of the release before it.
inline constexpr std::uint16_t version_min = 8;
inline constexpr std::uint16_t version_max = 9;

/// The limit for frames of the handshake.
inline constexpr std::uint32_t handshake_bytes_max = 4096;

using nonce = std::array<std::uint8_t, 32>;
using proof_bytes = std::array<std::uint8_t, 32>;

enum class refusal_reason : std::uint8_t {
  not_casty,        ///< the peer uses another protocol
  version,          ///< no common version
  cluster,          ///< the peer belongs to another cluster
  other_node,       ///< another node, incarnation or address than expected, or the node itself
  secret_expected,  ///< only one side has a secret
  secret_wrong,     ///< the sides have different secrets
  broken,           ///< an invalid frame
  not_named,        ///< the certificate of the peer does not name the host of its address
  replaced,         ///< another incarnation of the node is connected, and is later
  too_many_clients,
};

[[nodiscard]] std::string_view to_string(refusal_reason reason) noexcept;

/// The reason for the refusal, for both sides.
struct refusal {
  refusal_reason reason = refusal_reason::broken;
  std::string detail = {};
  /// Set if the called node advertises another spelling of its address: call this one instead.
  std::string advertised = {};
};

/// Returns whether the peer has proven, with its certificate, that it belongs to a host. Empty:
/// without certificates. See `stream::is_named`.
using host_proof = std::function<bool(const std::string& host)>;

/// The result of a successful handshake.
struct authenticated_peer {
  node_identity peer = {};
  net::lane lane = net::lane::control;
  std::uint16_t version = 0;
  std::uint64_t session = 0;   ///< of the dialer; each session numbers its messages from 1
  std::uint64_t received = 0;  ///< the last message of the dialer that the acceptor has received
};

/// The common part of both sides.
class handshake_side {
 public:
  [[nodiscard]] const std::optional<authenticated_peer>& peer() const noexcept { return peer_; }
  [[nodiscard]] const std::optional<refusal>& refused() const noexcept { return refused_; }

 protected:
  handshake_side(const node_credentials& terms, const nonce& nonce, host_proof is_of)
      : credentials_(terms), nonce_(nonce), is_of_(std::move(is_of)) {}
  ~handshake_side() = default;

  // Passes any frame except a refusal to `next`. Refuses the peer if `next` throws.
  template <class Next>
  bool take_or_refuse(const frame& incoming, wire::byte_buffer& out, Next next);
  bool refuse(refusal refusal, wire::byte_buffer& out);
  // An invalid address is refused as `broken`.
  [[nodiscard]] std::optional<refusal> objection_to_name(const node_identity& peer) const;
  [[nodiscard]] refusal secrets_differ() const;

  const node_credentials& credentials_;
  nonce nonce_;
  host_proof is_of_;
  std::string transcript_;
  std::optional<authenticated_peer> claimed_peer_;  // not authenticated yet
  std::optional<authenticated_peer> peer_;
  std::optional<refusal> refused_;
};

/// The side that has connected.
///
/// @thread  One at a time.
class dialer : public handshake_side {
 public:
  /// @param expected  The expected incarnation; any if empty.
  /// @param known_as  The address to which this side has connected. The peer must have the same;
  ///                  any if empty.
  dialer(const node_credentials& terms, lane lane, std::uint64_t session, const nonce& nonce,
         std::optional<std::uint64_t> expected = {}, host_proof is_of = {},
         std::string known_as = {});

  /// Appends the first frame.
  void start(wire::byte_buffer& out);
  /// Takes the next frame, and appends the reply.
  ///
  /// @returns  True if the handshake has ended, with a peer or with a refusal.
  [[nodiscard]] bool take(const frame& incoming, wire::byte_buffer& out);

 private:
  bool take_challenge(byte_view body, wire::byte_buffer& out);
  bool take_welcome(byte_view body, wire::byte_buffer& out);

  lane lane_;
  std::uint64_t session_;
  std::optional<std::uint64_t> expected_;
  std::string known_as_;
};

/// The side that has accepted the connection.
///
/// @thread  One at a time.
class acceptor : public handshake_side {
 public:
  acceptor(const node_credentials& terms, const nonce& nonce, host_proof is_of = {})
      : handshake_side(terms, nonce, std::move(is_of)) {}

  /// Like `dialer::take`. If the handshake has ended without a refusal, call `welcome`.
  [[nodiscard]] bool take(const frame& incoming, wire::byte_buffer& out);
  /// Appends the last frame.
  void welcome(std::uint64_t received, wire::byte_buffer& out);
  /// Refuses the peer instead, because this incarnation of it is connected.
  void refuse_for(std::uint64_t later_incarnation, wire::byte_buffer& out);
  /// Refuses the peer instead, because so many clients are connected.
  void refuse_client(std::size_t connected, wire::byte_buffer& out);
  /// The peer has introduced itself as a client, but is not authenticated.
  [[nodiscard]] bool awaits_client() const noexcept {
    return !peer_ && claimed_peer_ && is_client_address(claimed_peer_->peer.address);
  }

 private:
  bool take_hello(byte_view body, wire::byte_buffer& out);
  bool take_proof(byte_view body, wire::byte_buffer& out);

  std::string_view common_secret_;
};

}  // namespace casty::net
