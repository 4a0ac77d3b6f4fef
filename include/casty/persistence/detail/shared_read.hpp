/// @file
/// Lets the watchers of an entity share one run of the handler that they watch.
#pragma once

#include <cstddef>
#include <memory>
#include <type_traits>

#include "casty/core/request.hpp"
#include "casty/meta/copyable.hpp"
#include "casty/persistence/detail/entity_base.hpp"
#include "casty/wire/codec.hpp"

namespace casty::detail {

/// A watched request without its type.
struct shared_read {
  std::size_t position;  // in the protocol
  const void* request;
  /// False if the bytes lack a field, so that they do not identify the request.
  bool (*encode_fields)(wire::byte_buffer& to, const void* request);
};

/// The place for the reply to this request in the current state, which is empty at first. It is
/// valid until the command ends. Null if the reply is not shared.
[[nodiscard]] std::shared_ptr<const void>* shared_reply(entity_base& entity,
                                                        const shared_read& read);

template <class Request>
concept has_shareable_reply =
    wire::derived_layout<Request> && wire::detail::storable<reply_of<Request>> &&
    std::is_copy_constructible_v<reply_of<Request>> && meta::is_copyable<reply_of<Request>>;

template <class Request>
bool encode_read_fields(wire::byte_buffer& to, const void* request) {
  std::size_t omitted = 0;
  wire::for_each_member(
      *static_cast<const Request*>(request), [&]<class Field>(const Field& field) {
        if constexpr (!std::is_array_v<Field> && wire::detail::storable<Field>) {
          wire::detail::encode_value(
              to, wire::detail::origin::storage, wire::detail::kind_of_value<Field>,
              &wire::detail::writer<Field>::write, __builtin_addressof(field));
        } else {
          ++omitted;
        }
      });
  return omitted == 1;  // the `reply_to`
}

template <class Request, class Handler>
[[nodiscard]] reply_of<Request> read_once(entity_base& entity, std::size_t position,
                                          const Request& request, const Handler& handler) {
  using reply_type = reply_of<Request>;
  if constexpr (has_shareable_reply<Request>) {
    const shared_read read{position, __builtin_addressof(request),
                           &detail::encode_read_fields<Request>};
    if (std::shared_ptr<const void>* const shared = detail::shared_reply(entity, read)) {
      if (*shared == nullptr) {
        *shared = std::make_shared<reply_type>(handler());
      }
      return reply_type(*static_cast<const reply_type*>(shared->get()));
    }
  }
  return handler();
}

}  // namespace casty::detail
