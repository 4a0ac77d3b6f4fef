#include "observe/access.hpp"

#include <string>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"

namespace http_access_test {

using casty::observe::access_rules;

TEST_CASE("observe/access: an allowed host matches in full, in any case and with any port") {
  const access_rules rules("127.0.0.1", "", {}, {"shop.example", "[2001:db8::1]"});

  for (const std::string host :
       {"shop.example", "SHOP.example:443", "[2001:db8::1]:80", "localhost"}) {
    CHECK_MESSAGE(!rules.refusal_of({"/", host, ""}), host);
  }
  for (const std::string host :
       {"", "my.shop.example", "shop.example.test", "shop.example:1@a.test"}) {
    CHECK_MESSAGE(rules.refusal_of({"/", host, ""}).has_value(), host);
  }
}

TEST_CASE("observe/access: an allowed host that could never match is refused") {
  for (const std::string name :
       {"", "*.example", "shop.example:80", "https://shop.example", "a,b"}) {
    CHECK_THROWS_AS(access_rules("127.0.0.1", "", {}, {name}), casty::error);
  }
}

}  // namespace http_access_test
