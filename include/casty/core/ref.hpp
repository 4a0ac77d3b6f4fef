/// @file
/// `actor_ref`: a reference to an actor, typed by the messages that the actor accepts.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/address.hpp"
#include "casty/core/await_separately.hpp"
#include "casty/core/detail/envelope.hpp"
#include "casty/core/field_numbers.hpp"
#include "casty/core/pending_send.hpp"
#include "casty/core/protocol.hpp"

namespace casty {

namespace detail {

struct ref_access;

template <class Part, class Whole>
struct narrowing;

// Translates the position of each message of the narrow protocol to its position in the wide one.
template <class Whole, class... Parts>
struct narrowing<meta::type_list<Parts...>, Whole> {
  static constexpr std::uint16_t step[] = {meta::index_of<Whole, Parts>...};

  static constexpr bool identical() {
    return std::is_same_v<std::integer_sequence<unsigned, meta::index_of<Whole, Parts>...>,
                          std::make_integer_sequence<unsigned, sizeof...(Parts)>>;
  }
  static std::uint32_t first() {
    static const std::uint32_t number = intern_table(0, step, sizeof...(Parts));
    return number;
  }
  [[nodiscard]] static actor_handle apply(actor_handle from) {
    if constexpr (!identical()) {
      from.table = from.table == 0 ? first() : intern_table(from.table, step, sizeof...(Parts));
    }
    return from;
  }
};

}  // namespace detail

/// Sends messages to one incarnation of an actor. A ref is trivially copyable and has the size of
/// two pointers. It does not keep the actor alive, and can be used at any time.
///
/// A message that is sent after the actor has stopped becomes a dead letter, even if another actor
/// has the same name by then. Refs have `==`, `<=>` and `std::hash`, so they can be keys.
///
/// @tparam Protocol  The messages that the actor accepts, or a part of them: refs narrow
///                   implicitly.
template <class Protocol>
class actor_ref {
 public:
  /// Narrows a ref: `Whole` accepts every message of `Protocol`.
  /// @cost  Free if the messages of `Protocol` are the first ones of `Whole`, in the same order.
  ///        Otherwise one load; narrowing a ref a second time needs a table lookup.
  template <class Whole, class Part = Protocol, detail::if_defined<Whole, Part> = 0>
    requires(!std::is_same_v<Whole, Protocol>) && part_of<Protocol, Whole>
  actor_ref(const actor_ref<Whole>& whole)
      : to_(detail::narrowing<messages_of<Protocol>, messages_of<Whole>>::apply(whole.to_)) {}

  /// Sends `message`, from any thread. Messages from the same sender arrive in order. If the
  /// mailbox is full, the message becomes a dead letter; see `try_tell` and `send`.
  ///
  /// A message whose type has `static constexpr bool casty_urgent = true;` overtakes the waiting
  /// messages without that mark.
  ///
  /// @throws  Exceptions from moving or copying the message, or std::bad_alloc. `casty::error` with
  ///          mailbox_full if the mailbox has `overflow::throw_error`. Then nothing was sent.
  /// @cost    One pooled block; no lock, and no allocation in the steady state.
  template <class Message, class Bare = std::remove_cvref_t<Message>>
    requires accepts<Protocol, Bare>
  void tell(Message&& message) const {
    deliver<Bare>([&](void* storage) noexcept(std::is_nothrow_constructible_v<Bare, Message>) {
      ::new (storage) Bare(static_cast<Message&&>(message));
    });
  }

  /// Sends a `Message` that is constructed in place from `fields`. Numbers must not narrow; see
  /// `field_numbers.hpp`.
  template <class Message, class... Fields>
    requires accepts<Protocol, Message> && (!std::is_same_v<void(Message), void(Fields...)>)
  void tell(Fields&&... fields) const {
    deliver<Message>(
        [&](void* storage) noexcept(detail::is_built_without_throw<Message, Fields...>) {
          detail::build_message<Message>(storage, std::forward<Fields>(fields)...);
        });
  }

  template <class NotInProtocol>
    requires(!accepts<Protocol, std::remove_cvref_t<NotInProtocol>>)
  void tell(NotInProtocol) const = delete;
  template <class NotInProtocol, class... Fields>
    requires(!accepts<Protocol, NotInProtocol> &&
             !std::is_same_v<void(NotInProtocol), void(std::remove_cvref_t<Fields>...)>)
  void tell(Fields&&...) const = delete;

  /// Like `tell`, but returns false if the mailbox of an actor with backpressure is full. In this
  /// case nothing was sent, and `message` is unchanged.
  template <class Message, class Bare = std::remove_cvref_t<Message>>
    requires accepts<Protocol, Bare>
  [[nodiscard]] bool try_tell(Message&& message) const {
    if ((to_.table & detail::may_be_full) != 0) {
      if (!detail::try_acquire_permit(to_, detail::marked_urgent<Bare>)) {
        return false;
      }
      detail::permit_guard permit(&to_, detail::marked_urgent<Bare>);
      detail::envelope* prepared =
          seal<Bare>([&](void* storage) { ::new (storage) Bare(std::forward<Message>(message)); });
      permit.to = nullptr;
      prepared->flags = detail::envelope::has_permit;
      detail::post_sealed<detail::marked_urgent<Bare>>(to_, prepared);
    } else {
      tell(std::forward<Message>(message));
    }
    return true;
  }
  template <class NotInProtocol>
    requires(!accepts<Protocol, std::remove_cvref_t<NotInProtocol>>)
  bool try_tell(NotInProtocol) const = delete;

