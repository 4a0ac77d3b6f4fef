/// @file
/// Errors of casty: the codes `errc`, and the exception `error`.
#pragma once

#include <cstdint>
#include <exception>
#include <string_view>

#include "casty/core/detail/failure.hpp"

namespace casty {

namespace detail {
struct error_access;
}  // namespace detail

/// The reason why an operation has failed.
enum class errc : std::uint8_t {
  timeout = 1,        ///< no reply in time; the request may still have been handled
  no_reply,           ///< the request was dropped without a reply, or its handler failed
  dead_target,        ///< the receiver has stopped, or never existed
  would_block,        ///< a blocking wait on a thread that runs actors, or an actor awaits itself
  already_taken,      ///< the reply of a future has already been taken
  name_taken,         ///< a running actor has the same name
  bad_name,           ///< the name is too long, or contains a forbidden character
  not_copyable,       ///< the behavior cannot be copied, because its captures cannot
  bad_behavior,       ///< an outcome was returned where a behavior is needed, as in `setup`
  not_restartable,    ///< `behaviors::restart` without a surrounding strategy or setup
  mailbox_full,       ///< the mailbox is full; for an ask: the request was dropped
  system_terminated,  ///< the actor system has terminated
  bad_argument,       ///< an argument or option is outside of its range
  corrupt,            ///< the bytes are not in the expected format
  schema_mismatch,    ///< the bytes were written with another schema of the type
  unknown_type,       ///< the bytes belong to a type that this process does not know
  persist_failed,     ///< the events of a command could not be made durable
  conflict,           ///< another writer has written to the same entity
  full,               ///< the storage is full
  unavailable,        ///< the storage cannot be reached, or is locked
  too_large,          ///< a message or reply exceeds the size limit for sending between nodes
  not_event_sourced,  ///< only event-sourced entities apply a request exactly once
  start_failed,       ///< the entity cannot start; the log of its node has the reason
  overloaded,         ///< the entity has a backlog, and has not handled the request
  handler_failed,     ///< the handler of the entity has thrown, and nothing was stored
  key_reused,         ///< the key of `once_for` belongs to another request
};

/// The name of `code`, as in `errc`.
[[nodiscard]] std::string_view to_string(errc code) noexcept;

// With libc++, a program with hidden symbols can catch only exceptions of visible types.

/// The exception that casty throws. Copying it never throws. `what()` is "casty: CODE: DETAIL".
class [[gnu::visibility("default")]] error : public std::exception {
 public:
  explicit error(errc code, std::string_view detail = {}) noexcept;

  [[nodiscard]] errc code() const noexcept { return code_; }
  [[nodiscard]] const char* what() const noexcept override { return text_; }

 private:
  friend detail::error_access;

  errc code_;
  char text_[495];
  detail::failure_facts facts_ = {};
};

namespace detail {

struct cell;
struct reply_operations;

// The reason for a failed ask. The error text is created only when the error is thrown.
struct ask_failure {
  errc code = errc{};
  std::uint8_t facts = 0;                        // packed: see runtime/messaging/ask_errors.cpp
  std::uint16_t timeout = 0;                     // packed: see runtime/messaging/ask.hpp
  std::uint32_t generation = 0;                  // incarnation of `receiver`
  cell* receiver = nullptr;                      // null if no actor was asked
  const reply_operations* operations = nullptr;  // null for a code without an ask
};

// Not inline, which keeps the code of the throw out of the callers.
[[noreturn]] void throw_error(errc code);
[[noreturn]] void throw_error(const ask_failure& failure);
[[nodiscard]] error error_of(const ask_failure& failure);
// The inverse of `error_of`.
[[nodiscard]] ask_failure failure_with_text(const error& failure) noexcept;

}  // namespace detail

}  // namespace casty
