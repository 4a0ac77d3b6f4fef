/// @file
/// `dump_lines`: writes stored events and states as the JSON lines of a dump.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "cluster/services/entity_dump.hpp"
#include "wire/form_tree.hpp"

namespace casty::archive {

/// Values have the JSON of the gateway. A value that cannot be read becomes a problem of the page.
class dump_lines {
 public:
  /// @param names  Of the types that may occur. They and the page outlive this object.
  dump_lines(cluster::dump_page& page, std::span<const wire::detail::named_value> names) noexcept
      : page_(&page), names_(names) {}

  /// Skips casty's own records.
  void add_event(std::string_view id, std::uint64_t sequence, const stored_value& event);
  void add_state(std::string_view id, std::uint64_t sequence, const wire::type_label& type,
                 byte_view bytes);
  void add_problem(std::string_view id, const std::string& reason);

 private:
  /// The conversion for one stored version of a type.
  struct conversion {
    conversion(const wire::type_label& stored, const wire::detail::named_value* known);

    wire::detail::bytes_upcaster upcast;
    bool has_names;
    bool is_internal;
    std::string name;
    wire::form_tree forms;
  };

  [[nodiscard]] const conversion& conversion_for(const stored_type& type);
  /// @param time  A member of the object, with its comma; or empty.
  void add(std::string_view id, std::uint64_t sequence, std::string_view time,
           const stored_type& type, byte_view bytes);
  [[nodiscard]] std::string value_of(const stored_type& type, byte_view bytes);
  void add_note(std::string text);

  cluster::dump_page* page_;
  std::span<const wire::detail::named_value> names_;
  std::map<const wire::type_label*, conversion> conversions_;  // `stored_type` interns its labels
};

}  // namespace casty::archive
