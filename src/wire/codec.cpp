#include "casty/wire/codec.hpp"

#include <string>

#include "casty/core/error.hpp"
#include "wire/label_marks.hpp"

namespace casty::wire::detail {

bool note_encoding(encoded_by& known, encoded_by chosen, std::string_view type) {
  if (known != encoded_by::nothing && known != chosen) {
    throw error(errc::bad_argument,
                "one source of the program encodes std::" + std::string(type) +
                    " with casty/wire/std_types.hpp, and another one with functions for cereal; "
                    "include the same headers in both");
  }
  known = chosen;
  return true;
}

void throw_unreadable(const type_label& stored, const type_label& expected) {
  if (stored.version > expected.version) {
    throw error(errc::schema_mismatch,
                std::string(stored.name) + " has version " + std::to_string(stored.version) +
                    ", the newest known version is " + std::to_string(expected.version));
  }
  throw error(errc::schema_mismatch,
              schema_without_mark(stored.description) + " cannot be read as " +
                  schema_without_mark(expected.description) +
                  "; undo that change, or give the type a new version and an upcaster");
}

}  // namespace casty::wire::detail
