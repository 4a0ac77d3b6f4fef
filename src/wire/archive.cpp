#include "casty/wire/archive.hpp"

#include <string>

#include "casty/core/error.hpp"

namespace casty::wire {

output_archive::output_archive() : OutputArchive(this) {}
output_archive::~output_archive() = default;

input_archive::input_archive() : InputArchive(this) {}
input_archive::~input_archive() = default;

}  // namespace casty::wire

namespace casty::wire::detail {

void throw_too_deep() {
  throw error(errc::bad_argument,
              "a value nested deeper than " + std::to_string(nesting_max) + " structs");
}

void throw_without_bytes() {
  throw error(errc::bad_argument, "a list of elements without bytes cannot be encoded");
}

void throw_colliding_keys() {
  throw error(errc::bad_argument,
              "too many keys of a hash table have the same hash value; hash all parts of the key");
}

void throw_not_shareable() {
  throw error(errc::bad_argument,
              "an object behind a shared_ptr contains itself, or is pointed to as two types");
}

void throw_other_fields(const byte_reader& reader, std::uint64_t stored, std::uint64_t known) {
  throw error(errc::corrupt, "a struct of " + std::to_string(stored) + " fields instead of " +
                                 std::to_string(known) + ", at byte " +
                                 std::to_string(reader.position()));
}

}  // namespace casty::wire::detail
