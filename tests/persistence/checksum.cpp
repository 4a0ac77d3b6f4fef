#include "persistence/checksum.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

#include <doctest/doctest.h>

namespace {

TEST_CASE("persistence/checksum: each length and alignment has the sum of release 0.3") {
  std::array<std::byte, 48> bytes = {};
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    bytes[at] = static_cast<std::byte>(at * 37 + 1);
  }

  std::uint64_t sum = 0;
  for (std::size_t offset = 0; offset < 8; ++offset) {
    for (std::size_t size = 0; size <= 40; ++size) {
      sum = casty::detail::checksum(casty::byte_view(bytes).subspan(offset, size), sum);
    }
  }

  CHECK(sum == 0x3D05C4E902AA5700U);
}

}  // namespace
