#include "ddata/client/open_reply.hpp"

#include <exception>

#include "core/error_detail.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"

namespace casty::ddata {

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
  detail::explain_failure(ask_, reason);
  finish(failure);
}

bool open_reply::finish(errc failure) noexcept {
  detail::ask_state* const ask = std::exchange(ask_, nullptr);
  if (amount_ != 0) {
    budget_->give_back(std::exchange(amount_, 0));
  }
  ask->failure = failure;
  const bool is_taken = detail::complete_future(ask);
  detail::release_holder(ask);
  return is_taken;
}

}  // namespace casty::ddata
