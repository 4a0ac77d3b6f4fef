/// @file
/// The time that is left until the certificates of a node expire.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace casty::net {

enum class certificate_role : std::uint8_t { node, intermediate, authority };

struct certificate_expiry {
  static constexpr std::int64_t hour = 3600;
  static constexpr std::int64_t day = 24 * hour;

  /// Automatic issuers commonly renew when a half or a third of the lifetime is left. The warning
  /// begins later, so that a short-lived certificate only causes it if its renewal has failed.
  [[nodiscard]] bool is_due() const noexcept {
    return has_expired() || seconds_left < std::min(30 * day, lifetime_seconds / 4);
  }
  [[nodiscard]] bool has_expired() const noexcept { return seconds_left <= 0; }
  [[nodiscard]] std::string time_left() const {
    if (seconds_left >= 2 * day) {
      return std::to_string(seconds_left / day) + " days";
    }
    if (seconds_left >= 2 * hour) {
      return std::to_string(seconds_left / hour) + " hours";
    }
    return seconds_left >= 120 ? std::to_string(seconds_left / 60) + " minutes"
                               : std::to_string(seconds_left) + " s";
  }

  certificate_role role = certificate_role::node;
  std::string subject = {};  // in quotes; empty: it has none
  std::int64_t seconds_left = 0;
  std::int64_t lifetime_seconds = 0;
};

struct certificate_status {
  std::vector<certificate_expiry> chain = {};  // in use, from the node to its authority
  std::string reload_failure = {};             // why changed files are not in use
  std::string refusal = {};  // why peers refuse the certificate in use, unless it has expired
};

}  // namespace casty::net
