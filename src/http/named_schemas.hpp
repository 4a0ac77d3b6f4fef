/// @file
/// The structs and enums in `components/schemas` of an OpenAPI text, and the choice of their names.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "wire/form_tree.hpp"

namespace casty::http {

/// The JSON of a type can have other rules in a request than in a reply.
enum class schema_use : std::uint8_t { request, reply };

/// A name depends on the other types of the document. So a reference has a placeholder, until
/// `with_names` replaces it in the complete text.
class named_schemas {
 public:
  /// The one schema that belongs to the gateway itself.
  static constexpr std::string_view problem_name = "Problem";

  /// Adds the schema of a type, unless it is there already, and returns a reference to it.
  [[nodiscard]] std::string reference_to(const wire::form& type, schema_use use,
                                         const std::string& schema);
  /// The members of `components/schemas` in the order of their names, each after a comma.
  [[nodiscard]] std::string members() const;
  [[nodiscard]] std::string with_names(std::string_view text) const;

 private:
  struct entry {
    std::string short_name;
    std::string full_name;  // the schema of an enum has no namespaces, so it repeats `short_name`
    std::string schema;
    bool is_in_reply = false;
  };

  [[nodiscard]] const std::string& type_name_of(const entry& named) const;
  /// Distinct, and in the order of the entries.
  [[nodiscard]] std::vector<std::string> names() const;

  std::vector<entry> entries_;
};

}  // namespace casty::http
