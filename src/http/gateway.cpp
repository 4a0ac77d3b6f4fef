#include "casty/http/gateway.hpp"

#include "cluster/services/node_services.hpp"
#include "core/containers.hpp"
#include "core/reject_if.hpp"
#include "http/dispatcher.hpp"
#include "http/rejections.hpp"
#include "http/server.hpp"
#include "runtime/services/system_services.hpp"

namespace casty {

namespace {

// A field behind the `reply_to` counts as added later. If all fields are there, the author has more
// likely put the `reply_to` first without a thought.
void warn_of_omittable_zero(detail::system_services& system, const http::route& added) try {
  const wire::form& request = *added.forms->root();
  if (added.typed.first_zero_field == nullptr || !added.options.applies_defaults) {
    return;
  }
  const std::size_t position = added.typed.first_zero_field();
  if (position < request.words.size() && wire::may_be_omitted(request, position, added.omitted())) {
    system.log.write(
        log_level::warning,
        "callers may omit a field of this request, which is then zero or empty; move "
        "the field before the reply_to, or make it a std::optional",
        {{"type", added.type}, {"message", request.label}, {"field", request.words[position]}});
  }
} catch (const error&) {
  return;  // the request has a required field, so it has no blank value
}

}  // namespace

struct http_gateway::parts {
  parts(actor_system& system, const http_options& options)
      : services(*detail::services_of(system)),
        transfers(detail::cluster_services_of(node_of(system)).transfers),
        requests(system, options),
        listener(system, requests, options) {}

  detail::system_services& services;
  cluster::node_transfers& transfers;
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
  if (!options.is_event_sourced) {
    parts_->transfers.declare_without_events(std::string(type));
  }
  for (const http::route& each : added) {
    warn_of_omittable_zero(parts_->services, each);
  }
}

}  // namespace casty
