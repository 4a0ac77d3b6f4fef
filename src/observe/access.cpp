#include "observe/access.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include <boost/asio/ip/address.hpp>
#include <boost/beast/core/string.hpp>

#include "casty/core/error.hpp"
#include "config/secret_file.hpp"
#include "core/reject_if.hpp"

namespace casty::observe {

namespace {

constexpr std::size_t token_bytes_min = 16;
constexpr std::size_t token_bytes_max = 1024;

std::optional<boost::asio::ip::address> ip_address_of(std::string host) {
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  boost::system::error_code invalid;
  const auto address = boost::asio::ip::make_address(
      boost::beast::iequals(host, "localhost") ? "127.0.0.1" : host, invalid);
  return invalid ? std::nullopt : std::optional(address);
}

// In "localhost:1@example.org", the loopback is only the name of a user.
std::string_view name_in(std::string_view host_header) {
  if (host_header.find('@') != std::string_view::npos) {
    return {};
  }
  return host_header.ends_with(']') ? host_header : host_header.substr(0, host_header.rfind(':'));
}

bool names_loopback(std::string_view name) {
  const auto address = ip_address_of(std::string(name));
  return address && address->is_loopback();
}

// A name with a scheme, a port or a wildcard would never match.
void check_allowed_host(const std::string& name) {
  reject_if(
      name.empty() || name_in(name) != name || name.find_first_of("/*, ") != std::string::npos,
      "allowed_hosts has '" + name +
          "'; list each name in full, without a scheme or port, such as shop.example");
}

std::string read_token(const std::string& path) {
  std::string text = detail::read_secret_file("token_file", path);
  const auto is_visible = [](char letter) { return letter > ' ' && letter <= '~'; };
  reject_if(text.size() > token_bytes_max || text.size() < token_bytes_min ||
                !std::ranges::all_of(text, is_visible),
            "token_file '" + path +
                "' must contain one word of 16 to 1,024 ASCII characters; `openssl rand -hex "
                "16` prints one");
  return text;
}

// The time depends only on the size of the token.
bool equals_in_constant_time(std::string_view given, std::string_view token) noexcept {
  std::size_t difference = given.size() ^ token.size();
  for (std::size_t at = 0; at < token.size(); ++at) {
    difference |= static_cast<unsigned char>(token[at] ^ (at < given.size() ? given[at] : '\0'));
  }
  return difference == 0;
}

}  // namespace

http_request with_relative_target(http_request request) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (request.target.starts_with('/')) {
      break;
    }
    if (boost::beast::iequals(request.target.substr(0, scheme.size()), std::string(scheme))) {
      const std::string rest = request.target.substr(scheme.size());
      request.host = rest.substr(0, rest.find_first_of("/?"));
      const std::string path = rest.substr(request.host.size());
      request.target = path.starts_with('/') ? path : '/' + path;
    }
  }
  return request;
}

access_rules::access_rules(const std::string& host, const std::string& token_file,
                           const server_words& server, std::vector<std::string> allowed_hosts)
    : allowed_hosts_(std::move(allowed_hosts)) {
  std::ranges::for_each(allowed_hosts_, check_allowed_host);
  host_refusal_ += server.name == "gateway" ? ", or one of allowed_hosts in http_options\n" : "\n";
  const auto address = ip_address_of(host);
  if (!address) {
    throw error(errc::bad_argument, "the host '" + host + "' of the " + server.name +
                                        " is not an IP address, such as 0.0.0.0");
  }
  reject_if(token_file.empty() && !address->is_loopback(),
            "others can reach the " + server.name + " at " + host + ": set token_file in " +
                server.options);
  address_ = address->to_string();
  token_ = token_file.empty() ? "" : read_token(token_file);
}

// Without the check of the host, a foreign site could point its own name at the loopback, and read
// the system through the browser of an operator.
std::optional<http_response> access_rules::refusal_of(const http_request& request) const {
  if (token_.empty()) {
    const std::string_view name = name_in(request.host);
    const auto matches = [name](const std::string& each) {
      return boost::beast::iequals(each, name);
    };
    if (std::ranges::any_of(allowed_hosts_, matches) || names_loopback(name)) {
      return std::nullopt;
    }
    return http_response{403, host_refusal_};
  }
  const std::string scheme = "Bearer ";
  const std::string& header = request.authorization;
  const std::size_t token_at = header.find_first_not_of(' ', scheme.size());
  if (token_at != std::string::npos &&
      boost::beast::iequals(header.substr(0, scheme.size()), scheme) &&
      equals_in_constant_time(std::string_view(header).substr(token_at), token_)) {
    return std::nullopt;
  }
  return http_response{401, "send the header `Authorization: Bearer TOKEN`\n"};
}

}  // namespace casty::observe
