/// @file
/// Calls of entities to the outside: their outcomes, and the functions that perform them.
///
/// A **call** is a struct with `using reply = TYPE;`. See `entity_context::call`.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/task.hpp"
#include "casty/persistence/detail/derived_name.hpp"
#include "casty/persistence/detail/stored_message.hpp"
#include "casty/persistence/verdict.hpp"
#include "casty/runtime/ask.hpp"

namespace casty {

/// The outcome of a call that has got a reply. It counts only while the call with this key is open.
template <class Call>
struct answered {
  Call call;
  std::string key;
  typename Call::reply reply;
};
/// The outcome of a call whose time limit has passed. **The call may have had its effect.**
template <class Call>
struct unanswered {
  Call call;
  std::string key;
};

/// Options of a performer.
struct call_options {
  std::uint32_t at_once = 16;  ///< attempts on each node, from 1 to 1,024; 100,000 without threads
  /// An attempt without a reply fails after this time. A function that blocks cannot be ended: it
  /// is logged then, and its call is not tried again until it returns.
  duration timeout = duration::seconds(30);
  /// Up to this many blocking attempts give up their slot at their timeout, so that hung attempts
  /// do not stop other calls. Their threads keep running, in addition to `at_once`. At most 1,024.
  std::uint32_t abandoned_max = 64;
};

// diagnostic
/// Diagnostic for a performer with neither of the forms that `perform` lists.
template <class Call, class Reply>
struct performer_must_take_call_and_key_and_give : detail::diagnostic {
  static_assert(detail::is_free_of<performer_must_take_call_and_key_and_give>,
                "casty::perform: the function has the wrong signature; take (const Call&, const "
                "std::string& key), and either return Call::reply or also take a "
                "reply_to<Call::reply>");
};

namespace detail {

inline constexpr std::string_view answered_prefix = "casty.answered.";
inline constexpr std::string_view unanswered_prefix = "casty.unanswered.";

/// Takes a function that encodes the outcome of an attempt, or throws its failure.
using attempt_callback = std::function<void(const std::function<stored_message()>& outcome)>;

/// A performer, without its types.
///
/// @thread  Any.
class performer {
 public:
  performer(const performer&) = delete;
  performer& operator=(const performer&) = delete;
  virtual ~performer() = default;

  /// Calls `ended` once, on any thread, unless it throws.
  virtual void attempt(system_services* system, const stored_message& call, const std::string& key,
                       attempt_callback ended) const = 0;
  [[nodiscard]] virtual stored_message unanswered_of(const stored_message& call,
                                                     const std::string& key) const = 0;
  /// Whether it performs the calls with this stored name.
  [[nodiscard]] virtual bool performs(std::string_view stored_name) const noexcept = 0;

  const std::string_view name;
  const call_options options;
  const bool blocks;

 protected:
  /// @throws  `casty::error` with bad_argument for an option outside of its range.
  performer(std::string_view call_name, const call_options& chosen, bool is_blocking);
};

template <class Call, class Function>
concept returns_reply = std::is_invocable_r_v<
    std::conditional_t<std::is_same_v<typename Call::reply, done>, void, typename Call::reply>,
    const Function&, const Call&, const std::string&>;
// The result of `std::bind` accepts surplus arguments, and would drop the `reply_to`.
template <class Call, class Function>
concept replies_later = std::is_invocable_v<const Function&, const Call&, const std::string&,
                                            reply_to<typename Call::reply>> &&
                        !(std::is_bind_expression_v<Function> && returns_reply<Call, Function>);

// Results that report a failure without an exception, or only later.
template <class Returned>
inline constexpr bool can_hold_failure = is_task<Returned>;
template <class Value>
inline constexpr bool can_hold_failure<future<Value>> = true;
template <class Value>
inline constexpr bool can_hold_failure<result<Value>> = true;

// diagnostic
template <class Call>
struct result_of_performer_is_ignored : diagnostic {
  static_assert(is_free_of<result_of_performer_is_ignored>,
                "casty::perform: the returned task, future or result is ignored, so a failed call "
                "counts as done; throw on failure, or take a reply_to");
};

template <class Call, class Function>
class typed_performer final : public performer {
  using reply_type = typename Call::reply;

 public:
  typed_performer(Function function, const call_options& chosen)
      : performer(wire::name_of<Call>, chosen, !replies_later<Call, Function>),
        function_(std::move(function)) {}

  void attempt(system_services* system, const stored_message& call, const std::string& key,
               attempt_callback ended) const override {
    const Call asked = read(call);
    if constexpr (replies_later<Call, Function>) {
      ask_state* const block = detail::open_ask_for<reply_type>(system);
      auto reply = ask_access::make<future<reply_type>>(block).within(options.timeout);
      function_(asked, key, reply_access::make<reply_type>(block));
      std::move(reply).then([call, key, ended = std::move(ended)](result<reply_type> given) {
        ended([&] { return outcome_of(call, key, std::move(given).value()); });
      });
    } else if constexpr (std::is_same_v<reply_type, done>) {
      if constexpr (can_hold_failure<decltype(function_(asked, key))>) {
        result_of_performer_is_ignored<Call>::see();
      }
      (void)function_(asked, key);
      ended([&] { return outcome_of(call, key, done{}); });
    } else {
      reply_type reply = function_(asked, key);
      ended([&] { return outcome_of(call, key, std::move(reply)); });
    }
  }
  [[nodiscard]] stored_message unanswered_of(const stored_message& call,
                                             const std::string& key) const override {
    return detail::store_message(unanswered<Call>{read(call), key});
  }
  [[nodiscard]] bool performs(std::string_view stored_name) const noexcept override {
    return wire::is_called<Call>(stored_name);
  }

 private:
  [[nodiscard]] static Call read(const stored_message& call) {
    return wire::decode_stored<Call>(call.label(), call.view());
  }
  [[nodiscard]] static stored_message outcome_of(const stored_message& call, const std::string& key,
                                                 reply_type reply) {
    return detail::store_message(answered<Call>{read(call), key, std::move(reply)});
  }

  Function function_;
};

template <class Call>
struct performer_of {
  std::shared_ptr<const performer> untyped;
};

}  // namespace detail

template <class Call>
struct schema<answered<Call>> : detail::derived_name<detail::answered_prefix, Call> {};
template <class Call>
struct schema<unanswered<Call>> : detail::derived_name<detail::unanswered_prefix, Call> {};

/// Names the function that performs the calls of one type, for `behaviors::entity`. It runs outside
/// of the entity, on several threads at once, and has one of two forms:
///
///     (const Call&, const std::string& key) -> Call::reply                    // may block
///     (const Call&, const std::string& key, reply_to<Call::reply>) -> void    // must not block
///
/// For the reply `done`, the first form may return nothing. An exception fails the attempt, and a
/// later attempt has the same key. Attempts can overlap, so the service must apply each key once.
///
/// @throws  `casty::error` with bad_argument for an option outside of its range.
template <class Call, class Function>
[[nodiscard]] detail::performer_of<Call> perform(Function function,
                                                 const call_options& options = {}) {
  if constexpr (!wire::detail::storable<answered<Call>>) {
    decltype(explain(wire::detail::stored_flaw<answered<Call>>{}))::see();
    return {};
  } else if constexpr (!detail::replies_later<Call, Function> &&
                       !detail::returns_reply<Call, Function>) {
    performer_must_take_call_and_key_and_give<Call, typename Call::reply>::see();
    return {};
  } else {
    using made = detail::typed_performer<Call, Function>;
    return {std::shared_ptr<const detail::performer>(new made(std::move(function), options))};
  }
}

}  // namespace casty
