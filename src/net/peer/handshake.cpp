#include "net/peer/handshake.hpp"

#include <algorithm>
#include <initializer_list>
#include <utility>
#include <vector>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "casty/core/error.hpp"
#include "casty/meta/fields.hpp"
#include "casty/wire/archive.hpp"
#include "casty/wire/codec.hpp"
#include "net/transport/host_and_port.hpp"

namespace casty::net {

namespace {

constexpr std::uint32_t magic = 0x59545343;  // "CSTY"

constexpr std::string_view version_remedy =
    "; if a node or client runs an older release than 0.7, update all nodes and clients to casty "
    "0.7 first, or stop all nodes and start the new release";

// The bodies of the frames. Later versions may add fields at their ends.
struct hello_body {
  std::uint32_t magic = 0;
  std::uint16_t least = 0;
  std::uint16_t most = 0;
  std::string cluster = {};
  node_identity self = {};
  std::optional<std::uint64_t> expected = {};
  std::uint8_t lane = 0;
  std::uint64_t session = 0;
  bool has_secret = false;
  net::nonce nonce = {};
};
struct challenge_body {
  std::uint16_t version = 0;
  node_identity self = {};
  net::nonce nonce = {};
};
struct proof_body {
  proof_bytes proof = {};
  proof_bytes previous = {};  // with the previous secret; zeros if there is none
};
struct welcome_body {
  proof_bytes proof = {};
  std::uint64_t received = 0;
};
struct refusal_body {
  std::uint8_t reason = 0;
  std::string detail = {};
};

template <class Body>
byte_view append(wire::byte_buffer& out, frame_kind kind, const Body& body) {
  const std::size_t begin = begin_frame(out, kind);
  wire::encode(out, body);
  end_frame(out, begin, handshake_bytes_max);
  return out.view().subspan(begin + frame_head_bytes);
}

// Bodies begin with the number of their fields. Further fields of a later version are ignored.
template <class Body>
Body read_body(byte_view bytes) {
  constexpr auto known = static_cast<std::byte>(meta::fields<Body>::size);
  std::vector<std::byte> readable(bytes.begin(), bytes.end());
  if (!readable.empty() && readable.front() > known) {
    readable.front() = known;
  }
  wire::input_archive archive;
  archive.begin(readable, wire::missing_fields::refused);
  Body body;
  archive(body);
  return body;
}

std::string_view characters_of(byte_view bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

// With their lengths, no byte can move from one body to the other.
void append_body(std::string& transcript, byte_view body) {
  transcript += std::to_string(body.size()) + ':';
  transcript += characters_of(body);
}

// Without a secret, the proof consists of zeros.
proof_bytes prove(std::string_view secret, std::string_view role, std::string_view transcript) {
  proof_bytes made = {};
  if (secret.empty()) {
    return made;
  }
  const std::string text = std::string(role).append(transcript);
  unsigned length = 0;
  const unsigned char* done =
      HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
           reinterpret_cast<const unsigned char*>(text.data()), text.size(), made.data(), &length);
  if (done == nullptr || length != made.size()) {
    throw error(errc::unavailable, "OpenSSL cannot calculate HMAC-SHA256");
  }
  return made;
}

// Returns the secret with which one of the proofs was made. Nothing: with none of this node's.
std::optional<std::string_view> secret_of(const node_credentials& terms, const node_identity& peer,
                                          std::string_view role, std::string_view transcript,
                                          std::initializer_list<proof_bytes> proofs) {
  const bool is_client = is_client_address(peer.address);
  const std::string& previous = is_client ? terms.previous_client_secret : terms.previous_secret;
  std::vector<std::string_view> secrets = {is_client ? terms.client_secret : terms.secret};
  if (!previous.empty()) {
    secrets.emplace_back(previous);
  }
  for (const std::string_view secret : secrets) {
    const proof_bytes expected = prove(secret, role, transcript);
    for (const proof_bytes& proof : proofs) {
      if (CRYPTO_memcmp(expected.data(), proof.data(), proof.size()) == 0) {
        return secret;
      }
    }
  }
  return std::nullopt;
}

constexpr std::string_view dialer_role = "casty dialer";
constexpr std::string_view acceptor_role = "casty acceptor";

refusal broken(const std::exception& failure) { return {refusal_reason::broken, failure.what()}; }

refusal unexpected(const frame& incoming) {
  return {refusal_reason::broken, "a frame of kind " +
                                      std::to_string(static_cast<unsigned>(incoming.kind)) +
                                      " was not expected"};
}

refusal read_refusal(byte_view body) {
  const auto read = read_body<refusal_body>(body);
  const auto most = static_cast<std::uint8_t>(refusal_reason::too_many_clients);
  refusal found{static_cast<refusal_reason>(std::min(read.reason, most)), read.detail};
  if (found.reason == refusal_reason::version) {
    found.detail += version_remedy;  // an older node does not know it
  }
  return found;
}

void append_refusal(wire::byte_buffer& out, const refusal& refusal) {
  constexpr std::size_t detail_max = 512;
  (void)append(out, frame_kind::refusal,
               refusal_body{static_cast<std::uint8_t>(refusal.reason),
                            refusal.detail.substr(0, detail_max)});
}

std::string called(const node_identity& node) {
  return node.address + "#" + std::to_string(node.incarnation);
}

std::optional<refusal> objection_to_client(const node_credentials& terms, const hello_body& to) {
  if (terms.client_secret.empty() && (to.has_secret || !terms.secret.empty())) {
    return refusal{
        refusal_reason::secret_expected,
        terms.self.address + " has no client_secret; set it on the members" +
            (terms.secret.empty() ? ", or remove the secret of the client, and set insecure" : "")};
  }
  if (!to.has_secret && !terms.client_secret.empty()) {
    return refusal{refusal_reason::secret_expected,
                   terms.self.address + " has a client_secret, and the client has no secret"};
  }
  if (to.lane >= static_cast<std::uint8_t>(lane::bulk)) {
    return refusal{refusal_reason::broken, "a client on lane " + std::to_string(to.lane)};
  }
  return std::nullopt;
}

// Returns the reason to refuse a node with this hello, if there is one.
std::optional<refusal> objection(const node_credentials& terms, const hello_body& to) {
  if (to.magic != magic) {
    return refusal{refusal_reason::not_casty, "the peer does not use the protocol of casty"};
  }
  if (to.least > version_max || to.most < version_min || to.least > to.most) {
    return refusal{refusal_reason::version,
                   "protocol versions " + std::to_string(to.least) + " to " +
                       std::to_string(to.most) + ", but " + terms.self.address + " has " +
                       std::to_string(version_min) + " to " + std::to_string(version_max) +
                       std::string(version_remedy)};
  }
  if (to.cluster != terms.cluster) {
    return refusal{refusal_reason::cluster, "cluster '" + to.cluster.substr(0, 100) + "', but " +
                                                terms.self.address + " belongs to '" +
                                                terms.cluster + "'"};
  }
  if (to.self == terms.self) {
    return refusal{refusal_reason::other_node, "a node cannot connect to itself"};
  }
  if (to.expected && *to.expected != terms.self.incarnation) {
    return refusal{refusal_reason::other_node, "incarnation " + std::to_string(*to.expected) +
                                                   " was called, here is " + called(terms.self)};
  }
  if (is_client_address(to.self.address)) {
    return objection_to_client(terms, to);
  }
  if (to.has_secret == terms.secret.empty()) {
    return refusal{refusal_reason::secret_expected,
                   to.has_secret
                       ? to.self.address + " has a secret, " + terms.self.address + " has none"
                       : terms.self.address + " has a secret, " + to.self.address + " has none"};
  }
  if (to.lane >= lanes) {
    return refusal{refusal_reason::broken, "lane " + std::to_string(to.lane)};
  }
  return std::nullopt;
}

}  // namespace

std::string_view to_string(refusal_reason reason) noexcept {
  switch (reason) {
    case refusal_reason::not_casty:
      return "not_casty";
    case refusal_reason::version:
      return "version";
    case refusal_reason::cluster:
      return "cluster";
    case refusal_reason::other_node:
      return "other_node";
    case refusal_reason::secret_expected:
      return "secret_expected";
    case refusal_reason::secret_wrong:
      return "secret_wrong";
    case refusal_reason::not_named:
      return "not_named";
    case refusal_reason::replaced:
      return "replaced";
    case refusal_reason::too_many_clients:
      return "too_many_clients";
    case refusal_reason::broken:
      break;
  }
  return "broken";
}

template <class Next>
bool handshake_side::take_or_refuse(const frame& incoming, wire::byte_buffer& out, Next next) {
  try {
    if (incoming.kind == frame_kind::refusal) {
      refused_ = read_refusal(incoming.body);
      return true;
    }
    return next();
  } catch (const error& failed) {
    return refuse(broken(failed), out);
  }
}

bool handshake_side::refuse(refusal refusal, wire::byte_buffer& out) {
  append_refusal(out, refusal);
  refused_ = std::move(refusal);
  return true;
}

std::optional<refusal> handshake_side::objection_to_name(const node_identity& peer) const {
  const std::string host = parts_of(peer.address).host;
  const bool is_client = is_client_address(peer.address);
  if (!is_of_ || is_of_(is_client ? std::string() : host)) {
    return std::nullopt;
  }
  if (is_client) {
    return refusal{refusal_reason::not_named,
                   "a client needs a certificate of 'casty-cert client'"};
  }
  return refusal{refusal_reason::not_named,
                 "the certificate of " + called(peer) + " does not name '" + host + "'"};
}

refusal handshake_side::secrets_differ() const {
  const char* const hint = "; without the option secret, each user has a different default one";
  if (is_client_address(claimed_peer_->peer.address)) {
    return {refusal_reason::secret_wrong, "the secret of the client is not the client_secret of " +
                                              credentials_.self.address + hint};
  }
  return {refusal_reason::secret_wrong, credentials_.self.address + " and " +
                                            claimed_peer_->peer.address +
                                            " have different secrets" + hint};
}

dialer::dialer(const node_credentials& terms, lane lane, std::uint64_t session, const nonce& nonce,
               std::optional<std::uint64_t> expected, host_proof is_of, std::string known_as)
    : handshake_side(terms, nonce, std::move(is_of)),
      lane_(lane),
      session_(session),
      expected_(expected),
      known_as_(std::move(known_as)) {}

void dialer::start(wire::byte_buffer& out) {
  append_body(transcript_,
              append(out, frame_kind::hello,
                     hello_body{magic, version_min, version_max, credentials_.cluster,
                                credentials_.self, expected_, static_cast<std::uint8_t>(lane_),
                                session_, !credentials_.secret.empty(), nonce_}));
}

bool dialer::take(const frame& incoming, wire::byte_buffer& out) {
  return take_or_refuse(incoming, out, [&] {
    if (incoming.kind == frame_kind::challenge && !claimed_peer_) {
      return take_challenge(incoming.body, out);
    }
    if (incoming.kind == frame_kind::welcome && claimed_peer_) {
      return take_welcome(incoming.body, out);
    }
    return refuse(unexpected(incoming), out);
  });
}

bool dialer::take_challenge(byte_view body, wire::byte_buffer& out) {
  const auto decoded = read_body<challenge_body>(body);
  if (decoded.version < version_min || decoded.version > version_max) {
    return refuse({refusal_reason::version, "version " + std::to_string(decoded.version)}, out);
  }
  if ((expected_ && decoded.self.incarnation != *expected_) ||
      is_client_address(decoded.self.address)) {
    return refuse({refusal_reason::other_node, called(decoded.self) + " has replied"}, out);
  }
  if (auto refusal = objection_to_name(decoded.self)) {
    return refuse(std::move(*refusal), out);
  }
  // A node with two addresses would count as two peers, and their sessions would end each other.
  if (!known_as_.empty() && decoded.self.address != known_as_) {
    const std::string& advertised = decoded.self.address;
    const bool may_follow =
        is_same_address(known_as_, advertised) ||
        (lane_ == lane::control && is_client_address(credentials_.self.address));
    return refuse({refusal_reason::other_node,
                   known_as_ + " was called, and " + called(decoded.self) + " has replied; write " +
                       advertised,
                   may_follow ? advertised : std::string()},
                  out);
  }
  append_body(transcript_, body);
  claimed_peer_ = authenticated_peer{decoded.self, lane_, decoded.version, session_, 0};
  (void)append(out, frame_kind::proof,
               proof_body{prove(credentials_.secret, dialer_role, transcript_),
                          prove(credentials_.previous_secret, dialer_role, transcript_)});
  return false;
}

bool dialer::take_welcome(byte_view body, wire::byte_buffer& out) {
  const auto decoded = read_body<welcome_body>(body);
  if (!secret_of(credentials_, claimed_peer_->peer, acceptor_role, transcript_, {decoded.proof})) {
    return refuse(secrets_differ(), out);
  }
  peer_ = std::move(claimed_peer_);
  peer_->received = decoded.received;
  return true;
}

bool acceptor::take(const frame& incoming, wire::byte_buffer& out) {
  return take_or_refuse(incoming, out, [&] {
    if (incoming.kind == frame_kind::hello && !claimed_peer_) {
      return take_hello(incoming.body, out);
    }
    if (incoming.kind == frame_kind::proof && claimed_peer_) {
      return take_proof(incoming.body, out);
    }
    return refuse(unexpected(incoming), out);
  });
}

bool acceptor::take_hello(byte_view body, wire::byte_buffer& out) {
  const auto decoded = read_body<hello_body>(body);
  auto refusal = objection(credentials_, decoded);
  if (!refusal) {
    refusal = objection_to_name(decoded.self);
  }
  if (refusal) {
    return refuse(std::move(*refusal), out);
  }
  const std::uint16_t version = std::min(decoded.most, version_max);
  claimed_peer_ = authenticated_peer{decoded.self, static_cast<lane>(decoded.lane), version,
                                     decoded.session, 0};
  append_body(transcript_, body);
  append_body(transcript_, append(out, frame_kind::challenge,
                                  challenge_body{version, credentials_.self, nonce_}));
  return false;
}

bool acceptor::take_proof(byte_view body, wire::byte_buffer& out) {
  const auto decoded = read_body<proof_body>(body);
  const auto secret = secret_of(credentials_, claimed_peer_->peer, dialer_role, transcript_,
                                {decoded.proof, decoded.previous});
  if (!secret) {
    return refuse(secrets_differ(), out);
  }
  common_secret_ = *secret;
  peer_ = std::move(claimed_peer_);
  return true;
}

void acceptor::welcome(std::uint64_t received, wire::byte_buffer& out) {
  (void)append(out, frame_kind::welcome,
               welcome_body{prove(common_secret_, acceptor_role, transcript_), received});
}

void acceptor::refuse_client(std::size_t connected, wire::byte_buffer& out) {
  (void)refuse({refusal_reason::too_many_clients,
                credentials_.self.address + " has " + std::to_string(connected) +
                    " clients, and no file descriptors for more; raise its ulimit -n"},
               out);
}

void acceptor::refuse_for(std::uint64_t later_incarnation, wire::byte_buffer& out) {
  (void)refuse(
      {refusal_reason::replaced, called(peer_->peer) + " cannot connect while its incarnation " +
                                     std::to_string(later_incarnation) + " is connected to " +
                                     credentials_.self.address},
      out);
}

}  // namespace casty::net
