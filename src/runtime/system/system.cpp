#include "casty/runtime/system.hpp"

#include <new>
#include <utility>

#include "runtime/actor/death_watch.hpp"
#include "runtime/system/engine.hpp"

namespace casty {

const char detail::CASTY_STANDARD_LAYOUT = 0;

detail::system_services* detail::services_of(actor_system& system) noexcept {
  return system.services_;
}

void detail::publish_actor(system_services* system, const actor_handle& actor,
                           const void* protocol) {
  if (node_link* const node = system->node.load(std::memory_order_acquire)) {
    node->publish(actor, protocol);
  }
}

actor_system::actor_system(const system_options& options) : actor_system(options, platform{}) {}

actor_system::actor_system(const system_options& options, const platform& platform)
    : services_(new detail::engine(options, platform)) {
  static_assert(sizeof(actor_system) == sizeof(services_->facade));
  ::new (services_->facade) actor_system(services_);  // never destroyed: it owns nothing
}

actor_system::~actor_system() {
  // An actor of another system may own this system, and destroy it in its turn.
  const detail::worker* const caller = detail::worker::current();
  const detail::non_worker_scope scope;
  detail::engine& engine = engine_of(*services_);
  (void)engine.terminate(engine.shutdown_deadline);
  if (engine.has_ended()) {
    delete &engine;
  } else {  // a thread may still use the engine, so a leak is better than freed memory
    engine.outlast_handlers(caller);
    engine.report_losses();  // of the workers that have missed the deadline
  }
}

std::string_view actor_system::name() const noexcept { return services_->name; }

bool actor_system::drain(duration deadline) { return engine_of(*services_).drain(deadline); }

bool actor_system::terminate(duration deadline) {
  return engine_of(*services_).terminate(deadline);
}

bool actor_system::terminate() { return terminate(engine_of(*services_).shutdown_deadline); }

termination_hook detail::add_termination_hook(system_services* system, std::string_view name,
                                              termination_call call) {
  return engine_of(*system).hooks->add(name, std::move(call));
}

bool actor_system::is_terminating() const noexcept {
  return services_->is_terminating.load(std::memory_order_acquire);
}

bool actor_system::run_until_signal() { return engine_of(*services_).run_until_signal(); }

void actor_system::request_termination() noexcept { engine_of(*services_).request_termination(); }

future<terminated> actor_system::when_stopped(const any_ref& actor) {
  return detail::ask_access::make<future<terminated>>(
      detail::watch_with_future(*services_, detail::actor_handle(actor)));
}

actor_system::message_counts actor_system::counts() const noexcept {
  return pool_of(*services_).totals();
}

}  // namespace casty
