/// @file
/// Finds the `reply_to` in a request, for entities and the HTTP gateway.
///
/// Includes cereal.
#pragma once

#include <type_traits>

#include "casty/core/request.hpp"
#include "casty/meta/fields.hpp"
#include "casty/wire/detail/aggregate_flaws.hpp"
#include "casty/wire/members.hpp"

namespace casty::wire::detail {

template <class Request>
inline constexpr unsigned listed_reply_at =
    meta::index_of<members<Request>, reply_to<reply_of<Request>>>;

/// A request whose adaptation for Boost.Hana has an accessor for its `reply_to`.
template <class Request>
concept lists_reply =
    request<Request> && adapted_for_hana<Request> &&
    (listed_reply_at<Request> < member_count<Request>) &&
    std::is_same_v<typename adapted_field<Request, listed_reply_at<Request>>::result,
                   reply_to<reply_of<Request>>&>;

/// An aggregate whose fields `meta::field_at` reaches.
template <class Aggregate>
concept has_bindable_fields = std::is_same_v<decltype(detail::flaw_of_shape<Aggregate>()), no_flaw>;

template <class Request>
concept has_reply_member = lists_reply<Request> || has_bindable_fields<Request>;

/// The `reply_to` of a request that `has_reply_member`.
template <class Request>
[[nodiscard]] auto& reply_member(Request& message) noexcept {
  using plain = std::remove_const_t<Request>;
  if constexpr (lists_reply<plain>) {
    return detail::member<listed_reply_at<plain>>(message);
  } else {
    return meta::field_at<casty::detail::reply_at<plain>>(message);
  }
}

/// True if the `reply_to` of such a request is declared as a constant.
template <class Request>
concept has_constant_reply =
    !lists_reply<Request> &&
    std::is_const_v<meta::at<meta::fields<Request>, casty::detail::reply_at<Request>>>;

/// A request that has its `reply_to` from a base class.
template <class Message>
concept inherits_reply = request<Message> && casty::detail::reply_in<Message>.count == 0;

/// True if `behaviors::entity` sends the `Result` of a handler as the reply. A handler without a
/// result uses an inherited `reply_to` itself.
template <class Message, class Result>
concept replied_by_entity =
    request<Message> && !(inherits_reply<Message> && std::is_void_v<Result>);

}  // namespace casty::wire::detail
