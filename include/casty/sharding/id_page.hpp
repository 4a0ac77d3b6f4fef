/// @file
/// Pages, in which a program lists the entities of a type: see `sharded_ref::ids`.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace casty {

/// The place at which a page begins. A default-constructed cursor is before the first id.
class id_cursor {
 public:
  id_cursor() = default;
  /// Continues with the `text` of an earlier cursor, on any node.
  explicit id_cursor(std::string text) noexcept : text_(std::move(text)) {}
  [[nodiscard]] static id_cursor at_end() { return id_cursor("end"); }

  /// Whether the page that has returned this cursor was the last one.
  [[nodiscard]] bool is_at_end() const noexcept { return text_ == "end"; }
  /// Letters, digits and hyphens, for example for a URL. The text reveals the last id.
  [[nodiscard]] const std::string& text() const noexcept { return text_; }

 private:
  std::string text_;
};

/// Up to 1,000 ids, in no particular order. The last page may be empty.
struct id_page {
  std::vector<std::string> entries;
  id_cursor next;
};

}  // namespace casty
