#include "ddata/client/open_reply.hpp"

#include <exception>

#include "core/error_detail.hpp"
#include "runtime/actor/spans.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::ddata {

void open_reply::begin_span(std::string name, std::string_view structure) {
  traced_ = std::make_unique<operation_span>(operation_span{
      {.parent = detail::current_trace, .name = std::move(name)}, std::string(structure)});
  detail::use_system_of(*ask_->home, [this](const detail::system_services& system) {
    traced_->span.began = system.now().count();
    if (const detail::worker* const worker = detail::worker::current();
        worker != nullptr && &worker->system == &system && worker->running != nullptr) {
      traced_->caller = detail::handle_of(worker->running);
    }
  });
}

bool open_reply::is_abandoned() const noexcept {
  return ask_ == nullptr || detail::is_future_abandoned(ask_);
}

// `has_replier` marks a result that has been constructed.
bool open_reply::prepare(detail::data_outcome& outcome) noexcept {
  if (is_abandoned()) {
    fail(errc::no_reply, {});
    return false;
  }
  try {
    static_cast<const detail::data_reply*>(ask_->head.operations)
        ->construct(detail::payload_address(&ask_->head), outcome);
    ask_->has_replier = 1;
  } catch (const error& failed) {
    fail(failed.code(), detail::detail_of(failed));
  } catch (const std::exception& failed) {
    fail(errc::corrupt, failed.what());
  } catch (...) {
    fail(errc::corrupt, "decoding the value has thrown an unknown exception");
  }
  return is_open();
}

void open_reply::fail(errc failure, std::string_view reason) noexcept {
  if (!is_open()) {
    return;
  }
  if (ask_->has_replier != 0) {
    detail::destroy_reply(ask_);
  }
  // no_reply without a reason: the operation has succeeded, but nobody waits.
  if (traced_ != nullptr && (failure != errc::no_reply || !reason.empty())) [[unlikely]] {
    traced_->span.error.append(to_string(failure))
        .append(reason.empty() ? "" : ": ")
        .append(reason);
  }
  detail::explain_failure(ask_, reason);
  finish(failure);
}

bool open_reply::finish(errc failure) noexcept {
  detail::ask_state* const ask = std::exchange(ask_, nullptr);
  if (amount_ != 0) {
    budget_->give_back(std::exchange(amount_, 0));
  }
  ask->failure = failure;
  const bool is_taken = traced_ == nullptr ? detail::complete_future(ask) : complete_traced(ask);
  detail::release_holder(ask);
  return is_taken;
}

// The span comes first, because the caller may terminate the system when it has the result.
bool open_reply::complete_traced(detail::ask_state* ask) noexcept {
  const std::unique_ptr<operation_span> ended = std::move(traced_);
  detail::use_system_of(*ask->home, [&](detail::system_services& system) {
    detail::report_span(system, ended->caller, ended->span, ended->structure);
  });
  const detail::trace_switch traced(ended->span.parent);
  return detail::complete_future(ask);
}

}  // namespace casty::ddata
