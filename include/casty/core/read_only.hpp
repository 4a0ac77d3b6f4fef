/// @file
/// `read_only`: declares that a request does not change its entity.
#pragma once

#include <type_traits>

namespace casty {

/// Marks a request as a read, which an `http_gateway` also serves with GET:
///
///     struct GetStatus {
///       using access = casty::read_only;
///       casty::reply_to<Status> reply_to;
///     };
///
/// In `behaviors::entity`, the handler of a read must not take the context. casty cannot check the
/// handlers of other behaviors. The declaration is not a part of the schema.
struct read_only {};

namespace detail {

// Any other member named `access` belongs to the program.
template <class Message>
concept declared_read_only = std::is_same_v<typename Message::access, read_only>;

}  // namespace detail

}  // namespace casty
