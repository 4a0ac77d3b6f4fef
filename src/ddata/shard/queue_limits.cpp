#include "ddata/shard/queue_limits.hpp"

#include <cstddef>

#include "runtime/services/printable_text.hpp"

namespace casty::ddata {

void queue_limits::note(std::string_view id, const record& operation, std::uint64_t limit) {
  constexpr std::size_t queues_max = 256;  // a program may use a new queue for each request
  const auto code = static_cast<op_code>(operation.code);
  if (code == op_code::destroy) {
    queues_.erase(std::string(id));
  }
  const bool adds = code == op_code::enqueue || code == op_code::retry_failed;
  const bool reserves = code == op_code::take && !claim_fields::from(operation).removes;
  if ((!adds && !reserves) || kind_in(id) != data_kind::queue) {
    return;
  }
  auto queue = queues_.find(id);
  if (queue == queues_.end()) {
    if (queues_.size() == queues_max) {
      queues_.clear();
    }
    queue = queues_.try_emplace(std::string(id)).first;
  }
  seen_limit& seen = adds ? queue->second.capacity : queue->second.attempts_max;
  const std::uint64_t first = seen.first.value_or(limit);
  seen.first = first;
  if (first != limit && !std::exchange(seen.is_reported, true)) {
    const auto shown = [](std::uint64_t value) {
      return value == 0 ? "not set" : std::to_string(value);
    };
    differences_.push_back((adds ? "capacity of " : "attempts_max of ") +
                           detail::quoted_name(id.substr(1)) + " is " + shown(first) +
                           " in one handle, and " + shown(limit) + " in another");
  }
}

}  // namespace casty::ddata
