#include "persistence/postgres/connection_string.hpp"

#include <algorithm>
#include <cstddef>
#include <iomanip>
#include <map>
#include <memory>
#include <sstream>
#include <string_view>
#include <vector>

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>

#include "core/reject_if.hpp"
#include "persistence/postgres/libpq.hpp"
#include "persistence/postgres/open_journal.hpp"

namespace casty::postgres {

namespace {

// Values by their keywords.
using connection_values = std::map<std::string, std::string>;

constexpr std::string_view default_port = "5432";

// Frees the options.
connection_values values_from(PQconninfoOption* options) {
  const std::unique_ptr<PQconninfoOption, decltype(&::PQconninfoFree)> owned(
      options, libpq().PQconninfoFree);
  connection_values values;
  for (const PQconninfoOption* each = options; each != nullptr && each->keyword != nullptr;
       ++each) {
    if (each->val != nullptr) {
      values.emplace(each->keyword, each->val);
    }
  }
  return values;
}

// The values that the string itself sets.
connection_values values_of(const std::string& conninfo) {
  PQconninfoOption* const options = libpq().PQconninfoParse(conninfo.c_str(), nullptr);
  reject_if(options == nullptr,
            "the connection string is not valid: write 'host=... dbname=...' or a postgresql:// "
            "URI, with %40 for @ and %2F for / in a password; it is not shown here, as it may "
            "contain one");
  return values_from(options);
}

// Adds what variables such as PGPORT set. A service of the string has precedence over them, and
// libpq reads its file only when it connects.
connection_values with_environment(connection_values values) {
  if (!values.contains("service")) {
    connection_values defaults = values_from(libpq().PQconndefaults());
    if (defaults["port"].empty() || defaults["port"] == default_port) {
      defaults.erase("port");
    }
    values.merge(defaults);
  }
  return values;
}

std::string value_in(const connection_values& values, const char* keyword) {
  const auto found = values.find(keyword);
  return found == values.end() ? "" : found->second;
}

std::vector<std::string> list_in(const connection_values& values, const char* keyword) {
  std::vector<std::string> items;
  boost::algorithm::split(items, value_in(values, keyword), boost::algorithm::is_any_of(","));
  return items;
}

// HOST:PORT of each. An address has precedence over its host, and a single port applies to all.
std::vector<std::string> servers_in(const connection_values& values) {
  std::vector<std::string> servers = list_in(values, "host");
  const std::vector<std::string> addresses = list_in(values, "hostaddr");
  const std::vector<std::string> ports = list_in(values, "port");
  servers.resize(std::max(servers.size(), addresses.size()));
  for (std::size_t at = 0; at < servers.size(); ++at) {
    if (at < addresses.size() && !addresses[at].empty()) {
      servers[at] = addresses[at];
    }
    const std::string& port = ports[std::min(at, ports.size() - 1)];
    servers[at] += ':';
    servers[at] += port.empty() ? default_port : port;
  }
  return servers;
}

// libpq ends the password of a URI at the first @, and looks for that only up to the first slash.
// An @ between that place and the parameters may be the end that the user has meant.
bool has_stray_at_sign(std::string_view conninfo) {
  if (!conninfo.starts_with("postgresql://") && !conninfo.starts_with("postgres://")) {
    return false;
  }
  conninfo.remove_prefix(conninfo.find("//") + 2);
  const std::size_t first_end = conninfo.find_first_of("@/");
  const std::size_t stray = conninfo.find('@', first_end + 1);
  return conninfo.find(':') < conninfo.find('/') && stray < conninfo.find('?', first_end);
}

}  // namespace

bool may_quote_password(const std::string& conninfo) {
  const auto is_mistaken = [](const auto& each) {
    const auto& [name, value] = each;
    if (value.find("password=") != std::string::npos) {
      return true;
    }
    if (name == "port") {
      return value.find_first_not_of("0123456789, ") != std::string::npos;
    }
    const bool is_quoted = name == "host" || name == "hostaddr" || name == "dbname" ||
                           name == "user" || name == "service";
    return is_quoted &&
           (value.find('=') != std::string::npos || value.find("://") != std::string::npos);
  };
  connection_values values = values_of(conninfo);
  values.merge(values_from(libpq().PQconndefaults()));  // they also complete a service
  return std::ranges::any_of(values, is_mistaken) || has_stray_at_sign(conninfo);
}

std::string name_of_database(const std::string& conninfo) {
  const connection_values values = with_environment(values_of(conninfo));
  std::ostringstream name;
  for (const char* const keyword : {"service", "host", "hostaddr", "port", "dbname"}) {
    if (const auto found = values.find(keyword); found != values.end()) {
      name << (name.view().empty() ? "" : " ") << keyword << '='
           << std::quoted(found->second, '\'');
    }
  }
  return name.view().empty() || may_quote_password(conninfo) ? "postgresql://" : name.str();
}

bool is_complete_name(const std::string& name) {
  const connection_values values = values_of(name);
  const bool has_server =
      !value_in(values, "host").empty() || !value_in(values, "hostaddr").empty();
  return has_server && !value_in(values, "dbname").empty() && !values.contains("service");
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
