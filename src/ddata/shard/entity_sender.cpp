#include "ddata/shard/entity_sender.hpp"

#include "casty/ddata/subscription.hpp"
#include "ddata/shard/data_metrics.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/wake/task_parcel.hpp"
#include "wire/label_marks.hpp"

namespace casty::ddata {

namespace {

// No entity can read a message with a damaged label, so it becomes a gap.
detail::stored_message message_with_label(std::string_view label) {
  try {
    wire::type_label sent = label_in(label);
    sent.name = wire::name_without_mark(sent.name);  // the entity may run on release 0.7
    return detail::stored_message_of(sent, {});
  } catch (const error&) {
    return {};
  }
}

std::string reason_of_failure(const result<detail::call_result>& reply) {
  if (reply) {
    return reply->reason;
  }
  if (reply.error() == errc::unknown_type) {
    return "this node has the data, but has not spawned the type of the entity";
  }
  if (reply.error() == errc::persist_failed) {
    return "a handler or a write of the entity has failed; see the log of its node";
  }
  return std::string(to_string(reply.error()));
}

}  // namespace

void entity_sender::send_due() {
  constexpr duration call_timeout = duration::seconds(10);
  const duration now = detail::services_of(*from_.system)->now();
  while (std::optional<entity_deliveries::call> next = deliveries_.begin(now)) {
    send(std::move(*next), now + call_timeout);
  }
}

void entity_sender::send(entity_deliveries::call&& next, duration deadline) {
  using detail::call_result;
  const std::size_t count = next.values.size();
  detail::publication_task content{
      .data_shard = from_.name,
      .epoch = from_.epoch,
      .label = count == 0 ? detail::store_message(messages_missed{next.to.topic.substr(1)})
                          : message_with_label(next.label),
      .values = std::move(next.values)};
  if (count == 0) {
    content.values.push_back(std::exchange(content.label.bytes, {}));
  }
  detail::ask_state* const ask =
      detail::open_future(*detail::services_of(*from_.system)->first_inbox,
                          detail::reply_operations_of<call_result>, deadline);
  reply_to<call_result> done = detail::reply_access::make<call_result>(ask);
  detail::ask_access::make<future<call_result>>(ask).then([sender = weak_from_this(),
                                                           shard = from_.shard, to = next.to,
                                                           count](result<call_result> reply) {
    if (!sender.expired()) {
      shard.tell(delivery_ended{sender, to, count, std::move(reply)});
    }
  });
  const auto& [type, id] = next.to.entity;
  const detail::actor_handle route =
      sharding::find_shard_actor(from_.settings->services->shards, type, id);
  if (route.actor == nullptr) {
    detail::reply_access::fail(done, errc::unknown_type);
  } else {
    sharding::send_task(route, id, {std::move(content), {}, std::move(done)});
  }
}

// An entity need not accept the report of a gap.
void entity_sender::receive(const delivery_ended& ended) {
  const result<detail::call_result>& reply = ended.reply;
  const bool has_arrived = reply && (ended.values == 0 || reply->failure == errc{});
  deliveries_.end(ended.to, has_arrived, detail::services_of(*from_.system)->now());
  subscriber_meter& meter = from_.settings->metrics->subscribers();
  const auto subscriber = [&] { return ended.to.entity.first + '/' + ended.to.entity.second; };
  if (!has_arrived) {
    meter.log_gap(*from_.system, ended.to.topic, subscriber(), reason_of_failure(reply));
  } else if (ended.values == 0) {
    meter.log_gap(*from_.system, ended.to.topic, subscriber(),
                  "the entity was slow or unreachable, or the topic has a new owner");
    meter.count_gap(*from_.system, ended.to.topic);
  } else {
    meter.delivered += ended.values;
  }
}

}  // namespace casty::ddata
