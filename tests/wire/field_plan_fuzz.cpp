// For libFuzzer: any text is a schema or is refused, and any bytes are skipped by it or refused.
//
// The input has two descriptions and the bytes, separated by line breaks. Bytes above 127 in the
// descriptions stand for whole words, so that the fuzzer soon finds valid ones.
#include "wire/field_plan.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string>
#include <string_view>

#include "casty/core/error.hpp"
#include "wire/lock_file.hpp"
#include "wire/skipping.hpp"

namespace {

namespace wire = casty::wire;

std::string take_description(std::string_view& input) {
  constexpr std::array words{
      "i8",     "u64",    "text",     "nothing",   "list<",    "set<",     "map<",
      "tuple<", "array<", "pointer<", "optional<", "variant<", "reply<",   "ref<A>",
      "A/1{",   "B/1{",   "A/1^",     "B/1*",      ",9>",      "enum<u8>", "duration<i64,1,1>"};
  const std::string_view line = input.substr(0, input.find('\n'));
  input.remove_prefix(std::min(line.size() + 1, input.size()));
  std::string text;
  for (const char letter : line) {
    const auto code = static_cast<unsigned char>(letter);
    text += code < 128 ? std::string(1, letter) : words.at(code % words.size());
  }
  return text;
}

void require(bool holds) {
  if (!holds) {
    std::abort();
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view whole(reinterpret_cast<const char*>(data), size);
  std::string_view input = whole;
  const std::string first = take_description(input);
  const std::string second = take_description(input);
  const auto fits = [](const std::string& local, const std::string& other) {
    return wire::field_plan(local, other, wire::detail::origin::peer).fits();
  };
  const wire::schema_tree tree(first);
  require(fits(first, first) == (tree.root() != nullptr));
  require(!fits(first, second) ||
          wire::field_plan(first, second, wire::detail::origin::storage).fits());
  try {
    if (tree.root() != nullptr) {
      wire::byte_reader bytes(std::as_bytes(std::span(input)));
      wire::skip_values(bytes, std::array{tree.root()});
    } else {
      (void)wire::lock_file::parse(whole);
    }
  } catch (const casty::error& failed) {
    require(failed.code() == casty::errc::corrupt);
  }
  return 0;
}
