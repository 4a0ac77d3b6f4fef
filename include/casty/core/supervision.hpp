/// @file
/// Supervision strategies: they decide what happens to an actor that fails.
#pragma once

#include <cstdint>
#include <exception>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/detail/shared_function.hpp"
#include "casty/core/duration.hpp"

namespace casty {

/// The decision about a failed actor.
enum class directive : std::uint8_t {
  restart,   ///< restarts from the supervised behavior; the mailbox is kept
  stop,      ///< stops the actor
  escalate,  ///< passes the failure to the next outer strategy, and finally to the parent, which
             ///< then fails with it
  resume,    ///< keeps the behavior; an actor that failed during a start or restart stops
};

// diagnostic
/// Diagnostic for a `decide` with a clause that does not take one exception, or does not return a
/// `casty::directive`.
template <class... Clauses>
struct clause_must_take_an_exception_and_give_a_directive : detail::diagnostic {
  static_assert(detail::is_free_of<clause_must_take_an_exception_and_give_a_directive>,
                "casty::decide: a clause has the wrong signature; take one exception of a named "
                "type, not auto, and return a casty::directive");
};

namespace detail {

template <class Signature>
struct clause_of {};
template <class Class, class Caught>
struct clause_of<directive (Class::*)(Caught) const> {
  using caught = std::remove_cvref_t<Caught>;
};
template <class Class, class Caught>
struct clause_of<directive (Class::*)(Caught) const noexcept>
    : clause_of<directive (Class::*)(Caught) const> {};
template <class Caught>
struct clause_of<directive (*)(Caught)> {
  using caught = std::remove_cvref_t<Caught>;
};
template <class Caught>
struct clause_of<directive (*)(Caught) noexcept> : clause_of<directive (*)(Caught)> {};

// Has no member `caught` if `Clause` is not a valid clause.
template <class Clause>
struct shape_of_clause : clause_of<Clause> {};
template <class Clause>
  requires requires { &Clause::operator(); }
struct shape_of_clause<Clause> : clause_of<decltype(&Clause::operator())> {};

template <class Clause>
concept is_clause = requires {
  typename shape_of_clause<Clause>::caught;
} && std::is_invocable_v<const Clause&, const typename shape_of_clause<Clause>::caught&>;

// Returns true if the clause takes the exception, and stores its decision in `made`.
template <class Clause>
bool ask_clause(const Clause& clause, const std::exception_ptr& failure, directive& made) {
  using caught = typename shape_of_clause<Clause>::caught;
  if constexpr (std::is_same_v<caught, std::exception_ptr>) {
    made = clause(failure);
    return true;
  } else {
    try {
      std::rethrow_exception(failure);
    } catch (const caught& exception) {
      made = clause(exception);
      return true;
    } catch (...) {
      return false;
    }
  }
}

}  // namespace detail

/// Decides what happens after a failure:
///
///     (const std::exception_ptr&) -> directive
///
/// @thread  Called by the threads of all actors that use it, possibly at once. It must not have
///          mutable state.
class decider {
 public:
  /// Always decides `directive::restart`.
  decider() noexcept = default;
  template <class Function>
    requires(!std::is_same_v<Function, decider> &&
             std::is_invocable_r_v<directive, const Function&, const std::exception_ptr&>)
  decider(Function function) : function_(std::move(function)) {}

  [[nodiscard]] directive operator()(const std::exception_ptr& failure) const {
    return function_ ? function_(failure) : directive::restart;
  }

 private:
  detail::shared_function<directive(const std::exception_ptr&)> function_;
};

/// Makes a decider from clauses, which are tried in order like the handlers of a `try` block. The
/// first clause that takes the exception decides. If there is none, the decision is
/// `directive::restart`.
///
///     (const Exception&) -> directive
///     (std::exception_ptr) -> directive, for any exception
template <class... Clauses>
[[nodiscard]] decider decide(Clauses... clauses) {
  if constexpr ((detail::is_clause<Clauses> && ...)) {
    return decider([... clauses = std::move(clauses)](const std::exception_ptr& failure) {
      directive made = directive::restart;
      (void)(detail::ask_clause(clauses, failure, made) || ...);
      return made;
    });
  } else {
    clause_must_take_an_exception_and_give_a_directive<Clauses...>::see();
    return {};
  }
}

/// The delay before a restart. It begins with `min`, and doubles with each further restart up to
/// `max`. After a time of `reset_after` without a failure, it begins with `min` again.
struct restart_backoff {
  duration min = {};  ///< 0: restart immediately
  duration max = duration::seconds(30);
  /// The largest random extra delay, as a fraction of the delay from 0 to 1. It prevents actors
  /// that failed together from restarting together.
  double jitter = 0.2;
  duration reset_after = duration::seconds(60);
};

/// Restarts or stops only the failed actor. If an actor needs more than `max_restarts` restarts
/// within the time `within`, it stops. By default the fourth failure within 60 s stops the actor.
struct one_for_one_strategy {
  std::uint32_t max_restarts = 3;
  duration within = duration::seconds(60);
  casty::decider decider = {};
  restart_backoff backoff = {};
};

/// Restarts or stops all siblings together. A restart or stop also applies to all other children of
/// the same parent with an all-for-one strategy, except those on dedicated threads, or on a
/// `local_worker` that does not run the parent. For an actor without a parent, it applies only to
/// the actor itself.
struct all_for_one_strategy {
  std::uint32_t max_restarts = 3;
  duration within = duration::seconds(60);
  casty::decider decider = {};
  restart_backoff backoff = {};
};

}  // namespace casty
