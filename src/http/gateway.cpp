#include "casty/http/gateway.hpp"

#include "core/containers.hpp"
#include "core/reject_if.hpp"
#include "http/dispatcher.hpp"
#include "http/rejections.hpp"
#include "http/server.hpp"

namespace casty {

struct http_gateway::parts {
  parts(actor_system& system, const http_options& options)
      : requests(system, options), listener(system, requests, options) {}

  http::dispatcher requests;
  http::server listener;
};

http_gateway::http_gateway(actor_system& system, const http_options& options) {
  (void)node_of(system);  // throws for a system without a cluster
  parts_ = std::make_unique<parts>(system, options);
}

http_gateway::~http_gateway() = default;

std::uint16_t http_gateway::port() const noexcept { return parts_->listener.port(); }

std::string http_gateway::openapi() const { return parts_->requests.openapi(); }

void http_gateway::add(std::string_view type, const std::vector<detail::http_route>& routes,
                       const detail::http_target& target, const expose_options& options) {
  detail::check_deadline(options.deadline);
  reject_if(!options.is_event_sourced && (options.requires_key || target.shards == nullptr),
            "a type that is not event-sourced has no keys, and is exposed by its sharded_ref");
  std::vector<detail::http_route> usable = routes;
  std::erase_if(usable, [](const detail::http_route& each) { return each.ask_once == nullptr; });
  const auto added = transformed(usable, [&](const detail::http_route& each) {
    return http::route{std::string(type), each, target, options,
                       wire::detail::make_forms(each.request.description, *each.request.names)};
  });
  http::check_statuses(options.statuses, added);
  parts_->requests.add(added);
}

}  // namespace casty
