#include "sharding/previous/call_content.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace casty::sharding::previous {

namespace {

enum class call_kind : std::uint8_t {
  delivery = 1,
  erasure = 2,
  publication = 5,
  order = 6,  // an attempt if it has a step, otherwise the command of an operator
  outcome = 8,
};

// The meaning of each field depends on the kind.
struct call_content {
  call_kind kind = call_kind::delivery;
  detail::received_mark mark = {};
  detail::stored_message message = {};
  std::uint64_t id = 0;
  std::vector<std::string> values = {};
  std::uint64_t number = 0;
};

}  // namespace

std::optional<detail::entity_task> task_in(std::string_view bytes) try {
  auto content = wire::detail::decode_with<call_content>(
      std::as_bytes(std::span(bytes)), wire::missing_fields::refused, wire::detail::origin::peer);
  switch (content.kind) {
    case call_kind::delivery:
      return detail::delivery_task{.mark = std::move(content.mark),
                                   .message = std::move(content.message),
                                   .added_at = static_cast<detail::wall_ms>(content.number)};
    case call_kind::erasure:
      return detail::erasure_task{.id = content.id};
    case call_kind::publication:
      return detail::publication_task{.data_shard = std::move(content.mark.sender),
                                      .epoch = content.number,
                                      .label = std::move(content.message),
                                      .values = std::move(content.values)};
    case call_kind::order:
      if (content.number == 0 ||
          content.number > static_cast<std::uint64_t>(detail::attempt_step::continues)) {
        return detail::operator_task();
      }
      return detail::attempt_task{.reminder_key = std::move(content.mark.sender),
                                  .step = static_cast<detail::attempt_step>(content.number),
                                  .process = content.id};
    case call_kind::outcome:
      return detail::outcome_task{.reminder_key = std::move(content.mark.sender),
                                  .message = std::move(content.message)};
  }
  return std::nullopt;
} catch (const error&) {
  return std::nullopt;
}

}  // namespace casty::sharding::previous