  /// Constructs a `Message` from `fields`, and sends it when the mailbox has capacity:
  /// `co_await ref.send<Deposit>(5)`.
  template <class Message, class... Fields>
    requires accepts<Protocol, Message>
  auto send(Fields&&... fields) const -> detail::awaitable_with<pending_send, Fields...> {
    return pending_send(to_, seal<Message>([&](void* storage) {
                          detail::build_message<Message>(storage, std::forward<Fields>(fields)...);
                        }));
  }
  template <class NotInProtocol, class... Fields>
    requires(!accepts<Protocol, NotInProtocol>)
  pending_send send(Fields&&...) const = delete;

  /// The path of the actor: "/user/name", "/user/parent/$7".
  [[nodiscard]] actor_path path() const { return any_ref(to_).path(); }

  /// Converts to a ref without a protocol, which can be compared and printed, but cannot send.
  operator any_ref() const noexcept { return any_ref(to_); }

 private:
  template <class>
  friend class actor_ref;
  friend detail::ref_access;
  friend detail::ref_identity;

  explicit actor_ref(detail::actor_handle to) noexcept : to_(to) {}

  template <class Message, class Make>
  [[nodiscard]] detail::envelope* seal(Make&& make) const {
    return detail::seal_with<Message>(to_, tag_of<Message>(), std::forward<Make>(make));
  }
  // Acquires the permit before it constructs the message, so that the caller keeps the arguments if
  // the mailbox refuses.
  template <class Message, class Make>
  [[gnu::always_inline]] void deliver(const Make& make) const {
    if constexpr (detail::has_urgent_mark<Protocol> && !__is_same(Protocol, Message)) {
      detail::urgent_mark_on_protocol<Protocol>::see();
    }
    constexpr unsigned position = meta::index_of<messages_of<Protocol>, Message>;
    detail::envelope* open =
        detail::make_envelope<Message>(to_, static_cast<std::uint16_t>(position));
    if (to_.table != 0) [[unlikely]] {
      detail::prepare_message(to_, open);
    }
    if constexpr (noexcept(make(nullptr))) {
      make(detail::payload_storage<Message>(open));
    } else {
      try {
        make(detail::payload_storage<Message>(open));
      } catch (...) {
        detail::withdraw_message(to_, open);
        throw;
      }
    }
    detail::post_sealed<detail::marked_urgent<Message>>(to_, open);
  }

  template <class Message>
  [[nodiscard]] std::uint16_t tag_of() const noexcept {
    if constexpr (detail::has_urgent_mark<Protocol> && !__is_same(Protocol, Message)) {
      detail::urgent_mark_on_protocol<Protocol>::see();
    }
    constexpr unsigned position = meta::index_of<messages_of<Protocol>, Message>;
    return to_.table == 0 ? static_cast<std::uint16_t>(position)
                          : detail::translate(to_.table, position);
  }

  detail::actor_handle to_;
};

namespace detail {

template <class Protocol>
inline constexpr bool is_ref_to_actor<actor_ref<Protocol>> = true;

// Gives the runtime access to the internals of a ref.
struct ref_access {
  template <class Protocol>
  [[nodiscard]] static actor_ref<Protocol> make(actor_handle to) noexcept {
    return actor_ref<Protocol>(to);
  }
  template <class Protocol>
  [[nodiscard]] static const actor_handle& get(const actor_ref<Protocol>& ref) noexcept {
    return ref.to_;
  }
  // For messages that do not acquire a permit: if the mailbox is full, they become dead letters.
  template <class Message>
  [[nodiscard]] static envelope* seal(const actor_handle& to, Message&& message) {
    return actor_ref<Message>(to).template seal<Message>(
        [&](void* storage) { ::new (storage) Message(std::move(message)); });
  }
  template <class Message>
  static void reply(const actor_handle& to, Message&& message) {
    detail::post_sealed<marked_urgent<Message>>(to, seal<Message>(to, std::move(message)));
  }
  template <class Message, class Protocol>
  [[nodiscard]] static std::uint16_t tag(const actor_ref<Protocol>& ref) noexcept {
    return ref.template tag_of<Message>();
  }
};

}  // namespace detail

/// Equal if both refer to the same incarnation of the same actor, whatever the types of the refs.
template <class Left, class Right>
[[nodiscard]] bool operator==(const actor_ref<Left>& left, const actor_ref<Right>& right) noexcept {
  return detail::ref_access::get(left) == detail::ref_access::get(right);
}
template <class Protocol>
[[nodiscard]] bool operator==(const any_ref& left, const actor_ref<Protocol>& right) noexcept {
  return detail::actor_handle(left) == detail::ref_access::get(right);
}

}  // namespace casty
