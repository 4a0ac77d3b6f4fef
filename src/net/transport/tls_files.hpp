/// @file
/// Reads the files of `tls_options`. Each function throws `casty::error` with unavailable and the
/// name of the file that cannot be used.
#pragma once

#include <memory>
#include <set>
#include <string>

#include <openssl/ssl.h>

#include "net/transport/tls.hpp"

namespace casty::net {

/// The three parts are independent, so that a reload can keep the former content of each one.
struct tls_contents {
  std::shared_ptr<X509_STORE> authorities;
  std::shared_ptr<X509_STORE> revocations;  // null without the file `crl`
  std::shared_ptr<SSL_CTX> key_pair;        // has only the certificates and the key of this node
};

[[nodiscard]] std::shared_ptr<X509_STORE> read_authorities(const tls_options& files);
[[nodiscard]] std::shared_ptr<X509_STORE> read_revocations(const tls_options& files);
[[nodiscard]] std::shared_ptr<SSL_CTX> read_key_pair(const tls_options& files);

/// Gives a new context all three parts. False if OpenSSL fails.
[[nodiscard]] bool add_contents(SSL_CTX& to, const tls_contents& contents);
/// Two authorities may use the same number.
[[nodiscard]] std::multiset<std::string> revoked_serial_numbers(const tls_contents& contents);

}  // namespace casty::net
