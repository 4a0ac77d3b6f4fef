/// @file
/// Prints the views of an observer for people. Their texts are printable already.
#pragma once

#include <string>

#include <boost/json/object.hpp>

namespace tool {

[[nodiscard]] std::string top_text(const boost::json::object& overview);
[[nodiscard]] std::string tree_text(const boost::json::object& tree);
[[nodiscard]] std::string entity_text(const boost::json::object& entity);

}  // namespace tool
