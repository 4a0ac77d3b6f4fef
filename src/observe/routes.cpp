#include "observe/routes.hpp"

#include <algorithm>
#include <exception>
#include <string>

#include "observe/json_text.hpp"
#include "page_files.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty::observe {

namespace {

constexpr std::string_view json_type = "application/json";

std::string path_in(const http_request& request) {
  return request.target.substr(0, request.target.find('?'));
}

// Anybody learns the reason, but only an allowed request gets the text, which may name other nodes.
http_response health_response(const std::optional<finding>& obstacle, bool is_allowed) {
  if (!obstacle) {
    return {200, "ok\n"};
  }
  std::string body;
  detail::append_printable(body, obstacle->kind + (is_allowed ? ": " + obstacle->text : ""));
  return {503, body + '\n'};
}

http_response response_to(const http_request& request, inspector& views,
                          const access_rules& rules) {
  const std::string path = path_in(request);
  const std::optional<http_response> refusal = rules.refusal_of(request);
  if (path == "/alive" || path == "/ready") {
    return health_response(path == "/alive" ? views.check_alive() : views.check_ready(), !refusal);
  }
  if (const auto* const file = std::ranges::find(page_files, path, &page_file::path);
      file != page_files.end()) {
    return {200, std::string(file->content), file->content_type};
  }
  if (refusal) {
    return *refusal;
  }
  if (path == "/metrics") {
    return {200, to_prometheus(metrics_of(views.system())),
            "text/plain; version=0.0.4; charset=utf-8"};
  }
  return {200, views.view(query(request.target)), json_type};
}

}  // namespace

http_handler routes_to(inspector& views, const access_rules& rules) {
  const auto lane_of = [rules](const http_request& request) -> std::optional<lane> {
    const std::string path = path_in(request);
    const bool is_allowed = !rules.refusal_of(request);
    if (path == "/ready" || (is_allowed && path == "/metrics")) {
      return lane::checks;
    }
    return is_allowed && path.starts_with("/api/") ? std::optional(lane::inspections)
                                                   : std::nullopt;
  };
  const auto reply = [&views, rules](const http_request& request) -> http_response {
    try {
      return response_to(request, views, rules);
    } catch (const query_failure& failed) {
      return {failed.status, json_object({{"error", json_string(failed.reason)}}), json_type};
    } catch (const std::exception& failed) {
      return {500, json_object({{"error", json_string(failed.what())}}), json_type};
    }
  };
  return {lane_of, reply};
}

}  // namespace casty::observe
