#include "sharding/admission.hpp"

#include <cstdint>

namespace casty::sharding {

namespace {

constexpr std::int64_t turns_of_command = 2;  // one for its handler, and one after its write

}  // namespace

// A slow worker also makes the later queues slow, so it is named first.
std::optional<overload_cause> refusal_at_owner(const owner_delays& delays,
                                               duration wait_max) noexcept {
  if (wait_max == duration()) {
    return std::nullopt;
  }
  if (delays.block > wait_max) {
    return overload_cause::blocked_worker;
  }
  if (delays.other_work.count() * turns_of_command > wait_max.count()) {
    return overload_cause::worker;
  }
  if (delays.needs_start && delays.place > wait_max) {
    return overload_cause::start;
  }
  if (delays.mailbox > wait_max) {
    return overload_cause::entity;
  }
  return std::nullopt;
}

refusal_text text_of_refusal(overload_cause cause) noexcept {
  switch (cause) {
    case overload_cause::blocked_worker:
      return {"a handler has blocked its worker for longer than wait_max",
              "refuses asks, because a handler blocks its worker"};
    case overload_cause::worker:
      return {"too many entities wait for a worker",
              "refuses asks, because its worker is overloaded"};
    case overload_cause::start:
      return {"its node has running_max entities, and they are busy",
              "waits for its start, because running_max entities are busy"};
    case overload_cause::link:
      return {"the sending node cannot keep up with its replies",
              "is not asked, because this node cannot keep up with the replies"};
    case overload_cause::entity:
      break;
  }
  return {"the ask would wait for longer than wait_max",
          "refuses asks, because it is too far behind"};
}

}  // namespace casty::sharding
