#include "casty/sharding/detail/hosted_ask.hpp"

#include <string>
#include <utility>

#include "casty/sharding/hosting.hpp"
#include "cluster/services/node_services.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/failure_reasons.hpp"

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
  request->avoids_backlog = !is_urgent;
  request->replaces_plain_ask = true;
  start_request(shard, std::move(request));
}

void repeated_request::fail(errc failure) const noexcept {
  if (const ask_state* const caller = ask()) {
    fail_with_reason(caller, failure, reason_scope::current());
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
