/// @file
/// The data that a node stores about a peer and its host, for example the schemas of messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "casty/remote/detail/ref_resolver.hpp"
#include "net/peer/identity.hpp"
#include "remote/peer_names.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::remote {

/// Limits of the data that a node stores because of its peers. If a peer exceeds one, its
/// connection is closed, and the peer counts as lost.
struct peer_limits {
  std::size_t refs = 1'000'000;  ///< to remote actors, from all peers on one host
  /// Refs and `reply_to`s in one message, whose decoding delays all other peers. Only the message
  /// is refused.
  std::size_t refs_a_message = 20'000;
  /// Asks to all peers. Beyond it, asks older than a minute fail; no peer is lost.
  std::size_t open_asks = 1'000'000;
  /// Texts that describe messages, and their plans. All peers on one host share this limit.
  std::size_t schema_bytes = 16U << 20;
  /// Replies and notifications that the peer does not take.
  std::size_t waiting_bytes = 128U << 20;
  std::size_t waiting_bytes_of_all = 1U << 30;  ///< the same, for all peers together
};

struct peer_schema {
  std::string name;
  std::string description;
};

/// The local message that reads the bytes of a peer's schema.
struct planned_message {
  unsigned position = 0;                              // in its protocol
  std::shared_ptr<const wire::field_plan> plan = {};  // null: no message does
};

/// Data that all peers on one host share, with its limits, because a host can use any port. Each
/// peer has a copy of the pointer to this object, and so has each proxy for a ref that a peer has
/// sent. So the number of copies is compared with the limit of refs.
struct peer_host {
  std::map<std::uint64_t, peer_schema> schemas = {};  // by fingerprint
  std::map<std::pair<std::uint64_t, const wire::protocol_descriptor*>, planned_message> plans = {};
  std::size_t schema_bytes = 0;
  std::size_t refused_schemas = 0;

  /// Returns false, and stores nothing, if a new schema would exceed `bytes_max`.
  [[nodiscard]] bool add_schema(std::uint64_t fingerprint, peer_schema schema,
                                std::size_t bytes_max) {
    // Also bounds the number of schemas with short texts.
    constexpr std::size_t bytes_min = 100;
    const std::size_t size = bytes_min + schema.name.size() + schema.description.size();
    if (schema_bytes + size > bytes_max) {
      return schemas.contains(fingerprint);
    }
    if (schemas.try_emplace(fingerprint, std::move(schema)).second) {
      schema_bytes += size;
    }
    return true;
  }
};

struct known_peer {
  net::node_identity identity;
  std::uint64_t number = 0;
  std::shared_ptr<peer_host> host;
  std::map<std::uint64_t, std::uint64_t> refused_schemas = {};  // with the last refusing actor
  bool has_reported_loss = false;                               // on its current connection
  detail::trace_context next_trace = {};
  // The fingerprints of local messages that the peer has sent with other fields, and its own ones.
  std::map<std::uint64_t, std::uint64_t> sent_as = {};
  peer_names names = {};
};

}  // namespace casty::remote
