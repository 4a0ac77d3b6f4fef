#include "casty/sharding/detail/hosted_ask.hpp"

#include <string>
#include <utility>

#include "casty/sharding/hosting.hpp"
#include "cluster/services/node_services.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

void share_hosted_flag(system_services* system, std::string_view type, hosted_flag& flag) {
  flag = static_cast<cluster::node_shards&>(shards_of(system)).hosted().flag_of(std::string(type));
}

bool is_hosted_shard(system_services* system, const actor_handle& shard) {
  hosted_flag flag;
  share_hosted_flag(system, type_of_shard(shard), flag);
  return *flag;
}

void start_hosted_ask(ask_state* ask, const actor_handle& shard,
                      std::unique_ptr<repeated_request> request, sender_kind sender,
                      bool is_urgent) {
  set_timeout(ask, request->deadline);
  request->sender = sender;
  request->is_urgent = is_urgent;
  request->is_ordinary = !is_urgent;
  request->replaces_plain_ask = true;
  start_request(shard, std::move(request));
}

void log_single_attempt(const actor_handle& shard, std::string_view request,
                        std::atomic<bool>& is_logged) noexcept {
  if (is_logged.exchange(true)) {
    return;
  }
  use_system_of(*home_of(shard.actor), [request](system_services& system) {
    system.log.write(log_level::warning,
                     "a request is not retried, because casty cannot copy it, or is not sure of "
                     "that; make it copyable and ask through exactly_once() of the ref, or ask "
                     "through at_most_once() if one attempt is enough",
                     {{"request", request}});
  });
}

void repeated_request::fail(errc failure, failure_facts facts) const noexcept {
  if (const ask_state* const caller = ask()) {
    fail_ask(caller, failure, facts, reason_scope::current());
  }
}

duration repeated_request::extend_deadline() noexcept {
  const ask_state* const caller = ask();
  if (deadline != default_request_deadline || caller == nullptr) {
    return {};
  }
  const duration timeout = timeout_of(caller);
  if (timeout <= unpack_timeout(pack_timeout(deadline))) {  // both are rounded up
    return {};
  }
  return timeout - std::exchange(deadline, timeout);
}

}  // namespace casty::detail
