// The functions of casty/runtime/trace.hpp.
#include "casty/runtime/trace.hpp"

#include <memory>
#include <utility>

#include "core/reject_if.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty {

namespace {

using trace_words = std::array<std::uint64_t, 4>;

// The header must have zeros in place of all other flags.
constexpr std::uint8_t w3c_flags =
    detail::trace_context::sampled | detail::trace_context::random_id;

trace_words words_of(const detail::trace_context& context) noexcept {
  return {context.high, context.low, context.span, context.flags};
}

}  // namespace

trace_scope::trace_scope(std::string_view traceparent, unsampled_trace unsampled) noexcept {
  detail::trace_context context = detail::parse_trace(traceparent);
  if (!context.is_active() || context.span == 0 ||
      (!context.is_sampled() && unsampled == unsampled_trace::ignore)) {
    return;
  }
  context.flags &= w3c_flags;
  own_ = words_of(context);
  outer_ = words_of(detail::current_trace);
  if (detail::worker* const worker = detail::worker::current();
      worker != nullptr && worker->running != nullptr) {
    worker->enter_trace(worker->running);
  }
  detail::set_trace(context);
}

// A suspended handler that is destroyed is not in its trace.
trace_scope::~trace_scope() {
  if (own_ != trace_words() && own_ == words_of(detail::current_trace)) {
    detail::set_trace({.high = outer_[0],
                       .low = outer_[1],
                       .span = outer_[2],
                       .flags = static_cast<std::uint8_t>(outer_[3])});
  }
}

std::string current_traceparent() {
  detail::trace_context context = detail::current_trace;
  if (!context.is_active() || context.span == 0) {
    return {};
  }
  context.flags &= w3c_flags;
  return context.text();
}

void set_tracing(actor_system& system, trace_options options) {
  reject_if(
      !(options.share >= 0 && options.share <= 1),
      "trace_options.share must be between 0 and 1 (is " + std::to_string(options.share) + ")");
  using hook = detail::system_measures::span_hook;
  std::shared_ptr<const hook> replacement;
  if (options.spans_to) {
    replacement = std::make_shared<const hook>(std::move(options.spans_to));
  }
  detail::system_measures& measures = detail::services_of(system)->measures;
  measures.spans_to.change([&](auto& current) { current.swap(replacement); });
  measures.traced_share = options.share;
}

}  // namespace casty
