/// @file
/// Reads fields of the JSON replies of a node.
#pragma once

#include <string>

#include <boost/json/value_to.hpp>

namespace tool {

inline std::string text_at(const boost::json::value& from, const char* name) {
  return boost::json::value_to<std::string>(from.at(name));
}

}  // namespace tool
