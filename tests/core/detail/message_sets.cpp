#include "casty/core/detail/message_sets.hpp"

#include <concepts>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/core/joined.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::detail::defect;
using casty::meta::type_list;
using casty::testkit::test_system;

struct Print {
  std::unique_ptr<char> letter;
};
struct Feed {};
struct Read {
  casty::reply_to<std::string> reply_to;
};
struct Ready {};
struct Jobs : casty::protocol<Print, Feed> {};
struct Orders : casty::joined<Jobs, Read> {};
struct Printer : casty::joined<Orders, Ready> {};
struct Page {
  std::string text;
};
using Context = casty::actor_context<Printer>;

template <class List, class... Parts>
using Selected = typename casty::detail::selected<List, Parts...>::type;
static_assert(std::is_same_v<Selected<casty::messages_of<Printer>, Feed, Jobs, Orders>,
                             type_list<Feed, Print, Read>>);
static_assert(std::is_same_v<casty::without<Printer, Jobs, Feed, Ready>, casty::protocol<Read>>);
static_assert(std::is_same_v<casty::without<Jobs, Printer>, casty::protocol<>>);

template <const auto& Function, class State = Page>
using Form = typename casty::detail::described<
    Printer, State, decltype(behaviors::each<Feed>(Function))>::template form<Feed>;

constexpr auto copies = [](Page page, auto) { page.text.clear(); };
constexpr auto copies_number = [](auto&, int, auto) {};
constexpr auto reads = [](const Page&, const auto&) {};
constexpr auto reads_number = [](const int&, auto&&) {};
constexpr auto all_auto = [](auto& ctx, auto& page, auto) { ctx.log().info(page.text); };
constexpr auto only_context = [](auto& ctx, auto) { ctx.unstash_all(); };
static_assert(Form<copies>::flaw == defect::copies_state &&
              Form<copies_number, int>::flaw == defect::copies_state);
static_assert(Form<reads>::flaw == defect::none && Form<reads_number, int>::flaw == defect::none);
static_assert(Form<all_auto>::takes_state && Form<all_auto>::flaw == defect::none);
static_assert(Form<only_context>::flaw == defect::none && !Form<only_context>::takes_state);

constexpr auto copies_auto = [](auto&, auto page, auto) { page.text.clear(); };
constexpr auto forwards_auto = [](auto&, auto&& page, auto) { page.text.clear(); };
constexpr auto reads_auto = [](auto&, const auto&, auto) {};
constexpr auto constrained = [](auto&, std::integral auto& count, auto) { ++count; };
static_assert(Form<copies_auto>::flaw == defect::copies_state &&
              Form<forwards_auto>::flaw == defect::none);
static_assert(Form<reads_auto>::flaw == defect::none &&
              Form<constrained, int>::flaw == defect::none);

struct Mixed {
  void operator()(auto& ctx, auto /*m*/) const { ctx.unstash_all(); }
  void operator()(Page& /*page*/, Feed /*m*/) const {}
};
constexpr Mixed mixed;
constexpr auto is_mutable = [](auto) mutable {};
constexpr auto gives_number = [](auto) { return 1; };
static_assert(Form<mixed>::flaw == defect::each_ambiguous);
static_assert(Form<is_mutable>::flaw == defect::each_arguments);
static_assert(Form<all_auto, casty::no_state>::flaw == defect::each_arguments);
static_assert(Form<gives_number>::flaw == defect::result);

struct Printing {
  void operator()(Page& page, Print m) const { page.text += *m.letter; }
  casty::task<void> operator()(Context& ctx, Page& page, Feed /*m*/) const {
    co_await ctx.sleep(casty::duration::milliseconds(1));
    page.text += '/';
  }
  std::string operator()(const Page& page, const Read& /*m*/) const { return page.text; }
  casty::outcome operator()(Ready /*m*/) const { return behaviors::stopped; }
};

behavior<Printer> printing() {
  return behaviors::with_state<Printer>(Page{}, behaviors::each<Printer>(Printing{}));
}
behavior<Printer> warming_up() {
  return behaviors::receive<Printer>(behaviors::stash<Jobs, Orders>, [](Context& ctx, Ready) {
    ctx.unstash_all();
    return printing();
  });
}

TEST_CASE("core/detail/message_sets: stash keeps move-only messages and requests in order") {
  test_system system;
  const auto printer = system.spawn(warming_up());
  printer.tell(Print{std::make_unique<char>('a')});
  printer.tell(Feed{});
  auto early = system.ask<Read>(printer);

  printer.tell(Ready{});
  printer.tell(Print{std::make_unique<char>('b')});

  CHECK(early.get() == "a/");
  CHECK(system.ask<Read>(printer).get() == "a/b");
}

TEST_CASE("core/detail/message_sets: a stashed request fails when the actor stops") {
  test_system system;
  const auto printer = system.spawn(behaviors::receive<Printer>(
      behaviors::stash<casty::without<Printer, Ready>>, behaviors::each<Ready>(Printing{})));
  auto reply = system.ask<Read>(printer);

  printer.tell(Ready{});

  CHECK(reply.wait().error() == casty::errc::dead_target);
}

TEST_CASE("core/detail/message_sets: ignore drops a whole protocol, and fails its asks") {
  test_system system;
  const auto printer = system.spawn(behaviors::receive<Printer>(
      behaviors::ignore<Orders, Ready>, behaviors::each<casty::protocol<>>(reads)));

  CHECK(system.ask<Read>(printer).wait().error() == casty::errc::no_reply);
}

TEST_CASE("core/detail/message_sets: each forwards requests, and the receiver replies") {
  test_system system;
  const auto printer = system.spawn(printing());
  const auto front =
      system.spawn(behaviors::receive<Orders>(behaviors::each<Orders>([printer](auto m) {
        printer.tell(std::move(m));
        return behaviors::same;
      })));

  front.tell(Print{std::make_unique<char>('x')});

  CHECK(system.ask<Read>(front).get() == "x");
}

using OtherJobs = decltype(behaviors::otherwise<Jobs>([] {}));
using OtherOrders = decltype(behaviors::otherwise<Orders>([] {}));
static_assert(casty::detail::fits<Jobs, Page, OtherJobs> &&
              casty::detail::fits<Feed, Page, OtherJobs>);
static_assert(!casty::detail::fits<casty::joined<Jobs, Ready>, Page, OtherJobs>);
static_assert(!casty::detail::fits<Orders, Page, OtherOrders>);

TEST_CASE("core/detail/message_sets: otherwise with a list takes only what has no other handler") {
  int others = 0;
  test_system system;
  const auto printer = system.spawn(
      behaviors::with_state<Orders>(Page{}, behaviors::otherwise<Jobs>([&others] { ++others; }),
                                    behaviors::each<Print, Read>(Printing{})));

  printer.tell(Print{std::make_unique<char>('x')});
  printer.tell(Feed{});

  CHECK(system.ask<Read>(printer).get() == "x");
  CHECK(others == 1);
}

}  // namespace
