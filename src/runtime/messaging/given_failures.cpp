// The failures that a program gives in place of a reply: see `reply_to::fail`.
#include "casty/core/detail/ask_state.hpp"
#include "core/error_detail.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace casty::detail {

void check_failure(const error& failure) {
  if (failure.code() == errc{}) {
    throw error(errc::bad_argument,
                "reply_to::fail needs an error code; to send a value, call tell");
  }
}

// The facts of an error that is passed on belong to another request.
void give_failure(ask_state* block, const error& failure) noexcept {
  fail_ask(block, failure.code(), {.cause = failure_cause::given}, text_after_code(failure));
  drop_reference(block);
}

void refuse_failure(cell* receiver, std::uint32_t generation, const message_operations& operations,
                    const error& failure) noexcept {
  worker_inbox& home = *home_of(receiver);
  use_system_of(home, [&](system_services& system) {
    log_limited(system, system.measures.lost_failure_log, log_level::warning,
                "a failure is lost, because its reply_to leads to an actor instead of an ask; use "
                "ask and pipe_to_self, or make the reply a casty::result",
                {{"reply", operations.name}, {"reason", failure.what()}},
                path_text_of({receiver, generation, 0}));
  });
  refuse_reply(&home, operations);
}

}  // namespace casty::detail
