#include "net/transport/host_and_port.hpp"

#include <algorithm>
#include <cstddef>

#include <boost/asio/ip/address_v6.hpp>

#include "casty/core/error.hpp"
#include "os/sockets.hpp"

namespace casty::net {

host_and_port parts_of(const std::string& address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string::npos || colon == 0 || colon + 1 == address.size()) {
    throw error(errc::bad_argument, "'" + address + "' is not a valid address; use HOST:PORT");
  }
  std::string host = address.substr(0, colon);
  if (host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  // Nodes store the addresses that others send.
  constexpr std::size_t host_bytes_max = 255;
  constexpr std::size_t port_bytes_max = 5;
  if (address.size() - colon - 1 > port_bytes_max ||
      address.find_first_not_of("0123456789", colon + 1) != std::string::npos) {
    throw error(errc::bad_argument,
                "'" + address.substr(0, host_bytes_max) + "' has no valid port; use HOST:PORT");
  }
  if (host.size() > host_bytes_max || host.empty() || host.front() == '.' ||
      host.find('\0') != std::string::npos) {
    throw error(errc::bad_argument, "'" + address + "' has no valid host; use HOST:PORT");
  }
  return {host, address.substr(colon + 1)};
}

namespace {

// The zone of an IPv6 address is the name of an interface, in which case matters.
std::string canonical_host(std::string host) {
  const std::size_t zone = std::min(host.find('%'), host.size());
  boost::system::error_code is_no_number;
  const auto number = boost::asio::ip::make_address_v6(host.substr(0, zone), is_no_number);
  if (!is_no_number) {
    return "[" + number.to_string() + host.substr(zone) + "]";
  }
  for (char& letter : host) {
    letter = letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
  }
  return host;
}

}  // namespace

std::string canonical_address(const std::string& address) {
  try {
    const host_and_port parts = parts_of(address);
    return canonical_host(parts.host) + ":" + std::to_string(std::stoul(parts.port));
  } catch (const error&) {
    return address;
  }
}

bool is_same_address(const std::string& one, const std::string& other) {
  return one == other || canonical_address(one) == canonical_address(other);
}

bool is_loopback(const std::string& host) {
  return canonical_host(host) == "localhost" || os::is_loopback_number(host);
}

}  // namespace casty::net
