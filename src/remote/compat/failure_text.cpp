#include "remote/compat/failure_text.hpp"

#include <charconv>
#include <cstddef>
#include <string>
#include <system_error>

#include "remote/opcodes.hpp"

namespace casty::remote::compat {

namespace {

using detail::failure_cause;

constexpr std::string_view key_expiry_words =
    "; see keep_keys_for, by which none of these keys expires within the next ";

// Empty for other codes.
constexpr std::string_view unapplied_mark(errc code) noexcept {
  switch (code) {
    case errc::mailbox_full:
      return " has not reached its handler";
    case errc::full:
      return "; the request was not applied";
    case errc::unavailable:
      return "; the request was not sent";
    default:
      return {};
  }
}

void take_key_expiry(sent_failure& failure) {
  const std::size_t at = failure.reason.rfind(key_expiry_words);
  if (failure.code != errc::full || at == std::string::npos) {
    return;
  }
  const std::string_view number =
      std::string_view(failure.reason).substr(at + key_expiry_words.size());
  std::uint32_t seconds = 0;
  if (std::from_chars(number.data(), number.data() + number.size(), seconds).ec == std::errc{}) {
    failure.facts.cause = failure_cause::key_limit;
    failure.facts.retry_after_seconds = seconds;
    failure.reason.resize(at);
  }
}

}  // namespace

sent_failure failure_for_older_peer(std::uint16_t version, sent_failure failure) {
  const detail::failure_facts facts = failure.facts;
  failure.facts = {};
  if (facts.cause == failure_cause::stale_attempt || facts.cause == failure_cause::stale_request) {
    return {facts.cause == failure_cause::stale_attempt ? errc::conflict : errc::bad_argument};
  }
  if (facts.cause == failure_cause::given) {
    failure.code = errc::no_reply;  // the peer would draw conclusions from another code
  }
  if (facts.cause == failure_cause::key_limit) {
    failure.reason.append(key_expiry_words).append(std::to_string(facts.retry_after_seconds));
    failure.reason += " s";
  }
  if (facts.is_unapplied) {
    failure.reason += unapplied_mark(failure.code);
  }
  if (failure.code >= errc::overloaded && version < late_version) {
    failure.code = failure.code == errc::overloaded ? errc::mailbox_full : errc::no_reply;
  }
  if (version < failed_version) {
    failure.reason.clear();
  }
  return failure;
}

// The reason of `mailbox_full` names the dropped message, which may only have carried the
// `reply_to` of another request. If both have one name, the older peer has marked the wrong ask.
sent_failure failure_from_older_peer(sent_failure failure, std::string_view request) {
  if (failure.code == errc::conflict || failure.code == errc::bad_argument) {
    failure.facts.cause = failure.code == errc::conflict ? failure_cause::stale_attempt
                                                         : failure_cause::stale_request;
  }
  const std::string_view mark = unapplied_mark(failure.code);
  if (!mark.empty() && failure.reason.ends_with(mark) &&
      (failure.code != errc::mailbox_full || failure.reason == std::string(request).append(mark))) {
    failure.facts.is_unapplied = true;
    failure.reason.resize(failure.reason.size() - mark.size());
  }
  take_key_expiry(failure);
  return failure;
}

}  // namespace casty::remote::compat
