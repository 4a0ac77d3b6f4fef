#include "persistence/entities/snapshot_cache.hpp"

#include <array>
#include <cinttypes>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string>

#include "persistence/entities/loaded_code.hpp"

namespace casty::detail {

namespace {

constexpr std::string_view cache_prefix = "casty.cache/";
constexpr std::size_t program_digits = 16;

}  // namespace

stored_type cache_label(const stored_type& state, std::string_view version) {
  const std::uint64_t build = hash_of_loaded_code();
  std::array<char, program_digits + 1> digits = {};
  (void)std::snprintf(digits.data(), digits.size(), "%016" PRIx64,
                      build ^ wire::fingerprint_of_text(version));
  const wire::type_label& label = state.label();
  const std::string name =
      std::string(cache_prefix).append(digits.data()).append("/").append(label.name);
  return stored_type({name, label.version, label.description});
}

std::optional<stored_type> state_in_cache(const stored_type& snapshot) {
  constexpr std::size_t state_at = cache_prefix.size() + program_digits + 1;
  const wire::type_label& label = snapshot.label();
  if (!label.name.starts_with(cache_prefix) || label.name.size() < state_at) {
    return std::nullopt;
  }
  return stored_type({label.name.substr(state_at), label.version, label.description});
}

}  // namespace casty::detail
