// Sends the order of an operator to the owner of its entity.
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "casty/sharding/entity_ref.hpp"
#include "cluster/services/entity_orders.hpp"
#include "cluster/services/node_services.hpp"
#include "cluster/state/list_text.hpp"
#include "core/error_detail.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/storage/type_storage.hpp"
#include "sharding/wake/task_parcel.hpp"

namespace casty::cluster {

namespace {

constexpr unsigned attempts_max = 5;

std::string text_of_failed_order(errc failure) {
  switch (failure) {
    case errc::not_event_sourced:
      return "only an event-sourced entity has events, reminders and deliveries";
    case errc::start_failed:
      return "the entity cannot start; see the log of its owner, and: casty journal events ID";
    case errc::schema_mismatch:
      return "the owner cannot read the events of the entity";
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
      listing = detail::report_in<detail::work_listing>(*reply);
    }
  } catch (const error& unreadable) {
    status = {unreadable.code(), std::string(detail::detail_of(unreadable))};
  }
  order.done(status, listing);
}

future<detail::call_result> post_order(detail::system_services* system,
                                       const detail::actor_handle& shard, const std::string& id,
                                       detail::operator_task order) {
  detail::ask_state* const block = detail::open_ask_for<detail::call_result>(system);
  auto asked = detail::ask_access::make<future<detail::call_result>>(block);
  sharding::send_task(
      shard, id, {std::move(order), {}, detail::reply_access::make<detail::call_result>(block)});
  return std::move(asked).within(sharding::order_timeout);
}

// An entity whose start fails leaves the order in its mailbox. Its shard then knows the reason.
void send_order(detail::system_services* system, const detail::actor_handle& shard,
                work_order order, unsigned attempts_left) {
  future<detail::call_result> asked = post_order(system, shard, order.id, order.task);
  std::move(asked).then([=, order = std::move(order)](const result<detail::call_result>& reply) {
    if (!reply && reply.error() == errc::dead_target && attempts_left > 1) {
      send_order(system, shard, order, attempts_left - 1);
    } else {
      end_order(order, reply);
    }
  });
}

// Only the failures that precede the handler prove that nothing has changed.
detail::send_report report_of_message(const result<detail::call_result>& reply) {
  if (!reply) {
    const errc failure = reply.error();
    if (failure == errc::not_event_sourced) {
      return {"refused", "only an entity of a hosted type takes messages in JSON"};
    }
    if (failure == errc::bad_argument || failure == errc::start_failed ||
        failure == errc::schema_mismatch) {
      return {"refused", text_of_failed_order(failure)};
    }
    return {"unknown", "the entity has not replied (" + std::string(to_string(failure)) + ')'};
  }
  if (reply->failure != errc{}) {
    return {"refused", reply->reason};
  }
  try {
    return detail::report_in<detail::send_report>(*reply);
  } catch (const error& unreadable) {
    return {"unknown", std::string(detail::detail_of(unreadable))};
  }
}

detail::actor_handle shard_for_order(clustered_actor_system& node, const std::string& type,
                                     const std::string& id) {
  detail::check_entity_id(id);
  detail::shard_directory& directory = detail::shards_of(node);
  const auto lacks_entities = [&directory](const std::string& name) {
    const auto storage = sharding::find_storage(directory, name);
    return storage == nullptr || storage->layout().is_data;
  };
  if (lacks_entities(type)) {
    std::vector<std::string> names = detail::cluster_services_of(node).shards.type_names();
    std::erase_if(names, lacks_entities);
    throw error(errc::bad_argument, "this node has not spawned the type '" + type + "'" +
                                        (names.empty() ? "" : "; it has: " + list_text(names)));
  }
  return sharding::find_shard_actor(directory, type, id);
}

}  // namespace

void start_work_order(clustered_actor_system& node, work_order order) {
  const detail::actor_handle shard = shard_for_order(node, order.type, order.id);
  send_order(detail::services_of(node), shard, std::move(order), attempts_max);
}

void start_message_order(clustered_actor_system& node, message_order order) {
  detail::actor_handle shard;
  try {
    shard = shard_for_order(node, order.type, order.id);
  } catch (const error& refused) {
    order.done({"refused", std::string(detail::detail_of(refused))});
    return;
  }
  future<detail::call_result> asked = post_order(
      detail::services_of(node), shard, order.id,
      {.action = order.may_create ? detail::operator_action::create : detail::operator_action::send,
       .message_name = order.message,
       .json = order.json});
  std::move(asked).then([done = std::move(order.done)](const result<detail::call_result>& reply) {
    done(report_of_message(reply));
  });
}

}  // namespace casty::cluster
