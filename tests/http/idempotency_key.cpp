#include "http/idempotency_key.hpp"

#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "casty/sharding/detail/request_route.hpp"
#include "http/problems.hpp"

namespace idempotency_key_test {

namespace {

using casty::http::key_of_header;
using casty::http::problem;

bool gives(std::string_view header, std::string_view key) {
  return key_of_header(header).high == casty::detail::key_of_caller(key).high;
}

TEST_CASE("http/idempotency_key: a structured key loses its escapes and parameters") {
  for (const char* const each :
       {"k", R"("k")", R"("k";v=1)", R"("k"; a;b=?0;c=-1.5;*d=:aGk=:;e=A/b;f="\";")"}) {
    CHECK(gives(each, "k"));
  }
  CHECK(gives(R"("a\"b\\;c")", R"(a"b\;c)"));
  CHECK(gives("k;v=1", "k;v=1"));
  CHECK(gives('"' + std::string(510, '\\') + '"', std::string(255, '\\')));
}

TEST_CASE("http/idempotency_key: a malformed structured key is refused") {
  for (const char* const each :
       {"\"", "\"k", "\"k\\", "\"\xC3\xA4\"", R"("\n")", R"("a", "b")", R"("k" ;v)", R"("k";)",
        R"("k";V)", R"("k";v=)", R"("k";v=1.)", R"("k";v=?2)", R"("k";v=:a)"}) {
    CHECK_THROWS_AS((void)key_of_header(each), problem);
  }
}

TEST_CASE("http/idempotency_key: a key has 1 to 255 bytes") {
  for (const std::string& each : {std::string(), std::string("\"\""), std::string(256, 'k')}) {
    CHECK_THROWS_AS((void)key_of_header(each), problem);
  }
}

TEST_CASE("http/idempotency_key: the key of a user keeps the hash that entities have stored") {
  const auto key = casty::http::key_of_user(key_of_header("k"), "alice");

  CHECK(key.high == 0x6a8e6c79bff0f9a3U);
  CHECK(key.low == 0xafb4469114f42c1dU);
}

}  // namespace

}  // namespace idempotency_key_test
