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
