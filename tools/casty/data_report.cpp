#include "data_report.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "table.hpp"

namespace tool {

namespace {

namespace json = boost::json;

std::string text_or(const json::value& from, const char* name, const char* missing = "") {
  return from.at(name).is_null() ? missing : json::value_to<std::string>(from.at(name));
}

row structure_row(const json::value& structure) {
  const std::string kind = text_or(structure, "kind");
  const auto number_if = [&](bool has_it, const char* name) {
    return has_it ? json::serialize(structure.at(name)) : "";
  };
  const bool has_permits = kind == "lock" || kind == "semaphore";
  const bool has_count = kind == "semaphore" || kind == "barrier";
  const bool has_holders = has_permits || kind == "queue";
  return {kind,
          text_or(structure, "name"),
          number_if(!has_permits && kind != "barrier", "size"),
          number_if(has_count, "count"),
          number_if(has_holders, "holder_count"),
          number_if(has_holders || kind == "barrier", "waiter_count"),
          number_if(kind == "queue", "delayed"),
          number_if(kind == "queue", "failed")};
}

void add_claims(std::vector<row>& rows, const json::value& structure, const std::string& role,
                const char* state) {
  const std::string kind = text_or(structure, "kind");
  const std::string name = text_or(structure, "name");
  const json::array& claims = structure.at(role + "s").as_array();
  for (const json::value& each : claims) {
    rows.push_back({kind, name, state, text_or(each, "node", "(removed)"), text_or(each, "token"),
                    text_or(each, "party")});
  }
  const auto count = json::value_to<std::uint64_t>(structure.at(role + "_count"));
  if (count > claims.size()) {
    rows.push_back({kind, name, state, "(" + std::to_string(count - claims.size()) + " more)"});
  }
}

std::string object_text(const json::value& object) {
  std::vector<row> structures{
      {"KIND", "NAME", "SIZE", "PERMITS/PARTIES", "HOLDERS", "WAITERS", "DELAYED", "FAILED"}};
  std::vector<row> claims{{"KIND", "NAME", "STATE", "NODE", "TOKEN", "PARTY"}};
  for (const json::value& each : object.at("structures").as_array()) {
    structures.push_back(structure_row(each));
    add_claims(claims, each, "holder", "holds");
    add_claims(claims, each, "waiter", "waits");
  }
  std::string text = "distributed data '" + text_or(object, "name") + "'\n\n";
  text += structures.size() == 1 ? "No structure is in use.\n" : table(structures);
  text += claims.size() == 1 ? "" : '\n' + table(claims);
  for (const json::value& kind : object.at("kinds_with_more").as_array()) {
    text += "\nThere are more " + json::value_to<std::string>(kind) + "s.\n";
  }
  if (const std::string silent = text_or(object, "silent_shards"); !silent.empty()) {
    text += "\nThe list is incomplete, because these shards have not replied: " + silent +
            ". See casty cluster shards.\n";
  }
  return text;
}

}  // namespace

std::string data_text(const json::array& objects) {
  std::string text;
  for (const json::value& each : objects) {
    text += (text.empty() ? "" : "\n") + object_text(each);
  }
  return text.empty() ? "The node has not opened any distributed data.\n" : text;
}

bool has_silent_shards(const json::array& objects) {
  return std::ranges::any_of(
      objects, [](const json::value& each) { return !text_or(each, "silent_shards").empty(); });
}

}  // namespace tool
