/// @file
/// Reads the files of `tls_options`, and decodes them. Only the reading may wait for a disk.
#pragma once

#include <array>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <openssl/ssl.h>

#include "core/file_content.hpp"
#include "net/transport/tls.hpp"
#include "os/files.hpp"

namespace casty::net {

using tls_stamps = std::array<os::file_stamp, 4>;

struct tls_file {
  std::string path = {};
  detail::file_content content = {};
};
/// The files at one moment.
struct tls_texts {
  tls_stamps stamps = {};
  tls_file ca = {};
  tls_file certificate = {};
  tls_file key = {};
  tls_file crl = {};
};

// These two may run on any thread, and do not use OpenSSL.
[[nodiscard]] tls_stamps stamps_of(const tls_options& files) noexcept;
[[nodiscard]] tls_texts read_texts(const tls_options& files);

/// Any file in PEM format may have both.
struct pem_objects {
  std::vector<std::shared_ptr<X509>> certificates = {};
  std::vector<std::shared_ptr<X509_CRL>> lists = {};  // of revoked certificates
};

/// The three parts are independent, so that a reload can keep the former content of each one.
struct tls_contents {
  pem_objects authorities;
  pem_objects revocations;            // empty without the file `crl`
  pem_objects own_chain;              // with `key_pair`
  std::shared_ptr<SSL_CTX> key_pair;  // has only the certificates and the key of this node
};

// Each of these throws `casty::error` with unavailable and the name of the file that cannot be
// used.
void decode_authorities(const tls_texts& texts, tls_contents& to);
void decode_revocations(const tls_texts& texts, tls_contents& to);
void decode_key_pair(const tls_texts& texts, tls_contents& to);

/// Gives a new context all three parts, with the lists of each one. False if OpenSSL fails.
[[nodiscard]] bool add_contents(SSL_CTX& to, const tls_contents& contents);
/// Two authorities may use the same number.
[[nodiscard]] std::multiset<std::string> revoked_serial_numbers(const tls_contents& contents);

}  // namespace casty::net
