#include "remote/opcodes.hpp"

#include <algorithm>
#include <cstdint>

#include <doctest/doctest.h>

#include "remote/failure_notice.hpp"

namespace {

TEST_CASE("remote/opcodes: a peer of release 0.3, or of an unknown one, gets no reason") {
  using casty::remote::kind_of;
  using casty::remote::opcode;
  const auto notice = [](std::uint16_t version, const char* reason) {
    return casty::remote::failure_notice(version, 1, 2, {casty::errc::persist_failed, reason});
  };

  const auto plain = notice(6, "");

  CHECK(kind_of(plain.view()) == opcode::no_reply);
  CHECK(plain.size() == 18);
  CHECK(std::ranges::equal(notice(5, "full").view(), plain.view()));
  CHECK(std::ranges::equal(notice(0, "full").view(), plain.view()));
  CHECK(kind_of(notice(6, "full").view()) == opcode::failed);
}

TEST_CASE("remote/opcodes: a peer of release 0.4 gets mailbox_full in place of overloaded") {
  const auto is_same = [](std::uint16_t version) {
    using casty::remote::failure_notice;
    return std::ranges::equal(
        failure_notice(version, 1, 2, {casty::errc::overloaded, ""}).view(),
        failure_notice(version, 1, 2, {casty::errc::mailbox_full, ""}).view());
  };

  CHECK(is_same(6));
  CHECK_FALSE(is_same(7));
}

}  // namespace
