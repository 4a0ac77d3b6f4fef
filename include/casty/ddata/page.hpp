/// @file
/// Pages, in which a program reads all entries of a map or set, or lists the structures.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/ddata/detail/data_types.hpp"

namespace casty {

namespace ddata {
class gathering;
class listing;
}  // namespace ddata

/// The place at which a page begins. A default-constructed cursor is before the first entry.
class page_cursor {
 public:
  /// Whether the page that has returned this cursor was the last one.
  [[nodiscard]] bool is_at_end() const noexcept { return is_at_end_; }

 private:
  friend class ddata::gathering;
  friend class ddata::listing;

  std::uint32_t part_ = 0;
  std::optional<std::string> last_key_;
  bool is_at_end_ = false;
};

/// Up to 1,000 entries or 1 MiB, in no particular order.
template <class Entry>
struct data_page {
  std::vector<Entry> entries;
  page_cursor next;
};

namespace detail {

/// Reads the entries in the `value` of an outcome.
class page_reader {
 public:
  explicit page_reader(const data_outcome& outcome) noexcept
      : own_label_(outcome.label), left_(outcome.value) {}

  /// Moves to the next entry; false if there is none.
  [[nodiscard]] bool advance();

  template <class Key>
  [[nodiscard]] Key key() const {
    if constexpr (wire::detail::storable<Key>) {
      return wire::decode<Key>(key_);
    } else {
      detail::throw_error(errc::bad_argument);
    }
  }
  template <class Value>
  [[nodiscard]] Value value() const {
    return detail::decode_value<Value>(label_, value_, true);
  }

 private:
  const wire::type_label* own_label_;
  byte_view left_;
  byte_view key_;
  byte_view value_;
  wire::type_label label_;
};

template <class Key, class Value>
[[nodiscard]] data_page<std::pair<Key, Value>> entries_in(data_outcome& outcome) {
  data_page<std::pair<Key, Value>> page{{}, std::move(*outcome.next)};
  for (page_reader reader(outcome); reader.advance();) {
    page.entries.emplace_back(reader.key<Key>(), reader.value<Value>());
  }
  return page;
}

template <class Key>
[[nodiscard]] data_page<Key> keys_in(data_outcome& outcome) {
  data_page<Key> page{{}, std::move(*outcome.next)};
  for (page_reader reader(outcome); reader.advance();) {
    page.entries.push_back(reader.key<Key>());
  }
  return page;
}

}  // namespace detail

}  // namespace casty
