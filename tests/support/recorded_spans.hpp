/// @file
/// Records the spans of systems that run on one thread.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "casty/runtime/trace.hpp"

namespace support {

inline constexpr const char* a_traceparent =
    "00-0123456789abcdef00000000000000ff-00000000000000aa-01";

/// Must outlive the systems.
struct recorded_spans {
  struct entry {
    std::string trace_id;
    std::string span_id;
    std::string parent_id;
    std::string name;
    std::string actor;
    casty::duration waited;
    casty::duration took;
    std::string error;
    std::string structure;
  };

  [[nodiscard]] casty::trace_options options(double share = 0) {
    const auto keep = [this](const casty::span& ended) {
      entries.push_back({std::string(ended.trace_id), std::string(ended.span_id),
                         std::string(ended.parent_id), std::string(ended.name),
                         std::string(ended.actor), ended.waited, ended.took,
                         std::string(ended.error), std::string(ended.structure)});
    };
    return {keep, share};
  }

  /// For each span, the names from its root down, sorted: "aa/Order/Pay". A root with a parent
  /// begins with the last digits of that parent.
  [[nodiscard]] std::vector<std::string> paths() const {
    std::vector<std::string> found;
    found.reserve(entries.size());
    for (const entry& each : entries) {
      found.push_back(path_of(each));
    }
    std::ranges::sort(found);
    return found;
  }

  std::vector<entry> entries;

 private:
  [[nodiscard]] std::string path_of(const entry& child) const {
    const auto parent = std::ranges::find(entries, child.parent_id, &entry::span_id);
    if (parent != entries.end() && parent->trace_id == child.trace_id) {
      return path_of(*parent) + '/' + child.name;
    }
    return child.parent_id.empty() ? child.name : child.parent_id.substr(14) + '/' + child.name;
  }
};

}  // namespace support
