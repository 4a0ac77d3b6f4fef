#include "core/hex_text.hpp"

#include <spdlog/fmt/fmt.h>

namespace casty::detail {

std::string hex_of_number(std::uint64_t number) { return fmt::format("{:016x}", number); }

}  // namespace casty::detail
