/// @file
/// Records the warnings and errors of simulated nodes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "casty/simulation.hpp"

namespace support {

/// Must outlive the run.
class recorded_log {
 public:
  [[nodiscard]] casty::simulation::options with(casty::simulation::options options) {
    options.node.log = casty::log_level::warning;
    options.node.log_to = [this](const casty::log_line& line) {
      lines_.emplace_back(line.text);
      for (const casty::log_field& each : line.fields) {
        if (each.value.type() == casty::log_value::kind::text) {
          fields_.append(each.value.text()) += '\n';
        }
      }
    };
    return options;
  }
  [[nodiscard]] std::size_t count(std::string_view part = {}) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        lines_, [&](const std::string& each) { return each.find(part) != std::string::npos; }));
  }
  [[nodiscard]] bool has_in_field(std::string_view part) const {
    return fields_.find(part) != std::string::npos;
  }

 private:
  std::vector<std::string> lines_;
  std::string fields_;
};

/// The text of the error with which an ask has failed; empty if it has a reply.
template <class Reply>
[[nodiscard]] std::string error_text(const casty::result<Reply>& reply) {
  try {
    (void)reply.value();
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

}  // namespace support
