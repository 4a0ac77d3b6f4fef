/// @file
/// The reasons for the end of a connection that last until certificates or options change.
#pragma once

#include <string_view>

namespace casty::net {

/// Each such reason begins with one of these texts.
namespace tls_refusal {
inline constexpr const char* of_certificate = "the certificate of ";
inline constexpr const char* by_peer = "the peer refuses the connection: ";
inline constexpr const char* peer_lacks_tls = "the peer does not use TLS: ";
inline constexpr const char* peer_uses_tls =
    "the peer uses TLS, and the option tls is not set here";
}  // namespace tls_refusal

[[nodiscard]] inline bool is_tls_refusal(std::string_view reason) noexcept {
  return reason.starts_with(tls_refusal::of_certificate) ||
         reason.starts_with(tls_refusal::by_peer) ||
         reason.starts_with(tls_refusal::peer_lacks_tls) ||
         reason.starts_with(tls_refusal::peer_uses_tls);
}

}  // namespace casty::net
