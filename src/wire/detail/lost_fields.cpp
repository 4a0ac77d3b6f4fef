#include "casty/wire/detail/lost_fields.hpp"

#include <utility>

namespace casty::wire::detail {

namespace {

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
constinit thread_local std::string_view* found_by_innermost_watch = nullptr;

}  // namespace

bool skip_lost_fields(input_archive& from, std::string_view name) {
  byte_reader ahead = from.bytes();
  if (!from.value().is_stored || ahead.read_varint() != 0) {
    return false;
  }
  from.bytes() = ahead;
  if (found_by_innermost_watch != nullptr) {
    *found_by_innermost_watch = name;
  }
  return true;
}

lost_fields_watch::lost_fields_watch() noexcept
    : outer_(std::exchange(found_by_innermost_watch, &found_)) {}

lost_fields_watch::~lost_fields_watch() { found_by_innermost_watch = outer_; }

}  // namespace casty::wire::detail
