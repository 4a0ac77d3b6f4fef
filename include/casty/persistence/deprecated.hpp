/// @file
/// Deprecated names of persistence. See docs/updating-casty.md.
#pragma once

#include <string>
#include <utility>

#include "casty/core/deprecated.hpp"
#include "casty/core/error.hpp"

namespace casty {

struct entity_page;
struct event_page;
struct event_position;
struct event_stream_page;
struct journal_status;
struct positioned_event;
struct snapshot_result;

using event_place [[deprecated("use casty::event_position")]] = event_position;
using journal_verdict [[deprecated("use casty::journal_status")]] = journal_status;
using placed_event [[deprecated("use casty::positioned_event")]] = positioned_event;
using placed_page [[deprecated("use casty::event_stream_page")]] = event_stream_page;
using snapshot_answer [[deprecated("use casty::snapshot_result")]] = snapshot_result;

namespace detail {

// The field `verdict` of a journal's reply: a copy of `status`, unless the journal has set it.
template <class Status>
struct old_status : Status {
  old_status() = default;
  old_status(Status status) : Status(std::move(status)) {}
  old_status(errc code, std::string text = {}) : Status{code, std::move(text)} {}

  void join(Status& status) {
    if (this->failure != copied) {
      status = *this;
    } else if (status.failure != copied) {
      static_cast<Status&>(*this) = status;
    }
    copied = status.failure;
  }

  errc copied = {};
};

template <>
inline constexpr bool has_old_names<entity_page> = true;
template <>
inline constexpr bool has_old_names<event_page> = true;
template <>
inline constexpr bool has_old_names<event_stream_page> = true;
template <>
inline constexpr bool has_old_names<snapshot_result> = true;

}  // namespace detail

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
// Called by `reply_to::tell`, through which each reply of a journal passes.
template <class Reply>
  requires detail::has_old_names<Reply>
void join_names(Reply& reply) {
  reply.verdict.join(reply.status);
}
#pragma GCC diagnostic pop

}  // namespace casty
