// Writes a configuration as TOML, without secrets and passwords.
#include <cstdio>
#include <sstream>

#include "casty/config/load.hpp"
#include "config/schema.hpp"
#include "config/toml.hpp"

namespace casty {

namespace detail {

namespace {

// Fills a table with the keys of a section.
class writer {
 public:
  explicit writer(toml::table& table) : table_(table) {}

  void value(std::string_view key, const std::string& field, const limits&) {
    if (!field.empty()) {
      table_.insert_or_assign(key, field);
    }
  }
  void value(std::string_view key, bool field, const limits&) {
    table_.insert_or_assign(key, field);
  }
  void value(std::string_view key, std::uint32_t field, const limits&) {
    table_.insert_or_assign(key, std::int64_t{field});
  }
  void value(std::string_view key, double field, const limits&) {
    table_.insert_or_assign(key, field);
  }
  void value(std::string_view key, const std::vector<std::string>& field, const limits&) {
    toml::array array;
    for (const std::string& each : field) {
      array.push_back(each);
    }
    table_.insert_or_assign(key, std::move(array));
  }
  void value(std::string_view key, const std::map<std::string, std::string>& field, const limits&) {
    toml::table table;
    for (const auto& [from, to] : field) {
      table.insert_or_assign(from, to);
    }
    if (!table.empty()) {
      table_.insert_or_assign(key, std::move(table));
    }
  }
  template <class Enum>
    requires std::is_enum_v<Enum>
  void value(std::string_view key, Enum field, const limits&) {
    const auto place = static_cast<unsigned>(field) - words<Enum>::first;
    table_.insert_or_assign(key, std::string(words<Enum>::texts[place]));
  }
  template <class Value>
  void value(std::string_view key, const std::optional<Value>& field, const limits& limits) {
    if (field) {
      value(key, *field, limits);
    }
  }
  template <class Settings>
  void section(std::string_view key, const Settings& settings) {
    toml::table inner;
    writer section(inner);
    visit_keys(section, settings);
    if (!inner.empty()) {
      table_.insert_or_assign(key, std::move(inner));
    }
  }

 private:
  toml::table& table_;
};

std::string toml_text_of(const toml::table& table) {
  std::ostringstream text;
  text << toml::toml_formatter(table) << '\n';
  return text.str();
}

}  // namespace

}  // namespace detail

// Writes actors one by one, because toml++ sorts tables by name, and the first match applies.
std::string to_toml(const configuration& from) {
  configuration shown = from;
  shown.cluster.secret.reset();  // the text ends up in logs and bug reports
  shown.cluster.previous_secret.reset();
  shown.cluster.client_secret.reset();
  shown.cluster.previous_client_secret.reset();
  shown.cluster.log.conninfo.clear();
  shown.cluster.log.password.clear();
  if (from.cluster.storage && from.cluster.storage != "memory" &&
      !from.cluster.storage->starts_with("sqlite:")) {
    shown.cluster.storage.reset();
  }
  std::erase_if(shown.cluster.log.endpoints,
                [](const std::string& url) { return url.find('@') != std::string::npos; });
  toml::table whole;
  detail::writer top(whole);
  detail::visit_keys(top, shown);
  std::string text = from.cluster.secret ? "# cluster.secret is set, and left out here.\n" : "";
  if (from.cluster.client_secret) {
    text += "# cluster.client_secret is set, and left out here.\n";
  }
  if (shown.cluster.log != from.cluster.log) {
    text += "# The conninfo or password of cluster.log is set, and left out here.\n";
  }
  if (shown.cluster.storage != from.cluster.storage) {
    text += "# cluster.storage is set, and left out here.\n";
  }
  text += detail::toml_text_of(whole);
  for (const named_actor_settings& each : shown.actors) {
    toml::table table;
    detail::writer section(table);
    detail::visit_keys(section, each.settings);
    toml::table named;
    named.insert_or_assign(each.name, std::move(table));
    toml::table actors;
    actors.insert_or_assign("actors", std::move(named));
    text += "\n" + detail::toml_text_of(actors);
  }
  return text;
}

}  // namespace casty
