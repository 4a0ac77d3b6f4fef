#include "observe/routes.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <utility>

#include "observe/json_text.hpp"
#include "page_files.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty::observe {

namespace {

constexpr std::string_view json_type = "application/json";
constexpr std::string_view plain_text_type = "text/plain; charset=utf-8";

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
  if (path == "/ready") {
    views.conditions().note_probe();
  }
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

class observer_service final : public http_service,
                               public std::enable_shared_from_this<observer_service> {
 public:
  observer_service(io_threads& threads, inspector& views, access_rules rules)
      : threads_(threads), views_(views), rules_(std::move(rules)) {}

  std::optional<http_response> admit(std::uint64_t /*connection*/,
                                     const request_head& head) override {
    if (head.method != "GET" && head.method != "HEAD") {
      return http_response{.status = 405,
                           .body = "this server only knows GET and HEAD\n",
                           .allowed_method = "GET, HEAD"};
    }
    if (head.has_body) {
      return http_response{413, "a request cannot have a body\n"};
    }
    return std::nullopt;
  }

  http_result serve(const request_head& head, std::string_view /*body*/,
                    const http_responder& responder) override {
    const std::optional<lane> chosen = lane_of(head.access);
    if (!chosen) {
      return reply(head.access);
    }
    const auto work = [self = shared_from_this(), request = head.access, responder] {
      responder.respond(self->reply(request));
    };
    threads_.offload(*chosen, work, [] {});
    return deferred_response();
  }

  http_response explain(const http_refusal& refusal) const override {
    return {refusal.status, refusal.detail + '\n'};
  }

 private:
  // Nothing: the reply is made at once.
  [[nodiscard]] std::optional<lane> lane_of(const http_request& request) const {
    const std::string path = path_in(request);
    const bool is_allowed = !rules_.refusal_of(request);
    if (path == "/ready" || (is_allowed && path == "/metrics")) {
      return lane::checks;
    }
    return is_allowed && path.starts_with("/api/") ? std::optional(lane::inspections)
                                                   : std::nullopt;
  }

  [[nodiscard]] http_response reply(const http_request& request) const {
    try {
      return response_to(request, views_, rules_);
    } catch (const query_failure& failed) {
      return {failed.status, json_object({{"error", json_string(failed.reason)}}), json_type};
    } catch (const std::exception& failed) {
      return {500, json_object({{"error", json_string(failed.what())}}), json_type};
    }
  }

  io_threads& threads_;
  inspector& views_;
  access_rules rules_;
};

}  // namespace

std::shared_ptr<http_server> serve_routes(io_threads& threads, inspector& views,
                                          const access_rules& rules, std::uint16_t port) {
  const http_server_options options{
      .name = "observer",
      .host = rules.address(),
      .port = port,
      .connections_max = 16,
      .body_bytes_max = UINT64_MAX,  // the service refuses each body before it is read
      .timeout_seconds = 5,
      .serves_probes = true,
      .content_type = plain_text_type,
      .error_content_type = plain_text_type,
      .headers =
          "Content-Security-Policy: default-src 'self'; frame-ancestors 'none'\r\n"
          "Referrer-Policy: no-referrer\r\n"};
  auto server = std::make_shared<http_server>(
      threads, *detail::services_of(views.system())->platform.clock, options);
  server->start(std::make_shared<observer_service>(threads, views, rules));
  return server;
}

}  // namespace casty::observe
