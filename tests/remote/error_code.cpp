#include "remote/error_code.hpp"

#include <cstdint>

#include <doctest/doctest.h>

namespace {

using casty::errc;
using casty::remote::error_from_peer;

TEST_CASE("remote/error_code: each known code arrives unchanged, and any other as no_reply") {
  std::uint8_t number = 1;
  for (; casty::to_string(static_cast<errc>(number)) != "unknown"; ++number) {
    CHECK(error_from_peer(number) == static_cast<errc>(number));
  }
  CHECK(static_cast<errc>(number) > errc::not_event_sourced);

  for (; number != 0; ++number) {
    CHECK(error_from_peer(number) == errc::no_reply);
  }
  CHECK(error_from_peer(0) == errc::no_reply);
}

}  // namespace
