/// @file
/// A connection to an HTTP server, with or without TLS, whose requests wait for their replies.
#pragma once

#include <memory>
#include <string>

#include "casty/core/duration.hpp"

namespace casty::consensus {

struct http_endpoint {
  bool has_tls = false;
  std::string host = {};  // an IPv6 address has no brackets
  std::string port = {};
  std::string authority = {};  // HOST:PORT

  /// @param url  http://HOST:PORT or https://HOST:PORT.
  /// @throws     `casty::error` with bad_argument, whose text does not repeat a password.
  [[nodiscard]] static http_endpoint parse(const std::string& url);
};

/// Files in PEM format. Without `ca`, the authorities of the system count.
struct http_tls_files {
  std::string ca = {};
  std::string certificate = {};
  std::string key = {};
};

struct http_reply {
  unsigned status = 0;
  std::string body = {};
};

/// All functions throw `casty::error` with unavailable. The connection is then useless.
///
/// @thread  One at a time.
class http_client {
 public:
  /// Reads the files, and checks that the certificate of the server has the name of the host.
  http_client(const http_endpoint& endpoint, const http_tls_files& files, duration timeout);
  http_client(const http_client&) = delete;
  http_client& operator=(const http_client&) = delete;
  ~http_client();

  /// @param authorization  Empty: no such header.
  [[nodiscard]] http_reply post(const std::string& target, const std::string& json,
                                const std::string& authorization, duration timeout);

 private:
  struct parts;

  std::unique_ptr<parts> parts_;
};

}  // namespace casty::consensus
