/// @file
/// Bytes and numbers as hexadecimal digits, and bytes in percent-encoding.
#pragma once

#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>

#include <boost/algorithm/hex.hpp>

namespace casty::detail {

/// Two digits for each byte, in lower case.
inline void append_hex(std::string& to, std::string_view bytes) {
  to.resize(to.size() + (2 * bytes.size()));
  boost::algorithm::hex_lower(bytes, to.data() + to.size() - (2 * bytes.size()));
}

/// Sixteen digits, in lower case.
[[nodiscard]] std::string hex_of_number(std::uint64_t number);

/// Boost.URL could do that, but from Boost 1.83 on, it must be linked.
///
/// @param is_plain  Gets each byte, and returns true if it stands for itself.
template <class IsPlain>
[[nodiscard]] std::string percent_encoded(std::string_view text, const IsPlain& is_plain) {
  std::string encoded;
  for (const char each : text) {
    if (is_plain(each)) {
      encoded += each;
    } else {
      boost::algorithm::hex(&each, &each + 1, std::back_inserter(encoded += '%'));
    }
  }
  return encoded;
}

}  // namespace casty::detail
