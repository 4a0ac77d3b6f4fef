#include "casty/observe/observer.hpp"

#include <utility>

#include "observe/journal_views.hpp"
#include "observe/station.hpp"
#include "runtime/services/node_link.hpp"
#include "runtime/services/system_services.hpp"

namespace casty {

struct observer::parts {
  const detail::system_services* system = nullptr;
  std::shared_ptr<observe::station> station;
  std::shared_ptr<observe::http_server> http;
};

observer::observer(actor_system& system, const observer_options& options)
    : parts_(std::make_unique<parts>()) {
  parts_->system = detail::services_of(system);
  parts_->station = observe::station::of_system(system);
  parts_->http = parts_->station->serve_http(options);
}

observer::~observer() { parts_->station->forget(this); }

std::uint16_t observer::port() const noexcept {
  return parts_->http == nullptr ? 0 : parts_->http->port();
}

void observer::set_ready(bool is_ready) {
  const detail::node_link* const node = parts_->system->node.load(std::memory_order_acquire);
  if (is_ready && node != nullptr) {
    node->program_started();
  }
  parts_->station->views().conditions().set_ready(this, is_ready);
}

void observer::add_condition(std::string name, std::function<bool()> holds) {
  parts_->station->views().conditions().add_condition(this, std::move(name), std::move(holds));
}

bool observer::responds(const journal& store, duration timeout) const {
  return observe::journal_responds(parts_->station->views().system(), store, timeout);
}

void observer::add(const journal& store, const std::string& name) {
  parts_->station->add_journal(this, store, name);
}

}  // namespace casty
