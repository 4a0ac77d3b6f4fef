#include "cluster_history.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "json.hpp"
#include "node_client.hpp"
#include "observe/query.hpp"
#include "work_report.hpp"

namespace tool {

namespace {

std::vector<std::string> types_to_search(const boost::json::object& status,
                                         const std::string& chosen) {
  std::vector<std::string> types;
  for (const boost::json::value& each : status.at("shards").as_array()) {
    types.push_back(text_at(each, "type"));
  }
  return std::ranges::count(types, chosen) != 0 ? std::vector{chosen} : types;
}

}  // namespace

bool visit_cluster_history(const arguments& asked,
                           const std::function<void(const boost::json::value&)>& visit) {
  using casty::observe::percent_encoded;
  std::optional<node_client> node;
  std::vector<std::string> types;
  try {
    types = types_to_search(node.emplace(asked.node, true).status(), asked.journal);
  } catch (const std::runtime_error&) {
    return false;
  }
  const auto page_after = [&](const std::string& type, std::uint64_t previous) {
    return await_rows(*node, "history ?type=" + percent_encoded(type) + "&id=" +
                                 percent_encoded(asked.id) + "&after=" + std::to_string(previous));
  };
  const auto number_at = [](const boost::json::value& row, const char* name) {
    return row.at(name).to_number<std::uint64_t>();
  };
  std::erase_if(types, [&](const auto& each) { return page_after(each, 0).size() == 1; });
  if (types.size() > 1) {
    throw std::runtime_error("several types have such an entity; add --journal " + types[0] +
                             " or --journal " + types[1]);
  }
  // Events that arrive meanwhile are left out, so that the command ends.
  for (std::uint64_t previous = 0, last = UINT64_MAX; !types.empty() && previous < last;) {
    boost::json::array rows = page_after(types.front(), previous);
    last = std::min(last, number_at(rows.back(), "last"));
    rows.pop_back();
    previous = rows.empty() ? last : number_at(rows.back(), "sequence");
    std::ranges::for_each(rows, visit);
  }
  return !types.empty();
}

}  // namespace tool
