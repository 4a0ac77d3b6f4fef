/// @file
/// Carries the facts and the reason of a failure to the asker.
///
/// A failed ask stores its facts and a key in the place of its reply, and a table of the process
/// has the recent texts. So an ask that succeeds needs no further byte or instruction.
#pragma once

#include <cstdint>
#include <exception>
#include <string>
#include <string_view>

#include "casty/core/detail/ask_state.hpp"
#include "casty/core/detail/failure.hpp"

namespace casty::detail {

/// While it exists, asks that this thread drops or refuses get the reason, if their code
/// `has_reason`. It must not exist across an await.
class reason_scope {
 public:
  /// Escapes and shortens the text, and cuts it before a password.
  explicit reason_scope(std::string_view reason) noexcept;
  explicit reason_scope(const std::exception_ptr& failure) noexcept;
  reason_scope(const reason_scope&) = delete;
  reason_scope& operator=(const reason_scope&) = delete;
  ~reason_scope();

  /// The reason of the innermost scope of this thread; empty without one.
  [[nodiscard]] static std::string current() noexcept;

 private:
  std::uint64_t outer_key_;
};

/// Gives an ask its facts and the current reason. The caller has the right to reply, and the ask
/// has no reply.
void attach_reason(ask_state* block, errc failure, failure_facts facts = {}) noexcept;
/// Fails an ask, unless it has a reply. The caller keeps its `reply_to`.
void fail_ask(const ask_state* ask, errc failure, failure_facts facts,
              std::string_view reason) noexcept;
/// The same for a failure without facts.
inline void fail_with_reason(const ask_state* ask, errc failure, std::string_view reason) noexcept {
  fail_ask(ask, failure, {}, reason);
}
/// For an ask that has ended with `failure`.
[[nodiscard]] failure_facts facts_of_ask(const ask_state* block, errc failure) noexcept;
/// For an ask that has ended with `failure`. Empty if it has no reason, or if thousands of other
/// reasons have followed.
[[nodiscard]] std::string reason_of_ask(const ask_state* block, errc failure) noexcept;

/// While an object of this class exists, all reasons of the process are empty. Tests use it to show
/// that no decision depends on a text.
class blanked_reasons {
 public:
  blanked_reasons() noexcept;
  blanked_reasons(const blanked_reasons&) = delete;
  blanked_reasons& operator=(const blanked_reasons&) = delete;
  ~blanked_reasons();
};

/// Remembers why the start of an entity has failed, also beyond the end of its actor.
void note_start_failure(const actor_handle& entity, const std::exception_ptr& failure) noexcept;
/// Empty if no start of this actor has failed lately.
[[nodiscard]] std::string start_failure_of(const actor_handle& entity) noexcept;

}  // namespace casty::detail
