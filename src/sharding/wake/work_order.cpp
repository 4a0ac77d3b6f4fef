// Sends the order of an operator to the owner of its entity.
#include <span>
#include <utility>

#include "casty/cluster/system.hpp"
#include "casty/sharding/entity_ref.hpp"
#include "cluster/services/entity_orders.hpp"
#include "core/error_detail.hpp"
#include "core/reject_if.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/storage/type_storage.hpp"
#include "sharding/wake/task_parcel.hpp"

namespace casty::cluster {

namespace {

constexpr duration work_order_timeout = duration::seconds(20);
constexpr unsigned attempts_max = 5;

std::string text_of_failed_order(errc failure) {
  switch (failure) {
    case errc::not_event_sourced:
      return "only an event-sourced entity has events, reminders and deliveries";
    case errc::start_failed:
      return "the entity cannot start; see the log of its owner, and: casty journal events ID";
    case errc::schema_mismatch:
      return "the owner runs casty 0.4, or cannot read the events of the entity";
    case errc::bad_argument:
      return "the id of a singleton is the name of its type";
    case errc::timeout:
      return "the entity has not replied within 20 s, and may still do it; see: casty top";
    default:
      return "the entity was not reached (" + std::string(to_string(failure)) + "); try again";
  }
}

void end_order(const work_order& order, const result<detail::call_result>& reply) {
  if (!reply) {
    order.done({reply.error(), text_of_failed_order(reply.error())}, {});
    return;
  }
  journal_status status{reply->failure, reply->reason};
  detail::work_listing listing;
  try {
    if (!status.failed()) {
      listing = wire::detail::decode_with<detail::work_listing>(
          std::as_bytes(std::span(reply->reason)), wire::missing_fields::defaulted,
          wire::detail::origin::storage);
    }
  } catch (const error& unreadable) {
    status = {unreadable.code(), std::string(detail::detail_of(unreadable))};
  }
  order.done(status, listing);
}

// An entity whose start fails leaves the order in its mailbox. Its shard then knows the reason.
void send_order(detail::system_services* system, const detail::actor_handle& shard,
                work_order order, unsigned attempts_left) {
  detail::ask_state* const block = detail::open_ask_for<detail::call_result>(system);
  auto asked = detail::ask_access::make<future<detail::call_result>>(block);
  sharding::send_task(shard, order.id,
                      {detail::operator_task{order.action, order.item},
                       {},
                       detail::reply_access::make<detail::call_result>(block)});
  std::move(asked)
      .within(work_order_timeout)
      .then([=, order = std::move(order)](const result<detail::call_result>& reply) {
        if (!reply && reply.error() == errc::dead_target && attempts_left > 1) {
          send_order(system, shard, order, attempts_left - 1);
        } else {
          end_order(order, reply);
        }
      });
}

}  // namespace

void start_work_order(clustered_actor_system& node, work_order order) {
  detail::check_entity_id(order.id);
  detail::shard_directory& directory = detail::shards_of(node);
  const auto storage = sharding::find_storage(directory, order.type);
  reject_if(storage == nullptr || storage->layout().is_data,
            "this node has not spawned the type '" + order.type + "'");
  const detail::actor_handle shard = sharding::find_shard_actor(directory, order.type, order.id);
  send_order(detail::services_of(node), shard, std::move(order), attempts_max);
}

}  // namespace casty::cluster
