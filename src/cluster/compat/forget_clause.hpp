/// @file
/// Finds the advice to forget a node in the report of an owner with a release up to 0.6, which
/// writes it as the end of the reason.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "cluster/services/copy_directory.hpp"

namespace casty::cluster::compat {

inline void take_forget_clause(shard_report& report) {
  constexpr std::string_view opening = ", or, ";
  constexpr std::string_view command = ", run: casty cluster forget ";
  const std::size_t at = report.waits_for.find(command);
  const std::size_t begin = report.waits_for.rfind(opening, at);
  if (at != std::string::npos && begin != std::string::npos) {
    const std::size_t condition = begin + opening.size();
    report.advice = {report.waits_for.substr(at + command.size()),
                     report.waits_for.substr(condition, at - condition)};
    report.waits_for.resize(begin);
  }
}

}  // namespace casty::cluster::compat
