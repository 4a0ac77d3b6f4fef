/// @file
/// `request_attempt`: the ask of one attempt of an `exactly_once` request.
#pragma once

#include "casty/core/detail/ask_state.hpp"

namespace casty::sharding {

/// Silence is no reason to give up an attempt: its entity may only be busy. So the ask has no
/// timeout while its request is open. Its receiver sees the deadline of the caller instead.
///
/// @thread  The one of the shard actor, which has opened the ask.
class request_attempt {
 public:
  request_attempt() noexcept = default;
  explicit request_attempt(const detail::ask_state* ask) noexcept;
  request_attempt(request_attempt&& other) noexcept;
  request_attempt& operator=(request_attempt other) noexcept;
  /// An ask without a reply gets a timeout again.
  ~request_attempt();

  [[nodiscard]] bool is(const detail::ask_state* ask) const noexcept { return ask == ask_; }
  /// Keeps a later reply from reaching the caller. False if the reply has arrived already.
  [[nodiscard]] bool give_up() noexcept;
  /// Passes on that the caller is late.
  void follow(const detail::ask_state* caller) noexcept;

 private:
  detail::ask_state* ask_ = nullptr;
};

}  // namespace casty::sharding
