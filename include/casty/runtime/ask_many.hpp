/// @file
/// Defines `ask_all` and `ask_any` of contexts and systems, which ask many actors with one
/// deadline. `casty/actor.hpp` does not include this header, because it needs `<vector>`.
#pragma once

#include <type_traits>
#include <utility>
#include <vector>

#include "casty/meta/copyable.hpp"
#include "casty/runtime/detail/fan_out.hpp"
#include "casty/runtime/system.hpp"  // IWYU pragma: export

namespace casty {

// diagnostic
/// Diagnostic for an `ask_all` or `ask_any` whose first argument is not a range of refs.
template <class Targets>
struct targets_must_be_a_range_of_refs : detail::diagnostic {
  static_assert(detail::is_free_of<targets_must_be_a_range_of_refs>,
                "casty::ask_all: the targets of ask_all or ask_any are not a range of refs; pass "
                "a container of typed refs (not any_ref), or std::views::values of a map");
};

// diagnostic
/// Diagnostic for an `ask_all` or `ask_any` with a message that cannot be asked of the targets.
template <class Protocol, class Message>
struct targets_take_no_such_request : detail::diagnostic {
  static_assert(detail::is_free_of<targets_take_no_such_request>,
                "casty::ask_all: the message of ask_all or ask_any is not a request of the "
                "targets; name a plain struct of their protocol that has exactly one reply_to");
};

// diagnostic
/// Diagnostic for an `ask_all` or `ask_any` with a move-only argument.
template <class Message>
struct fields_for_many_must_be_copyable : detail::diagnostic {
  static_assert(detail::is_free_of<fields_for_many_must_be_copyable>,
                "casty::ask_all: ask_all and ask_any copy the fields for each target, but one "
                "cannot be copied; share it with a std::shared_ptr, or ask each target separately");
};

namespace detail {

template <class Ref>
struct target_protocol {};
template <class Protocol>
struct target_protocol<actor_ref<Protocol>> : std::type_identity<Protocol> {};
template <class Ref>
  requires requires { typename Ref::entity_protocol; }
struct target_protocol<Ref> : std::type_identity<typename Ref::entity_protocol> {};

template <class Refs>
using protocol_of_targets = typename target_protocol<
    std::remove_cvref_t<decltype(*std::begin(std::declval<Refs&>()))>>::type;

// A variable stays a reference, and a temporary becomes a new temporary. So each request is built
// with the same conversions and warnings as in a single ask.
template <class Field>
[[nodiscard]] Field field_for_target(std::remove_reference_t<Field>& field) {
  return field;  // NOLINT(bugprone-return-const-ref-from-parameter): never a temporary
}

template <template <class> class Ask, class Message, gather Kind>
struct ask_many<Ask, Message, Kind, void> {
  using whole_type = Ask<gathered_reply<typename reply_or_none<Message>::type, Kind>>;

  template <class Asker, class Refs, class... Fields>
  static awaitable_with<whole_type, Refs, Fields...> send(Asker* asker, Refs&& refs,
                                                          Fields&&... fields) {
    if constexpr (!requires { typename protocol_of_targets<Refs>; }) {
      targets_must_be_a_range_of_refs<std::remove_cvref_t<Refs>>::see();
    } else if constexpr (!accepts<protocol_of_targets<Refs>, Message> || !request<Message>) {
      targets_take_no_such_request<protocol_of_targets<Refs>, Message>::see();
    } else if constexpr (!(meta::is_copyable<Fields> && ...)) {
      fields_for_many_must_be_copyable<Message>::see();
    } else {
      ask_state* const whole = detail::open_ask(asker, fan_out_operations_of<Message, Kind>);
      detail::begin_fan_out(whole);
      auto made = ask_access::make<whole_type>(whole);
      for (const auto& each : refs) {
        send_part(whole, asker, each, detail::field_for_target<Fields>(fields)...);
      }
      detail::seal_fan_out(whole);
      return made;
    }
  }

 private:
  // For the text of errors.
  template <class Protocol>
  static actor_handle actor_of(const actor_ref<Protocol>& ref) noexcept {
    return ref_access::get(ref);
  }
  static actor_handle actor_of(const auto& /*entity*/) noexcept { return {}; }

  // A full mailbox with `overflow::throw_error` fails only its own part.
  template <class Asker, class Ref, class... Fields>
  static void send_part(ask_state* whole, Asker* asker, const Ref& ref, Fields&&... fields) {
    try {
      Ask<reply_of<Message>> part =
          detail::ask_with_fields<Ask, Message>(asker, ref, std::forward<Fields>(fields)...);
      detail::add_part(whole, ask_access::take(part));
    } catch (const error& failure) {
      if (failure.code() != errc::mailbox_full) {
        throw;
      }
      ask_state* const part =
          detail::open_ask_for<reply_of<Message>, Message>(asker, actor_of(ref));
      detail::add_failed_part(whole, part, errc::mailbox_full);
    }
  }
};

}  // namespace detail

}  // namespace casty
