/// @file
/// `probe`: an actor that records the messages it receives, for the test to check.
#pragma once

#include <concepts>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/core/detail/type_key.hpp"
#include "casty/testkit/test_system.hpp"
#include "casty/testkit/unexpected.hpp"

namespace casty::testkit {

namespace detail {

// A received message.
struct arrival {
  explicit arrival(const void* identity) noexcept : type(identity) {}
  arrival(const arrival&) = delete;
  arrival& operator=(const arrival&) = delete;
  virtual ~arrival() = default;
  [[nodiscard]] virtual std::string text() const = 0;

  const void* type;
};

template <class Message>
struct arrival_of final : arrival {
  explicit arrival_of(Message&& from)
      : arrival(casty::detail::identity_of<Message>()), message(std::move(from)) {}
  [[nodiscard]] std::string text() const override { return detail::text_of_value(message); }

  Message message;
};

// The messages that the test has not taken yet. Shared with the actor, which may outlive the probe.
struct arrivals {
  std::deque<std::unique_ptr<arrival>> waiting;
  std::uint64_t count = 0;
};

template <class Message>
[[nodiscard]] auto recording_handler(const std::shared_ptr<arrivals>& arrivals) {
  return [arrivals](Message&& m) {
    arrivals->waiting.push_back(std::make_unique<arrival_of<Message>>(std::move(m)));
    ++arrivals->count;
    return outcome::same;
  };
}

template <class Protocol, class... Messages>
[[nodiscard]] behavior<Protocol> taking_all(meta::type_list<Messages...>,
                                            const std::shared_ptr<arrivals>& arrivals) {
  return behaviors::receive<Protocol>(detail::recording_handler<Messages>(arrivals)...);
}

// Variables instead of concepts, because compilers explain a false variable in one line.
template <class Protocol, class Message>
inline constexpr bool can_expect = accepts<Protocol, Message>;
template <class Protocol, class Message>
inline constexpr bool can_compare = accepts<Protocol, Message> && std::equality_comparable<Message>;
template <class Protocol, class Message>
inline constexpr bool lacks_equality =
    accepts<Protocol, Message> && !std::equality_comparable<Message>;

// The part of a probe that does not depend on the protocol.
class probe_base {
 public:
  probe_base(const probe_base&) = delete;
  probe_base& operator=(const probe_base&) = delete;

  /// Lets `span` pass, and fails if a message arrives during this time, or is already waiting.
  void expect_none(duration span = duration::milliseconds(100));

  /// Waits until `actor` has stopped.
  void expect_terminated(const any_ref& actor, duration timeout = duration::seconds(3));

  /// Number of messages received since the start, including those that the test has taken.
  [[nodiscard]] std::uint64_t received() const noexcept { return arrived_->count; }

  /// Calls `body`, and fails if it takes longer than `span` of virtual time. Expectations of this
  /// probe within `body` do not wait beyond this limit.
  template <class Body>
  auto within(duration span, Body&& body) {
    const span_limit limit(*this, span);
    if constexpr (std::is_void_v<std::invoke_result_t<Body>>) {
      std::forward<Body>(body)();
      limit.check();
    } else {
      auto deadline = std::forward<Body>(body)();
      limit.check();
      return deadline;
    }
  }

 protected:
  explicit probe_base(test_system& system);
  ~probe_base() = default;

  // The next message, which must be of the type `type`.
  [[nodiscard]] std::unique_ptr<arrival> next(const void* type, const std::string& wanted,
                                              duration span);
  // The next message of any type; null if none arrived until `until`.
  [[nodiscard]] std::unique_ptr<arrival> any(duration until);
  [[nodiscard]] duration deadline(duration span) const noexcept;
  [[noreturn]] void missed(const std::string& wanted, duration span, const std::string& skipped);

  test_system& system_;
  std::shared_ptr<arrivals> arrived_;

 private:
  class span_limit {
   public:
    span_limit(probe_base& probe, duration span) noexcept;
    span_limit(const span_limit&) = delete;
    span_limit& operator=(const span_limit&) = delete;
    ~span_limit() { probe_.limit_ = outer_; }
    void check() const;

   private:
    probe_base& probe_;
    duration span_;
    duration start_;
    duration outer_;
  };

