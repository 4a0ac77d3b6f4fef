/// @file
/// Encodes hash tables in the order of their encoded keys, so that equal values have equal bytes.
///
/// Includes cereal.
#pragma once

#include <vector>

#include "casty/wire/bytes.hpp"

namespace casty::wire::detail {

/// While this object exists, its thread sorts the tables that it encodes.
class sorted_tables {
 public:
  struct element {
    const void* address;
    byte_buffer order;
  };

  sorted_tables() noexcept;
  sorted_tables(const sorted_tables&) = delete;
  sorted_tables& operator=(const sorted_tables&) = delete;
  ~sorted_tables();

  /// The newest object of this thread, or null.
  [[nodiscard]] static sorted_tables* current() noexcept;
  void sort(std::vector<element>& elements);
  /// Whether a value had a table with several elements.
  [[nodiscard]] bool has_sorted() const noexcept { return has_sorted_; }

 private:
  sorted_tables* outer_;
  bool has_sorted_ = false;
};

}  // namespace casty::wire::detail
