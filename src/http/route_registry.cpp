#include "http/route_registry.hpp"

#include <string>
#include <utility>

#include "runtime/services/system_services.hpp"

namespace casty::http {

namespace {

// A program need not declare its start, so the start also ends after a pause in its calls of
// `expose`. Between two calls, it may host a type, unless it has declared its start before.
constexpr duration expose_pause_max = duration::seconds(30);
constexpr duration expose_pause_after_start_max = duration::seconds(1);

}  // namespace

std::uint64_t route_registry::start_declarations() const noexcept {
  const detail::node_link* const node = system_->node.load(std::memory_order_acquire);
  return node == nullptr ? 0 : node->start_declarations.load();
}

void route_registry::add(const std::vector<route>& routes) {
  state_.change([&](state& current) {
    route_table grown = *current.table;
    for (const route& each : routes) {
      const std::string message(each.forms->root()->label);
      if (!grown.try_emplace({each.type, message}, std::make_shared<const route>(each)).second) {
        throw error(errc::name_taken,
                    "the gateway has the route /" + each.type + "/ID/" + message + " already");
      }
    }
    if (current.table->empty()) {
      current.earlier_declarations = start_declarations();
    }
    current.table = std::make_shared<const route_table>(std::move(grown));
    current.last_addition = system_->now();
  });
}

std::shared_ptr<const route> route_registry::find(const route_table::key_type& names) const {
  // In this order, the table has each route that the program has added before its declaration.
  const std::uint64_t declarations = start_declarations();
  const state current = state_.get();
  if (const auto found = current.table->find(names); found != current.table->end()) {
    return found->second;
  }
  const duration pause_max = declarations == 0 ? expose_pause_max : expose_pause_after_start_max;
  if (current.table->empty() || (declarations <= current.earlier_declarations &&
                                 system_->now() < current.last_addition + pause_max)) {
    throw starting_problem();
  }
  throw no_route_problem();
}

problem starting_problem() {
  return {503, "starting", "the gateway is starting, and does not have this route yet"};
}

problem no_route_problem() {
  return {404, "no_route", "a route is /TYPE/ID/Message; /openapi.json lists them"};
}

}  // namespace casty::http
