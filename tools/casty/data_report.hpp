/// @file
/// Prints the result of a survey of distributed data.
#pragma once

#include <string>

#include <boost/json/array.hpp>

namespace tool {

[[nodiscard]] std::string data_text(const boost::json::array& objects);
/// Whether the survey is incomplete.
[[nodiscard]] bool has_silent_shards(const boost::json::array& objects);

}  // namespace tool
