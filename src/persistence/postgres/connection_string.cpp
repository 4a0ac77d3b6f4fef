#include "persistence/postgres/connection_string.hpp"

#include <algorithm>
#include <cstddef>
#include <iomanip>
#include <memory>
#include <sstream>
#include <vector>

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>

#include "core/reject_if.hpp"
#include "persistence/postgres/libpq.hpp"
#include "persistence/postgres/open_journal.hpp"

namespace casty::postgres {

namespace {

std::string value_in(const connection_values& values, const char* keyword) {
  const auto found = values.find(keyword);
  return found == values.end() ? "" : found->second;
}

std::vector<std::string> list_in(const connection_values& values, const char* keyword) {
  std::vector<std::string> items;
  boost::algorithm::split(items, value_in(values, keyword), boost::algorithm::is_any_of(","));
  return items;
}

// HOST:PORT of each. A single port applies to all hosts.
std::vector<std::string> servers_in(const connection_values& values) {
  std::vector<std::string> servers =
      list_in(values, values.contains("hostaddr") ? "hostaddr" : "host");
  const std::vector<std::string> ports = list_in(values, "port");
  for (std::size_t at = 0; at < servers.size(); ++at) {
    const std::string& port = ports[std::min(at, ports.size() - 1)];
    servers[at] += ':' + (port.empty() ? "5432" : port);
  }
  return servers;
}

}  // namespace

connection_values values_of(const std::string& conninfo) {
  const std::unique_ptr<PQconninfoOption, decltype(&::PQconninfoFree)> parsed(
      libpq().PQconninfoParse(conninfo.c_str(), nullptr), libpq().PQconninfoFree);
  reject_if(parsed == nullptr, std::string(invalid_conninfo_text));
  connection_values values;
  for (const PQconninfoOption* each = parsed.get(); each->keyword != nullptr; ++each) {
    if (each->val != nullptr) {
      values.emplace(each->keyword, each->val);
    }
  }
  return values;
}

bool may_quote_password(const connection_values& values) {
  return std::ranges::any_of(values, [](const auto& each) {
    const auto& [name, value] = each;
    if (name == "port") {
      return value.find_first_not_of("0123456789,") != std::string::npos;
    }
    const bool is_place = name == "host" || name == "hostaddr" || name == "dbname";
    return (is_place && value.find('@') < value.size()) ||
           ((is_place || name == "user" || name == "service") && value.find('=') < value.size());
  });
}

std::string name_of_database(const std::string& conninfo) {
  const connection_values values = values_of(conninfo);
  std::ostringstream name;
  for (const char* const keyword : {"service", "host", "hostaddr", "port", "dbname"}) {
    if (const auto found = values.find(keyword); found != values.end()) {
      name << (name.view().empty() ? "" : " ") << keyword << '='
           << std::quoted(found->second, '\'');
    }
  }
  return name.view().empty() || may_quote_password(values) ? "postgresql://" : name.str();
}

bool is_complete_name(const std::string& conninfo) {
  const connection_values values = values_of(conninfo);
  return values.contains("dbname") && (values.contains("host") || values.contains("hostaddr"));
}

bool may_be_same_database(const std::string& one, const std::string& other) {
  const connection_values first = values_of(one);
  const connection_values second = values_of(other);
  const std::vector<std::string> servers = servers_in(first);
  return value_in(first, "dbname") == value_in(second, "dbname") &&
         value_in(first, "service") == value_in(second, "service") &&
         std::ranges::find_first_of(servers, servers_in(second)) != servers.end();
}

}  // namespace casty::postgres
