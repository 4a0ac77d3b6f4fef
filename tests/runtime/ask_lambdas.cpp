#include "casty/runtime/ask.hpp"

#include <string_view>
#include <utility>

#include <doctest/doctest.h>

#include "casty/testkit/behavior_kit.hpp"
#include "support/other_library.hpp"

namespace {

using namespace other_library;
using casty::task;

struct Open {
  char path[256];  // NOLINT(modernize-avoid-c-arrays)
  casty::reply_to<int> reply_to;
};
class Close {
 public:
  explicit Close(casty::reply_to<int> reply) : reply_(std::move(reply)) {}
  void confirm() const { reply_.tell(-1); }

 private:
  casty::reply_to<int> reply_;
};
struct Files : casty::protocol<Open, Close> {};

casty::behavior<Files> files() {
  return casty::behaviors::receive<Files>(
      [](const Open& request) {
        request.reply_to.tell(static_cast<int>(std::string_view(request.path).size()));
        return casty::behaviors::same;
      },
      [](const Close& request) {
        request.confirm();
        return casty::behaviors::same;
      });
}

constexpr auto make_open = [](const casty::reply_to<int>& reply) { return Open{"abc", reply}; };
Close make_close(casty::reply_to<int> reply) noexcept { return Close(std::move(reply)); }

TEST_CASE_FIXTURE(Stage,
                  "runtime/ask_lambdas: the parameter gives a system the type of the reply") {
  const auto actor = system.spawn(files());
  auto changing = [](casty::reply_to<int>&& reply) mutable noexcept {
    return Close(std::move(reply));
  };

  CHECK(system.ask(actor, make_open).get() == 3);
  CHECK(system.ask(actor, make_close).get() == -1);
  CHECK(system.ask(actor, changing).get() == -1);
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/ask_lambdas: the parameter gives a context the type of the reply") {
  const int result = result_of([](Context& ctx) -> task<int> {
    const auto actor = ctx.spawn(files());
    const int size = co_await ctx.ask(actor, make_open);
    co_return size;
  });

  CHECK(result == 3);
}

TEST_CASE("runtime/ask_lambdas: a behavior kit asks with a lambda") {
  casty::testkit::behavior_kit kit(files());

  CHECK(*kit.ask(make_open) == 3);
  CHECK(*kit.ask(make_close) == -1);
}

}  // namespace
