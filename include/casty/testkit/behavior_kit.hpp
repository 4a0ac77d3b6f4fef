/// @file
/// `behavior_kit`: tests a single behavior, message by message and without threads, and records its
/// effects.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "casty/core/behaviors.hpp"
#include "casty/meta/type_name.hpp"
#include "casty/testkit/effects.hpp"
#include "casty/testkit/test_system.hpp"

namespace casty::testkit {

namespace detail {

// The part of a kit that does not depend on the protocol.
class kit_base {
 public:
  kit_base(const kit_base&) = delete;
  kit_base& operator=(const kit_base&) = delete;

  /// The system in which the actor runs. Create probes in it.
  [[nodiscard]] test_system& system() noexcept { return system_; }
  /// False when the actor has stopped.
  [[nodiscard]] bool is_alive() const noexcept;

  /// The effects of the actor since its start, or since the last `take_effects`, in order.
  [[nodiscard]] const std::vector<effect>& effects() const noexcept;
  /// Returns the recorded effects, and removes them.
  std::vector<effect> take_effects();
  /// Removes and returns the next effect, which must be of type `Kind`:
  /// `expect_effect<effects::spawned>()`.
  template <effect_kind Kind>
  Kind expect_effect() {
    if (effects().empty() || !std::holds_alternative<Kind>(effects().front())) {
      refuse_next("the effect " + std::string(meta::type_name<Kind>));
    }
    Kind next = std::get<Kind>(effects().front());
    drop_next();
    return next;
  }
  /// Removes the next effect, which must equal `wanted`.
  template <effect_kind Kind>
  void expect_effect(const Kind& wanted) {
    if (effects().empty() || effects().front() != effect(wanted)) {
      refuse_next("the effect " + testkit::to_string(wanted));
    }
    drop_next();
  }
  /// Fails if there are effects that the test has not taken.
  void expect_no_effects() const;

 protected:
  // Creates a system for the kit, or uses an existing one, which must outlive the kit.
  explicit kit_base(std::uint64_t seed);
  explicit kit_base(test_system& system);
  ~kit_base();

  // Begins to record the effects of `actor`, which has not run yet.
  void begin(const any_ref& actor);
  // Fails if the actor has stopped, because the message would be lost.
  void demand_alive(std::string_view message) const;
  // Runs until nothing more can run at the current time.
  void run_until_idle();

 private:
  [[noreturn]] void refuse_next(const std::string& wanted) const;
  void drop_next();

  std::unique_ptr<test_system> owned_system_;
  test_system& system_;
  std::unique_ptr<effect_recorder> recorder_;
};

}  // namespace detail

/// Runs a single actor, controlled by the test: the test sends messages, asks, and lets time pass.
/// The kit has a `test_system` of its own, or uses an existing one. The children, timers and
/// supervision of the actor are real; time is virtual.
///
/// All effects of the actor, except its messages to others, are recorded as values of
/// `testkit::effects`. To receive its messages, use a `probe`.
///
/// @tparam Protocol  The protocol of the behavior.
/// @thread           One.
template <class Protocol>
class behavior_kit : public detail::kit_base {
 public:
  /// Starts the actor as "/user/subject", and runs its setup.
  explicit behavior_kit(behavior<Protocol> first, std::uint64_t seed = 1)
      : kit_base(seed), self_(detail::spawn_local(system(), std::move(first), "subject")) {
    begin(self_);
  }
  /// Starts the actor in an existing system, which must outlive the kit. Use this if the behavior
  /// needs refs to probes.
  behavior_kit(test_system& system, behavior<Protocol> first)
      : kit_base(system), self_(system.spawn(std::move(first))) {
    begin(self_);
  }

  [[nodiscard]] const actor_ref<Protocol>& self() const noexcept { return self_; }

  /// Sends a message to the actor, and runs until nothing more can run at the current time.
  ///
  /// @throws  `unexpected` if the actor has stopped, or if some actor is never idle.
  template <class Message>
    requires accepts<Protocol, std::remove_cvref_t<Message>>
  behavior_kit& run(Message&& message) {
    demand_alive(meta::type_name<std::remove_cvref_t<Message>>);
    self_.tell(std::forward<Message>(message));
    run_until_idle();
    return *this;
  }
  /// Like `run` above, with a `Message` that is constructed from `fields`.
  template <class Message, class... Fields>
    requires accepts<Protocol, Message> && (!std::is_same_v<void(Message), void(Fields...)>)
  behavior_kit& run(Fields&&... fields) {
    demand_alive(meta::type_name<Message>);
    self_.template tell<Message>(std::forward<Fields>(fields)...);
    run_until_idle();
    return *this;
  }
  // diagnostic
  template <class NotInProtocol>
    requires(!accepts<Protocol, std::remove_cvref_t<NotInProtocol>>)
  behavior_kit& run(NotInProtocol) = delete;
  // diagnostic
  template <class NotInProtocol, class... Fields>
    requires(!accepts<Protocol, NotInProtocol> &&
             !std::is_same_v<void(NotInProtocol), void(std::remove_cvref_t<Fields>...)>)
  behavior_kit& run(Fields&&...) = delete;

  /// Sends a request to the actor, and returns the reply. The request is a `Message`, constructed
  /// from `fields` and from a `reply_to`, which is inserted at its position. Virtual time passes
  /// while the reply is pending, at most 5 s.
  template <class Message, class... Fields>
    requires casty::detail::can_ask<Message, Protocol>
  result<typename casty::detail::reply_or_none<Message>::type> ask(Fields&&... fields) {
    auto reply = system().template ask<Message>(self_, std::forward<Fields>(fields)...).wait();
    run_until_idle();
    return reply;
  }
  /// The same for the request that `make` returns. `make` receives the `reply_to` as its argument.
  template <class Make, casty::detail::if_takes_reply<Make> = 0>
  auto ask(Make make) {
    auto reply = system().ask(self_, std::move(make)).wait();
    run_until_idle();
    return reply;
  }
  // diagnostic
  template <class MessageNeedsExactlyOneReplyTo, class... Fields>
    requires casty::detail::asks_no_request<MessageNeedsExactlyOneReplyTo, Protocol>
  result<casty::detail::no_reply_type> ask(Fields&&...) = delete;
  // diagnostic
  template <class RequestNotInProtocol, class... Fields>
    requires(!accepts<Protocol, RequestNotInProtocol>)
  result<casty::detail::no_reply_type> ask(Fields&&...) = delete;

  /// Lets virtual time pass, and runs each timer when it expires.
  behavior_kit& advance(duration span) {
    system().advance(span);
    return *this;
  }

 private:
  actor_ref<Protocol> self_;
};

}  // namespace casty::testkit
