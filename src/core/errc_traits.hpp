/// @file
/// `traits_of`: the classification of error codes. A test compares it with docs/errors.md.
#pragma once

#include "casty/core/error.hpp"

namespace casty::detail {

struct errc_traits {
  /// The ask fails again until a program or its configuration changes.
  bool is_lasting = false;
  /// The sender of an `exactly_once` request never retries an attempt with this error.
  bool ends_request = false;
  /// The request may have had its effect, possibly in an earlier attempt.
  bool may_be_applied = false;
  /// The failed ask can carry a text with the cause.
  bool has_reason = false;
  /// It can carry `failure_facts`.
  bool has_facts = false;
};

/// The switch has no default, so the compiler reports a new code that is missing here.
[[nodiscard]] constexpr errc_traits traits_of(errc code) noexcept {
  switch (code) {
    case errc::timeout:  // an attempt has no timer, so the entity has skipped it
      return {.ends_request = true, .may_be_applied = true};
    case errc::no_reply:
      return {.may_be_applied = true, .has_reason = true};
    case errc::dead_target:
    case errc::would_block:
    case errc::system_terminated:  // another node takes over
    case errc::corrupt:            // another copy may be intact
      return {.may_be_applied = true};
    case errc::conflict:
      return {.may_be_applied = true, .has_facts = true};
    case errc::persist_failed:
      return {.may_be_applied = true, .has_reason = true};
    case errc::unavailable:
      return {.may_be_applied = true, .has_reason = true, .has_facts = true};
    case errc::mailbox_full:
      return {.has_reason = true, .has_facts = true};
    case errc::overloaded:
      return {.has_reason = true};
    case errc::full:
      return {.ends_request = true, .has_reason = true, .has_facts = true};
    case errc::already_taken:
      return {.is_lasting = true, .may_be_applied = true};
    case errc::name_taken:
    case errc::bad_name:
    case errc::not_copyable:
    case errc::bad_behavior:
    case errc::not_restartable:
      return {.is_lasting = true};
    case errc::bad_argument:
      return {.is_lasting = true, .has_facts = true};
    case errc::schema_mismatch:
    case errc::too_large:
      return {.is_lasting = true, .ends_request = true, .may_be_applied = true, .has_reason = true};
    case errc::unknown_type:
      return {.is_lasting = true, .has_reason = true};
    case errc::not_event_sourced:
      return {.is_lasting = true, .ends_request = true};
    case errc::start_failed:
      return {.is_lasting = true, .may_be_applied = true, .has_reason = true};
    case errc::handler_failed:
    case errc::key_reused:
      return {.is_lasting = true, .ends_request = true, .has_reason = true};
  }
  return {.may_be_applied = true};  // the code of a later release
}

}  // namespace casty::detail
