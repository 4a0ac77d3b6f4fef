/// @file
/// Finds out whether peers will accept a certificate, by a handshake of a node with itself.
#pragma once

#include <cstdint>
#include <string>

#include <openssl/ssl.h>

#include "net/transport/tls.hpp"

namespace casty::net {

/// The handshake runs in memory, with the checks of each real one. It assumes that the peers have
/// the same authorities and revocations as `context`.
///
/// @param now  Seconds since 1970.
/// @returns    The reason for the refusal; empty if the handshake succeeds.
[[nodiscard]] std::string refusal_by_peers(SSL_CTX& context, const tls_options& own,
                                           std::int64_t now);

}  // namespace casty::net
