// The functions of casty/runtime/trace.hpp.
#include "casty/runtime/trace.hpp"

#include <charconv>
#include <memory>
#include <utility>

#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty {

namespace {

using trace_words = std::array<std::uint64_t, 3>;

// "00-TRACE-PARENT-FLAGS". Later versions may add further fields.
// @source  W3C 2021, "Trace Context", section 3.2.
trace_words parse_traceparent(std::string_view text) noexcept {
  constexpr std::size_t size = 55;
  if (text.size() < size || text.starts_with("ff") ||
      (text.size() > size && (text.starts_with("00") || text[size] != '-'))) {
    return {};
  }
  for (std::size_t at = 0; at < size; ++at) {
    const std::string_view valid = at == 2 || at == 35 || at == 52 ? "-" : "0123456789abcdef";
    if (valid.find(text[at]) == std::string_view::npos) {
      return {};
    }
  }
  const auto number = [text](std::size_t first, std::size_t digits) {
    std::uint64_t value = 0;
    std::from_chars(text.data() + first, text.data() + first + digits, value, 16);
    return value;
  };
  const trace_words words{number(3, 16), number(19, 16), number(36, 16)};
  const bool is_sampled = (number(53, 2) & 1U) != 0;
  return is_sampled && (words[0] | words[1]) != 0 && words[2] != 0 ? words : trace_words();
}

trace_words current_words() noexcept {
  return {detail::current_trace.high, detail::current_trace.low, detail::current_trace.span};
}

}  // namespace

trace_scope::trace_scope(std::string_view traceparent) noexcept
    : own_(parse_traceparent(traceparent)), outer_(current_words()) {
  if (own_ == trace_words()) {
    return;
  }
  if (detail::worker* const worker = detail::worker::current();
      worker != nullptr && worker->running != nullptr) {
    worker->enter_trace(worker->running);
  }
  detail::set_trace({own_[0], own_[1], own_[2]});
}

// A suspended handler that is destroyed is not in its trace.
trace_scope::~trace_scope() {
  if (own_ != trace_words() && own_ == current_words()) {
    detail::set_trace({outer_[0], outer_[1], outer_[2]});
  }
}

std::string current_traceparent() {
  const detail::trace_context& context = detail::current_trace;
  if (!context.is_active() || context.span == 0) {
    return {};
  }
  return "00-" + context.trace_id() + '-' + detail::span_id_text(context.span) + "-01";
}

void set_tracing(actor_system& system, trace_options options) {
  if (!(options.share >= 0 && options.share <= 1)) {
    throw error(errc::bad_argument, "trace_options.share must be between 0 and 1 (is " +
                                        std::to_string(options.share) + ")");
  }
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
