#include "casty/meta/call_probe.hpp"

#include <any>
#include <memory>

#include <doctest/doctest.h>

namespace {

using casty::meta::any_argument;
using casty::meta::ends_with_auto;
using casty::meta::takes_arguments;
using Owner = std::unique_ptr<int>;

// An instantiation of `named` or `generic` would not compile.
constexpr auto named = [](auto& first, Owner) { return first.missing; };
constexpr auto greedy = [](auto& first, const std::any&) { return first.get(); };
constexpr auto generic = [](auto&, auto&& last) { return last.missing; };

struct Sealed final {
  void operator()(auto& /*first*/, int /*last*/) const {}
};

static_assert(takes_arguments<decltype(named), any_argument, Owner>);
static_assert(!takes_arguments<decltype(named), any_argument, Owner, Owner>);
static_assert(!takes_arguments<decltype(named), int, Owner>);
static_assert(takes_arguments<Sealed, int, Owner> && !ends_with_auto<Sealed, Owner>);
static_assert(!takes_arguments<int, int> && !takes_arguments<Owner, int>);

TEST_CASE("meta/call_probe: auto differs from a type that any value converts to") {
  CHECK(ends_with_auto<decltype(generic), Owner>);
  CHECK(!ends_with_auto<decltype(greedy), Owner>);
  CHECK(!ends_with_auto<decltype(named), Owner>);
}

}  // namespace
