#include "casty/core/protocol.hpp"

#include <type_traits>
#include <utility>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/core/joined.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;

constexpr int count = 300;  // more than the 256 operands that clang allows in a fold

template <int Number>
struct Note {};

template <int Number>
struct Recorder {
  int* sum;
  casty::outcome operator()(auto& /*ctx*/, Note<Number> /*note*/) const {
    *sum += Number;
    return behaviors::same;
  }
};

template <class Numbers>
struct Family;
template <int... Numbers>
struct Family<std::integer_sequence<int, Numbers...>> {
  using Listed = casty::protocol<Note<Numbers>...>;
  using Reversed = casty::protocol<Note<count - 1 - Numbers>...>;
  struct All : casty::joined<Note<Numbers>..., Reversed> {};
  static_assert(std::is_base_of_v<Listed, All>);
  static_assert(std::is_same_v<Listed, casty::protocol_of<decltype(casty::message_types<All>)>>);
  static_assert(
      casty::detail::fits<All, casty::no_state,
                          std::remove_const_t<decltype(behaviors::ignore<Note<Numbers>...>)>>);
  static_assert(std::is_same_v<
                casty::detail::complaint_of<casty::joined<All, int>, int, Recorder<Numbers>...>,
                casty::detail::complaint<casty::handlers_do_not_fit, casty::joined<All, int>,
                                         casty::no_handler_for<int>>>);

  static_assert(
      casty::detail::all_fit<All, int,
                             typename casty::detail::flat_handlers<
                                 int, decltype(behaviors::handlers(
                                          Recorder<Numbers>{}..., behaviors::handlers()))>::types>);

  static behavior<All> grouped(int& sum) {
    return behaviors::receive<All>(behaviors::handlers(
        behaviors::each<casty::without<All, Note<1>>, Note<2>>([&sum](auto) { ++sum; }),
        behaviors::stash<Note<1>>));
  }
  static behavior<All> pool(int& sum) {
    return behaviors::pool(
        2, behaviors::with_state<All>(0, Recorder<Numbers>{&sum}...),
        {.strategy = casty::routing::consistent_hash([](const auto&) { return 1; }),
         .broadcast = casty::routing::broadcast<Note<1>>});
  }
};
using Notes = Family<std::make_integer_sequence<int, count>>;

TEST_CASE("core/protocol: 300 messages can be joined, narrowed, routed and handled") {
  int sum = 0;
  casty::testkit::test_system system;
  const casty::actor_ref<Notes::Reversed> pool = system.spawn(Notes::pool(sum));

  pool.tell(Note<1>{});
  pool.tell(Note<count - 1>{});
  system.drain();

  CHECK(sum == count + 1);
}

TEST_CASE("core/protocol: one each in a group handles all but one of 300 messages") {
  int handled = 0;
  casty::testkit::test_system system;
  const auto actor = system.spawn(Notes::grouped(handled));

  actor.tell(Note<1>{});
  actor.tell(Note<count - 1>{});
  system.drain();

  CHECK(handled == 1);
}

}  // namespace
