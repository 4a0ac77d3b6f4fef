/// @file
/// Decides where the HTTP server listens, and which requests may see the system.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "observe/http_message.hpp"

namespace casty::observe {

/// For errors.
struct server_words {
  std::string name = "observer";
  std::string options = "[observe], or in observer_options";
};

/// The host in an absolute target replaces the header Host (RFC 9112, 3.2.2). Browsers send such
/// targets only to proxies, so a foreign site cannot choose the host in this way.
[[nodiscard]] http_request with_relative_target(http_request request);

class access_rules {
 public:
  /// @param token_file  Empty: none.
  /// @param allowed_hosts  Names that the header Host may have besides the loopback.
  /// @throws  `casty::error` with bad_argument, or with unavailable if the file cannot be read.
  access_rules(const std::string& host, const std::string& token_file,
               const server_words& server = {}, std::vector<std::string> allowed_hosts = {});

  /// The IP address of the host.
  [[nodiscard]] const std::string& address() const noexcept { return address_; }
  /// Nothing if the request is allowed.
  [[nodiscard]] std::optional<http_response> refusal_of(const http_request& request) const;

 private:
  std::string address_;
  std::string token_;
  std::vector<std::string> allowed_hosts_;
  std::string host_refusal_ = "without token_file, the header Host must name the loopback";
};

}  // namespace casty::observe
