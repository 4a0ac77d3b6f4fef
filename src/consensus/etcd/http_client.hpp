/// @file
/// A connection to an HTTP server, with or without TLS, whose requests wait for their replies.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "casty/core/duration.hpp"

namespace casty::consensus {

struct http_endpoint {
  bool has_tls = false;
  std::string host = {};       // an IPv6 address has no brackets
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

/// `connect` and `post` throw `casty::error` with unavailable. The connection is then useless.
///
/// @thread  One at a time.
class http_client {
 public:
  using headers = std::vector<std::string>;  // each is NAME: VALUE

  explicit http_client(http_tls_files files);
  ~http_client();

  /// Reads the files, and checks that the certificate of the server has the name of the host.
  /// While the files are unusable, as in the middle of a renewal, their last content counts.
  ///
  /// @param addresses  Of the endpoint: see `net::connect_to_any`.
  void connect(const http_endpoint& endpoint, const std::vector<std::string>& addresses,
               duration timeout);
  void close() noexcept;
  /// The address that has accepted the connection, also after a failure. Empty if there is none.
  [[nodiscard]] std::string address() const;

  [[nodiscard]] http_reply post(const std::string& target, const std::string& json,
                                const headers& more, duration timeout);

 private:
  struct parts;
  struct loaded_files;

  http_tls_files files_;
  std::unique_ptr<loaded_files> loaded_;
  std::unique_ptr<parts> parts_;
};

}  // namespace casty::consensus
