#include "casty/core/task.hpp"

#include <memory>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"

namespace {

using casty::task;

static_assert(std::is_nothrow_move_constructible_v<task<int>>);
static_assert(!std::is_copy_constructible_v<task<int>>);
static_assert(!std::is_default_constructible_v<task<int>>);

task<int> number(int value) { co_return value; }
task<std::unique_ptr<int>> owned(int value) { co_return std::make_unique<int>(value); }
task<void> note(std::string& notes, std::string text) {
  notes += text;
  co_return;
}
task<int> fails() {
  throw std::runtime_error("no");
  co_return 0;
}
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wreturn-type"
// g++ does not report this mistake, not even with all warnings.
task<int> forgets_its_result() { co_await number(1); }
#pragma GCC diagnostic pop
task<int> sum() {
  int total = 0;
  for (int each = 1; each <= 3; ++each) {
    total += co_await number(each);
  }
  const std::unique_ptr<int> more = co_await owned(4);
  co_return total + *more;
}
task<std::string> catches() {
  std::string seen = "nothing";
  try {
    (void)co_await fails();
  } catch (const std::runtime_error& error) {
    seen = error.what();
  }
  co_return seen;
}

TEST_CASE("core/task: a task starts at once, and returns its value when it is done") {
  task<int> made = number(7);
  CHECK(made.done());
  CHECK(made.take() == 7);
  CHECK(*owned(8).take() == 8);
}

TEST_CASE("core/task: a task can return void") {
  std::string notes;
  task<void> made = note(notes, std::string(100, 'x'));
  CHECK(made.done());
  made.take();
  CHECK(notes.size() == 100);
}

TEST_CASE("core/task: an exception of a task is thrown where its value is taken") {
  task<int> made = fails();
  CHECK(made.done());
  CHECK_THROWS_AS((void)made.take(), std::runtime_error);
  CHECK(catches().take() == "no");
}

TEST_CASE("core/task: a task that ends without co_return fails") {
  CHECK_THROWS_WITH_AS((void)forgets_its_result().take(),
                       "casty: bad_behavior: a coroutine has ended without co_return",
                       casty::error);
}

task<bool> truth(bool value) { co_return value; }
task<int> awaits_in_if(std::shared_ptr<int> result) {
  if (co_await truth(true)) {
    co_return *result;
  }
  co_return 0;
}
task<int> awaits_in_while(std::shared_ptr<int> result) {
  while (co_await truth(false)) {
  }
  co_return *result;
}
task<int> awaits_in_switch(std::shared_ptr<int> result) {
  switch (co_await number(2)) {
    case 2:
      co_return *result;
    default:
      co_return 0;
  }
}

TEST_CASE("core/task: an await in a condition works, or throws an error that names g++ 12") {
  const auto result = std::make_shared<int>(7);
  for (const auto coroutine : {&awaits_in_if, &awaits_in_while, &awaits_in_switch}) {
    try {
      const int returned = coroutine(result).take();
      CHECK(returned == 7);
    } catch (const casty::error& failure) {
      CHECK(casty::detail::is_gcc_before_13);
      CHECK(failure.what() == doctest::Contains("g++ 12"));
      CHECK(failure.what() == doctest::Contains("in a variable first"));
    }
    CHECK(result.use_count() == 1);
  }
}

TEST_CASE("core/task: a task can await other tasks") { CHECK(sum().take() == 10); }

TEST_CASE("core/task: a task can be moved, assigned, and dropped with its value") {
  task<std::unique_ptr<int>> original = owned(1);
  task<std::unique_ptr<int>> moved = std::move(original);
  moved = owned(2);
  CHECK(*moved.take() == 2);
  const task<std::unique_ptr<int>> dropped = owned(3);
  CHECK(dropped.done());
}

}  // namespace
