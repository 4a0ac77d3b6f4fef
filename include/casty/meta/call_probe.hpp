/// @file
/// Tests whether a function object accepts some arguments, without instantiating its body.
///
/// `std::is_invocable` instantiates the body of a generic lambda to deduce its result. With the
/// wrong arguments, that gives errors in the user's code.
#pragma once

#include <type_traits>
#include <utility>

namespace casty::meta {

/// An argument for a parameter of any type. Only for unevaluated code.
struct any_argument {
  template <class Parameter>
  operator Parameter&() const&;
  template <class Parameter>
  operator Parameter() const&&;
};

/// An argument only for `auto`, and for a type whose constructor takes all types.
struct unknown_argument {};

namespace detail {

struct callable_base {
  void operator()() const;
};
template <class Function>
struct with_callable_base : Function, callable_base {};

// The name is ambiguous if both bases declare it.
template <class Function>
concept has_call_operator = !requires { &with_callable_base<Function>::operator(); };

struct fallback_result {};

// The fallback is the better match for the object, and the worse one for the last argument. So the
// call is ambiguous exactly if a const operator of `Function` is viable, and neither is selected.
template <class Function, class... Leading>
struct with_fallback : Function {
  using Function::operator();
  fallback_result operator()(Leading&..., ...);
};

template <class Function, class Last, class... Leading>
concept selects_fallback =
    __is_same(fallback_result, decltype(std::declval<with_fallback<Function, Leading...>&>()(
                                   std::declval<Leading&>()..., std::declval<Last>())));

// Like `with_fallback`, but the call is ambiguous only if an operator of `Function` matches an
// argument better than `Parameters` do.
template <class Function, class... Parameters>
struct with_rival : Function {
  using Function::operator();
  fallback_result operator()(Parameters...);
};

}  // namespace detail

/// False if `Function` is known to lack a call operator.
template <class Function>
concept is_function_object =
    __is_class(Function) && (__is_final(Function) || detail::has_call_operator<Function>);

/// True if a call operator of `Function` is viable for `(Leading&..., Last)`. Only an operator that
/// is not const, or that belongs to a final class, is instantiated.
template <class Function, class Last, class... Leading>
concept takes_arguments =
    is_function_object<Function> &&
    ((__is_final(Function) && std::is_invocable_v<Function&, Leading&..., Last>) ||
     (!__is_final(Function) && !detail::selects_fallback<Function, Last, Leading...>));

/// True if `Function`, called with `(Leading&..., Argument, Last)`, binds `Argument` to a reference
/// with fewer qualifiers than `Reference`. False for a parameter by value, and for a final class.
template <class Function, class Argument, class Reference, class Last, class... Leading>
concept binds_better_than =
    is_function_object<Function> && !__is_final(Function) &&
    !requires(detail::with_rival<Function, Leading&..., Reference, Last&&>& function) {
      detail::fallback_result{
          function(std::declval<Leading&>()..., std::declval<Argument>(), std::declval<Last>())};
    };

/// True if the parameter after `Leading` is `auto`. Braces tell it from a type like `std::any`,
/// because no type is deduced from them. For such a type, the operator is instantiated.
template <class Function, class... Leading>
concept ends_with_auto =
    takes_arguments<Function, const unknown_argument&, Leading...> &&
    !requires(Function& function, Leading&... leading) { function(leading..., {}); } &&
    !requires(Function& function, Leading&... leading) { function(leading..., {0}); };

}  // namespace casty::meta
