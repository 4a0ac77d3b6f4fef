#include "sharding/compat/task_codec.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>
#include <variant>

#include "cluster/services/record_text.hpp"

namespace casty::sharding::compat {

namespace {

using detail::operator_action;
using detail::operator_task;

// In the order of `operator_action`.
constexpr std::array<std::string_view, 8> action_words{"",     "list", "show",   "retry",
                                                       "drop", "send", "create", "state"};
// These take the place of the item of a show.
constexpr std::string_view show_all = "all";
constexpr std::string_view show_with_times = "times";

std::vector<std::string> words_of(const operator_task& order) {
  const auto position = static_cast<std::size_t>(order.action);
  const std::string action(position < action_words.size() ? action_words.at(position) : "");
  if (order.sends_message()) {
    return {action, order.message_name, order.json};
  }
  if (order.action == operator_action::show) {
    return {action, std::string(order.shows_all ? show_all : show_with_times)};
  }
  return {action, order.item};
}

struct task_encoder {
  using record = std::optional<call_content>;

  record operator()(detail::delivery_task&& delivery) const {
    return call_content{.kind = call_kind::delivery,
                        .mark = std::move(delivery.mark),
                        .message = std::move(delivery.message),
                        .epoch = static_cast<std::uint64_t>(delivery.added_at)};
  }
  record operator()(const detail::erasure_task& erasure) const {
    return call_content{.kind = call_kind::erasure, .erasure_id = erasure.id};
  }
  record operator()(detail::publication_task&& publication) const {
    return call_content{.kind = call_kind::publication,
                        .mark = {.sender = std::move(publication.data_shard)},
                        .message = std::move(publication.label),
                        .values = std::move(publication.values),
                        .epoch = publication.epoch};
  }
  record operator()(const operator_task& order) const {
    return call_content{.kind = call_kind::order, .values = words_of(order)};
  }
  record operator()(detail::outcome_task&& ended) const {
    return call_content{.kind = call_kind::outcome,
                        .mark = {.sender = std::move(ended.reminder_key)},
                        .message = std::move(ended.message)};
  }
  // Release 0.5 refuses this order with bad_argument, because it has no action.
  record operator()(detail::attempt_task&& attempt) const {
    return call_content{.kind = call_kind::order,
                        .mark = {.sender = std::move(attempt.reminder_key)},
                        .erasure_id = attempt.process,
                        .epoch = static_cast<std::uint64_t>(attempt.step)};
  }
  record operator()(const detail::receipt_task& /*local*/) const { return {}; }
  record operator()(const detail::wake_up_task& /*local*/) const { return {}; }
  record operator()(const detail::turn_task& /*local*/) const { return {}; }
  record operator()(const detail::rebuild_task& /*local*/) const { return {}; }
};

// The entity refuses an empty action, like any unknown one.
older_task order_in(std::vector<std::string> words) {
  const std::size_t count = words.size();
  words.resize(3);
  const auto* const word = std::ranges::find(action_words, words[0]);
  operator_task order{
      static_cast<operator_action>(word == action_words.end() ? 0 : word - action_words.begin())};
  if (count != (order.sends_message() ? 3U : 2U)) {
    return {operator_task()};
  }
  const bool is_show = order.action == operator_action::show;
  order.shows_all = is_show && words[1] == show_all;
  order.json = std::move(words[2]);
  if (!is_show) {
    (order.sends_message() ? order.message_name : order.item) = words[1];
  }
  return {std::move(order), is_show && words[1] == show_with_times};
}

}  // namespace

std::optional<std::string> to_wire(detail::entity_task outgoing) {
  const std::optional<call_content> content = std::visit(task_encoder(), std::move(outgoing));
  return content ? std::optional(cluster::record_text(*content)) : std::nullopt;
}

std::optional<older_task> from_wire(std::string_view bytes) {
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
      return older_task{
          detail::delivery_task{.mark = std::move(content.mark),
                                .message = std::move(content.message),
                                .added_at = static_cast<detail::wall_ms>(content.epoch)}};
    case call_kind::erasure:
      return older_task{detail::erasure_task{.id = content.erasure_id}};
    case call_kind::publication:
      return older_task{detail::publication_task{.data_shard = std::move(content.mark.sender),
                                                 .epoch = content.epoch,
                                                 .label = std::move(content.message),
                                                 .values = std::move(content.values)}};
    case call_kind::order:
      if (content.epoch != 0 &&
          content.epoch <= static_cast<std::uint64_t>(detail::attempt_step::continues)) {
        return older_task{
            detail::attempt_task{.reminder_key = std::move(content.mark.sender),
                                 .step = static_cast<detail::attempt_step>(content.epoch),
                                 .process = content.erasure_id}};
      }
      return order_in(std::move(content.values));
    case call_kind::outcome:
      return older_task{detail::outcome_task{.reminder_key = std::move(content.mark.sender),
                                             .message = std::move(content.message)}};
  }
  return std::nullopt;
}

}  // namespace casty::sharding::compat
