#include "runtime/messaging/failure_reasons.hpp"

#include <string>

#include <doctest/doctest.h>

namespace {

using casty::detail::reason_scope;

std::string as_reason(const std::string& text) {
  const reason_scope explained(text);
  return reason_scope::current();
}

TEST_CASE("runtime/messaging/failure_reasons: a reason is short, printable and has no password") {
  CHECK(as_reason("no route to host=db password=hunter2") == "no route to host=db ...");
  CHECK(as_reason("at postgresql://me:hunter2@db/bank") == "at postgresql...");
  CHECK(as_reason("at http://db: password authentication failed").ends_with("failed"));
  CHECK(as_reason("a\n\x1B") == "a\\n\\x1B");
  CHECK(as_reason(std::string(5000, 'x')).size() == 353);
  CHECK(reason_scope::current().empty());
}

TEST_CASE("runtime/messaging/failure_reasons: the table forgets only old reasons") {
  const reason_scope outer("first");
  const auto add_others = [](int count) {
    for (int each = 0; each < count; ++each) {
      (void)as_reason(std::to_string(each));
    }
  };

  add_others(2000);
  CHECK(reason_scope::current() == "first");
  add_others(5000);
  CHECK(reason_scope::current().empty());
}

}  // namespace