  duration limit_ = duration::max();
};

}  // namespace detail

/// An actor of a `test_system` that records its messages in the order of their arrival. It can be
/// used wherever a ref or a `reply_to` is needed. Waiting takes only virtual time. A failed
/// expectation throws `unexpected`.
///
/// @tparam Protocol  The messages that the probe accepts: a protocol, or a single message.
/// @thread           The thread of its system, which must outlive the probe.
template <class Protocol>
class probe : public detail::probe_base {
 public:
  explicit probe(test_system& system, std::string_view name = {})
      : probe_base(system),
        ref_(detail::spawn_local(
            system, detail::taking_all<Protocol>(messages_of<Protocol>{}, arrived_), name)) {
    system.set_aside(ref_);
  }
  ~probe() { system_.stop(ref_); }

  [[nodiscard]] const actor_ref<Protocol>& ref() const noexcept { return ref_; }
  template <class Part, casty::detail::if_defined<Part> = 0>
    requires part_of<Part, Protocol>
  operator actor_ref<Part>() const {
    return ref_;
  }
  template <class Reply>
    requires accepts<Protocol, Reply>
  operator reply_to<Reply>() const {
    return ref_;
  }

  /// Removes and returns the next message. It must be a `Message`, and must arrive within
  /// `timeout`.
  template <class Message>
    requires detail::can_expect<Protocol, Message>
  Message expect(duration timeout = duration::seconds(3)) {
    const auto next_arrival = next(casty::detail::identity_of<Message>(),
                                   "a message " + std::string(meta::type_name<Message>), timeout);
    return std::move(static_cast<detail::arrival_of<Message>&>(*next_arrival).message);
  }
  /// Removes and returns the next message, which must equal `wanted`.
  template <class Message>
    requires detail::can_compare<Protocol, Message>
  Message expect(const Message& wanted, duration timeout = duration::seconds(3)) {
    const std::string text = detail::text_of_value(wanted);
    const auto next_arrival = next(casty::detail::identity_of<Message>(), text, timeout);
    auto& message = static_cast<detail::arrival_of<Message>&>(*next_arrival).message;
    if (!(message == wanted)) {
      system_.fail("expected " + text + ", but received " + next_arrival->text());
    }
    return std::move(message);
  }
  // diagnostic
  template <class NotInProtocol>
    requires(!detail::can_expect<Protocol, NotInProtocol>)
  NotInProtocol expect(duration timeout = duration::seconds(3)) = delete;
  // diagnostic
  template <class NotInProtocol>
    requires(!detail::can_expect<Protocol, NotInProtocol>)
  NotInProtocol expect(const NotInProtocol&, duration timeout = duration::seconds(3)) = delete;
  // diagnostic
  template <class MessageHasNoEqualityExpectItsTypeAndLook>
    requires detail::lacks_equality<Protocol, MessageHasNoEqualityExpectItsTypeAndLook>
  MessageHasNoEqualityExpectItsTypeAndLook expect(const MessageHasNoEqualityExpectItsTypeAndLook&,
                                                  duration timeout = duration::seconds(3)) = delete;

  /// Returns the first `Message` for which `fits` returns true. Drops all messages before it.
  ///
  ///     (const Message&) -> bool
  template <class Message, class Predicate>
    requires accepts<Protocol, Message> && std::predicate<Predicate&, const Message&>
  Message fish(Predicate fits, duration timeout = duration::seconds(3)) {
    const duration until = deadline(timeout);
    std::string skipped;
    while (const auto next_arrival = any(until)) {
      if (next_arrival->type == casty::detail::identity_of<Message>()) {
        auto& message = static_cast<detail::arrival_of<Message>&>(*next_arrival).message;
        if (fits(std::as_const(message))) {
          return std::move(message);
        }
      }
      skipped += (skipped.empty() ? "" : ", ") + next_arrival->text();
    }
    missed("a message " + std::string(meta::type_name<Message>) + " that fits", timeout, skipped);
  }
  /// Returns the first `Message`. Drops all messages before it.
  template <class Message>
    requires accepts<Protocol, Message>
  Message fish(duration timeout = duration::seconds(3)) {
    return fish<Message>([](const Message&) { return true; }, timeout);
  }
  // diagnostic
  template <class NotInProtocol, class... Others>
    requires(!detail::can_expect<Protocol, NotInProtocol>)
  NotInProtocol fish(Others&&...) = delete;

 private:
  actor_ref<Protocol> ref_;
};

}  // namespace casty::testkit
