#include "observe/http_syntax.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/beast/core/string.hpp>
#include <boost/beast/http/status.hpp>

#include "core/utc_time.hpp"
#include "observe/access.hpp"

namespace casty::observe {

namespace {

namespace beast = boost::beast::http;
using boost::beast::iequals;

void join_line(std::string& list, std::string_view line) {
  list.append(list.empty() ? "" : ", ").append(line);
}

// Other values are ignored, because some clients put their charset into Content-Encoding.
bool is_compression(std::string_view coding) {
  constexpr std::array names = {"gzip", "x-gzip", "deflate", "compress", "br", "zstd"};
  return std::ranges::any_of(names, [coding](const char* each) { return iequals(coding, each); });
}

// Beast takes an unknown coding for a request without a body.
std::optional<http_refusal> check_transfer_codings(std::string_view codings, unsigned version) {
  if (version < 11) {
    return http_refusal{400, "bad_request", "HTTP/1.0 has no Transfer-Encoding"};
  }
  if (iequals(codings, "chunked")) {
    return std::nullopt;
  }
  const bool is_framed = iequals(codings.substr(codings.find_last_of(", \t") + 1), "chunked");
  return http_refusal{is_framed ? 501U : 400U, "bad_request",
                      "the only supported Transfer-Encoding is chunked"};
}

void clear_headers(request_head& head) {
  for (std::string* const each : {&head.access.host, &head.access.authorization, &head.content_type,
                                  &head.accept, &head.if_match, &head.if_none_match}) {
    each->clear();
  }
  head.keys.clear();
  head.callers.clear();
}

}  // namespace

std::optional<http_refusal> read_head(const beast::request_header<>& header,
                                      const http_server_options& options, request_head& head) {
  clear_headers(head);
  head.method.assign(std::string_view(header.method_string()));
  head.access.target.assign(std::string_view(header.target()));
  unsigned hosts = 0;
  std::optional<std::string> codings;
  for (const auto& line : header) {
    const std::string_view value = line.value();
    const beast::field name = line.name();
    if (iequals(line.name_string(), options.caller_header)) {
      head.callers.emplace_back(value);
    }
    if (name == beast::field::host) {
      ++hosts;
      head.access.host = value;
    } else if (name == beast::field::authorization && head.access.authorization.empty()) {
      head.access.authorization = value;
    } else if (name == beast::field::content_type && head.content_type.empty()) {
      head.content_type = value;
    } else if (name == beast::field::accept) {
      join_line(head.accept, value);
    } else if (name == beast::field::if_match) {
      join_line(head.if_match, value);
    } else if (name == beast::field::if_none_match) {
      join_line(head.if_none_match, value);
    } else if (name == beast::field::transfer_encoding) {
      join_line(codings ? *codings : codings.emplace(), value);
    } else if (name == beast::field::content_encoding && head.has_body && is_compression(value)) {
      return http_refusal{415, "bad_content_type", "send the body without a Content-Encoding"};
    } else if (iequals(line.name_string(), "Idempotency-Key")) {
      head.keys.emplace_back(value);
    }
  }
  const bool lacks_host = hosts == 0 && header.version() >= 11 && !options.serves_probes;
  if (lacks_host || hosts > 1 || head.access.host.find_first_of(" \t/\\?#@") != std::string::npos) {
    return http_refusal{400, "bad_request", "the request needs exactly one valid header Host"};
  }
  if (!head.access.target.starts_with('/')) {
    head.access = with_relative_target(std::move(head.access));
  }
  return codings ? check_transfer_codings(*codings, header.version()) : std::nullopt;
}

std::string http_date(duration wall_time) {
  return detail::utc_text(wall_time.count() / 1'000'000'000, "{:%a, %d %b %Y %T} GMT");
}

std::string response_text(const http_response& response, response_framing framing,
                          const http_server_options& options, std::string_view date) {
  constexpr std::size_t usual_head_bytes = 320;
  const unsigned status = response.status;
  const bool has_content = status != 204 && status != 304;
  const std::string_view body =
      has_content && !framing.omits_body ? std::string_view(response.body) : std::string_view();
  std::string text;
  text.reserve(usual_head_bytes + options.headers.size() + response.headers.size() + body.size());
  const auto add_if = [&text](bool applies, std::string_view name, std::string_view value) {
    if (applies) {
      text.append(name).append(": ").append(value).append("\r\n");
    }
  };
  const std::string_view reason = beast::obsolete_reason(beast::int_to_status(status));
  text.append("HTTP/1.1 ").append(std::to_string(status)).append(" ").append(reason).append("\r\n");
  const std::string_view type = status < 400 ? options.content_type : options.error_content_type;
  add_if(has_content, "Content-Type", response.content_type.empty() ? type : response.content_type);
  add_if(has_content && framing.end == response_framing::ending::length, "Content-Length",
         std::to_string(response.body.size()));
  add_if(framing.end == response_framing::ending::last_chunk, "Transfer-Encoding", "chunked");
  add_if(status == 401, "WWW-Authenticate", "Bearer");
  add_if(status == 405, "Allow", response.allowed_method);
  // Some clients retry by themselves after this header, which would hide a failed health check.
  add_if(status == 503 && !options.serves_probes &&
             response.headers.find("Retry-After:") == std::string::npos,
         "Retry-After", "1");
  add_if(!framing.keeps_alive, "Connection", "close");
  text.append("Date: ").append(date).append("\r\nCache-Control: ").append(response.cache_control);
  text.append("\r\nX-Content-Type-Options: nosniff\r\n");
  text.append(options.headers).append(response.headers).append("\r\n").append(body);
  return text;
}

}  // namespace casty::observe
