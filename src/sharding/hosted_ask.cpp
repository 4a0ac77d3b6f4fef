#include "casty/sharding/detail/hosted_ask.hpp"

#include <memory>
#include <string>
#include <utility>

#include "casty/sharding/hosting.hpp"
#include "cluster/services/node_services.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/repeated_request.hpp"

namespace casty::detail {

void share_hosted_flag(system_services* system, std::string_view type, hosted_flag& flag) {
  flag = static_cast<cluster::node_shards&>(shards_of(system)).hosted().flag_of(std::string(type));
}

bool is_hosted_shard(system_services* system, const actor_handle& shard) {
  hosted_flag flag;
  share_hosted_flag(system, type_of_shard(shard), flag);
  return *flag;
}

void start_hosted_ask(ask_state* ask, const actor_handle& shard, const std::string& id,
                      sender_kind sender, const retry_descriptor& type, void* request) {
  auto sent = std::make_unique<repeated_request>(type, id, seal_moved(*type.parcel, request),
                                                 default_request_deadline);
  set_timeout(ask, sent->deadline);
  sent->sender = sender;
  sent->is_ordinary = !sent->is_urgent;
  sent->replaces_plain_ask = true;
  start_request(shard, std::move(sent));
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

}  // namespace casty::detail
