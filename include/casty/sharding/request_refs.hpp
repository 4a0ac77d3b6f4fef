/// @file
/// `exactly_once_ref` and `once_for_ref`: receivers of asks that an entity applies once.
///
/// Includes cereal.
#pragma once

#include <utility>

#include "casty/sharding/detail/request_route.hpp"

namespace casty {

template <class Protocol>
class entity_ref;
template <class Protocol>
class entity_name;

/// Sends requests that an entity applies exactly once: see `entity_ref::exactly_once`.
///
/// @thread  Any.
template <class Protocol>
class exactly_once_ref {
 public:
  // For `ask` of a system and of a context.
  using entity_protocol = Protocol;
  template <template <class> class Ask, class Asker, class Make>
  [[nodiscard]] auto ask_with_lambda_from(Asker* asker, Make& make) const {
    return detail::ask_entity_with_lambda<Ask, detail::made_by<Make>>(*this, asker, make);
  }
  template <template <class> class Ask, class Message, class Asker, class... Fields>
  [[nodiscard]] auto ask_from(Asker* asker, Fields&&... fields) const {
    return detail::ask_repeated<Ask, Protocol, Message>(asker, route_, {},
                                                        std::forward<Fields>(fields)...);
  }

 private:
  friend class entity_ref<Protocol>;
  friend class entity_name<Protocol>;

  explicit exactly_once_ref(detail::request_route route) noexcept : route_(std::move(route)) {}

  detail::request_route route_;
};

/// Sends a request that counts once, whoever repeats it: see `entity_ref::once_for`.
///
/// @thread  Any.
template <class Protocol>
class once_for_ref {
 public:
  // For `ask` of a system and of a context.
  using entity_protocol = Protocol;
  template <template <class> class Ask, class Asker, class Make>
  [[nodiscard]] auto ask_with_lambda_from(Asker* asker, Make& make) const {
    return detail::ask_entity_with_lambda<Ask, detail::made_by<Make>>(*this, asker, make);
  }
  template <template <class> class Ask, class Message, class Asker, class... Fields>
  [[nodiscard]] auto ask_from(Asker* asker, Fields&&... fields) const {
    return detail::ask_repeated<Ask, Protocol, Message>(asker, route_, key_,
                                                        std::forward<Fields>(fields)...);
  }

 private:
  friend class entity_ref<Protocol>;
  friend class entity_name<Protocol>;

  once_for_ref(detail::request_route route, const detail::request_key& key) noexcept
      : route_(std::move(route)), key_(key) {}

  detail::request_route route_;
  detail::request_key key_;
};

}  // namespace casty
