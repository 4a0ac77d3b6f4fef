#include "sharding/wake/task_codec.hpp"

#include <span>
#include <utility>
#include <variant>

#include "cluster/services/record_text.hpp"

namespace casty::detail {

namespace {

struct task_encoder {
  using record = std::optional<call_content>;

  record operator()(delivery_task&& delivery) const {
    return call_content{.kind = call_kind::delivery,
                        .mark = std::move(delivery.mark),
                        .message = std::move(delivery.message),
                        .epoch = static_cast<std::uint64_t>(delivery.added_at)};
  }
  record operator()(const erasure_task& erasure) const {
    return call_content{.kind = call_kind::erasure, .erasure_id = erasure.id};
  }
  record operator()(publication_task&& publication) const {
    return call_content{.kind = call_kind::publication,
                        .mark = {.sender = std::move(publication.data_shard)},
                        .message = std::move(publication.label),
                        .values = std::move(publication.values),
                        .epoch = publication.epoch};
  }
  record operator()(const operator_task& order) const {
    call_content content{.kind = call_kind::order, .values = {order.action, order.item}};
    if (order.sends_message()) {
      content.values.push_back(order.json);
    }
    return content;
  }
  record operator()(outcome_task&& ended) const {
    return call_content{.kind = call_kind::outcome,
                        .mark = {.sender = std::move(ended.reminder_key)},
                        .message = std::move(ended.message)};
  }
  // Release 0.5 refuses this order with bad_argument, because it has no action.
  record operator()(attempt_task&& attempt) const {
    return call_content{.kind = call_kind::order,
                        .mark = {.sender = std::move(attempt.reminder_key)},
                        .erasure_id = attempt.process,
                        .epoch = static_cast<std::uint64_t>(attempt.step)};
  }
  record operator()(const receipt_task& /*local*/) const { return {}; }
  record operator()(const wake_up_task& /*local*/) const { return {}; }
  record operator()(const turn_task& /*local*/) const { return {}; }
};

// The entity refuses an empty action, like any unknown one.
operator_task order_in(std::vector<std::string> words) {
  const std::size_t count = words.size();
  words.resize(3);
  operator_task order{std::move(words[0]), std::move(words[1]), std::move(words[2])};
  return count == (order.sends_message() ? 3U : 2U) ? std::move(order) : operator_task();
}

}  // namespace

std::optional<std::string> to_wire(entity_task outgoing) {
  const std::optional<call_content> content = std::visit(task_encoder(), std::move(outgoing));
  return content ? std::optional(cluster::record_text(*content)) : std::nullopt;
}

std::optional<entity_task> from_wire(std::string_view bytes) {
  call_content content;
  try {
    content = wire::detail::decode_with<call_content>(std::as_bytes(std::span(bytes)),
                                                      wire::missing_fields::defaulted,
                                                      wire::detail::origin::peer);
  } catch (const error&) {
    return std::nullopt;
  }
  switch (content.kind) {
    case call_kind::delivery:
      return delivery_task{.mark = std::move(content.mark),
                           .message = std::move(content.message),
                           .added_at = static_cast<wall_ms>(content.epoch)};
    case call_kind::erasure:
      return erasure_task{.id = content.erasure_id};
    case call_kind::publication:
      return publication_task{.data_shard = std::move(content.mark.sender),
                              .epoch = content.epoch,
                              .label = std::move(content.message),
                              .values = std::move(content.values)};
    case call_kind::order:
      if (content.epoch != 0 &&
          content.epoch <= static_cast<std::uint64_t>(attempt_step::continues)) {
        return attempt_task{.reminder_key = std::move(content.mark.sender),
                            .step = static_cast<attempt_step>(content.epoch),
                            .process = content.erasure_id};
      }
      return order_in(std::move(content.values));
    case call_kind::outcome:
      return outcome_task{.reminder_key = std::move(content.mark.sender),
                          .message = std::move(content.message)};
  }
  return std::nullopt;
}

}  // namespace casty::detail
