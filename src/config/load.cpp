#include "casty/config/load.hpp"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>
#include <regex>
#include <type_traits>
#include <vector>

#include "config/foreign_syntax.hpp"
#include "config/name_pattern.hpp"
#include "config/old_keys.hpp"
#include "config/problems.hpp"
#include "config/resolving.hpp"
#include "config/schema.hpp"
#include "config/toml.hpp"
#include "config/toml_depth.hpp"
#include "config/unknown_key.hpp"
#include "core/file_content.hpp"
#include "os/files.hpp"

namespace casty {

config_error::config_error(std::string_view file, std::uint32_t line, std::uint32_t column,
                           std::string_view problem)
    : file_(file), line_(line), column_(column), text_(file) {
  if (line != 0) {
    text_ += ":" + std::to_string(line) + ":" + std::to_string(column);
  }
  text_.append(": ").append(problem);
}

namespace detail {

namespace {

constexpr std::size_t patterns_max = 1000;

std::string in_quotes(std::string_view word) {
  return "'" + std::string(word.substr(0, shown_bytes_max)) +
         (word.size() > shown_bytes_max ? "...'" : "'");
}

template <class Words>
std::string listed(const Words& words) {
  std::string text;
  for (const auto& each : words) {
    text += (text.empty() ? "" : ", ") + std::string(each);
  }
  return text;
}

std::string text_of(double number) {
  char text[32];
  std::snprintf(text, sizeof(text), "%.15g", number);
  return text;
}

std::string kind_of(const toml::node& node) {
  switch (node.type()) {
    case toml::node_type::table:
      return "a table";
    case toml::node_type::array:
      return "an array";
    case toml::node_type::string:
      return "a string";
    case toml::node_type::integer:
      return "an integer";
    case toml::node_type::floating_point:
      return "a number";
    case toml::node_type::boolean:
      return "a boolean";
    default:
      return "a date or time";
  }
}

// The reason why a host or an address has a letter that it must not have; empty if there is none.
std::string stray_letter_in(std::string_view text) {
  if (text.find_first_of(",;") != std::string_view::npos) {
    return "it has several addresses, or a stray separator";
  }
  const bool has_space = text.find("\xC2\xA0") != std::string_view::npos ||  // no-break space
                         std::ranges::any_of(text, [](unsigned char each) { return each <= ' '; });
  return has_space ? "it contains a space or a control character" : "";
}

bool is_address(std::string_view text) {
  if (!stray_letter_in(text).empty()) {
    return false;
  }
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0 || text.size() - colon > 6) {
    return false;
  }
  const std::string_view port = text.substr(colon + 1);
  const bool digits = !port.empty() && std::all_of(port.begin(), port.end(), [](char letter) {
    return letter >= '0' && letter <= '9';
  });
  return digits && std::stoul(std::string(port)) >= 1 && std::stoul(std::string(port)) <= 65535;
}

// Reads one table into the settings of a section.
class reader {
 public:
  reader(const toml::table& from, std::string path, std::vector<problem>& problems)
      : from_(from), path_(std::move(path)), problems_(problems) {}

  template <class Value>
  void value(std::string_view key, Value& field, const limits& limits) {
    if (const toml::node* node = find(key)) {
      read(key, *node, field, limits);
    }
  }
  template <class Value>
  void value(std::string_view key, std::optional<Value>& field, const limits& limits) {
    if (const toml::node* node = find(key)) {
      read(key, *node, field.emplace(), limits);
    }
  }
  template <class Settings>
  void section(std::string_view key, Settings& settings) {
    known_.push_back(key);
    if (const toml::table* inner = table(key)) {
      reader section(*inner, path_.empty() ? std::string(key) : path_ + "." + std::string(key),
                     problems_);
      visit_keys(section, settings);
      section.refuse_unknown();
    }
  }
  void allow_key(std::string_view key) { known_.push_back(key); }
  // The table under `key`, if there is one.
  const toml::table* table(std::string_view key) {
    const toml::node* node = from_.get(key);
    if (node != nullptr && !node->is_table()) {
      report_problem(*node,
                     in_quotes(key) + place() + " is " + kind_of(*node) + "; it must be a table");
      return nullptr;
    }
    return node == nullptr ? nullptr : node->as_table();
  }
  void refuse_unknown() {
    for (const auto& [key, node] : from_) {
      const std::string_view name = key.str();
      if (std::ranges::count(known_, name) != 0 || std::ranges::count(renamed_, name) != 0) {
        continue;
      }
      const auto ignored = std::ranges::find(ignored_keys, name, &ignored_key::key);
      if (ignored != ignored_keys.end() && ignored->table == path_) {
        problems_.push_back(
            {key.source().begin,
             in_quotes(name) + place() + " has no effect; " + std::string(ignored->reason), true});
      } else if (const auto removed = std::ranges::find(removed_keys, name, &ignored_key::key);
                 removed != removed_keys.end() && removed->table == path_) {
        problems_.push_back({key.source().begin, in_quotes(name) + place() + " no longer exists; " +
                                                     std::string(removed->reason)});
      } else {
        problems_.push_back({key.source().begin, unknown_key(path_, name, known_)});
      }
    }
  }
  void report_problem(const toml::node& node, std::string text) {
    problems_.push_back({node.source().begin, std::move(text)});
  }

 private:
  [[nodiscard]] std::string place() const {
    return path_.empty() ? std::string() : " in [" + path_.substr(0, shown_bytes_max) + "]";
  }
  // The value of a key, which may have its Python name. `key` becomes the name in the file.
  const toml::node* find(std::string_view& key) {
    known_.push_back(key);
    const auto renamed = std::ranges::find(renamed_keys, key, &renamed_key::key);
    const toml::node* old = renamed == renamed_keys.end() ? nullptr : from_.get(renamed->old_key);
    if (old == nullptr) {
      return from_.get(key);
    }
    renamed_.push_back(renamed->old_key);
    if (from_.contains(key)) {
      report_problem(*old, in_quotes(renamed->old_key) + place() + " is another name of " +
                               in_quotes(key) + ", which is set, too; remove one of them");
    }
    key = renamed->old_key;
    return old;
  }
  void complain_of_type(std::string_view key, const toml::node& node, const std::string& text) {
    report_problem(node,
                   in_quotes(key) + place() + " is " + kind_of(node) + "; it must be " + text);
  }
  void complain_of_element(std::string_view key, const toml::node& element) {
    report_problem(element, "a value in " + in_quotes(key) + place() + " is " + kind_of(element) +
                                "; it must be a string");
  }
  void complain_of_range(std::string_view key, const toml::node& node, double number,
                         const limits& limits) {
    report_problem(node, in_quotes(key) + place() + " must be from " + text_of(limits.least) +
                             " to " + text_of(limits.most) + " (is " + text_of(number) + ")");
  }
  // In a secret, a variable is a mistake, because anybody could guess its text. The report does not
  // show the value.
  void report_variable(std::string_view key, const toml::node& node, std::string_view text) {
    if (has_variable(text)) {
      problems_.push_back({node.source().begin,
                           in_quotes(key) + place() +
                               " seems to contain a variable, but casty does not replace variables "
                               "and uses the text as it is; write the value, or set it in the code",
                           !key.ends_with("secret") && key != "password"});
    }
  }
  // The error for a string that should be "host:port".
  static std::string bad_address(std::string_view key, std::string_view text) {
    const std::string reason = stray_letter_in(text);
    return in_quotes(text) + " is not a valid address" + (reason.empty() ? "" : ": " + reason) +
           "; " + in_quotes(key) + " needs \"host:port\"" +
           (key == "seed_nodes" && !reason.empty() ? ", in a string of its own for each node" : "");
  }

  void read(std::string_view key, const toml::node& node, std::uint32_t& field,
            const limits& limits) {
    const std::optional<std::int64_t> number = node.value_exact<std::int64_t>();
    if (!number) {
      complain_of_type(key, node, "an integer");
    } else if (const auto exact = static_cast<double>(*number);
               exact < limits.least || exact > limits.most) {
      complain_of_range(key, node, exact, limits);
    } else {
      field = static_cast<std::uint32_t>(*number);
    }
  }
  void read(std::string_view key, const toml::node& node, double& field, const limits& limits) {
    if (!node.is_number()) {
      complain_of_type(key, node, "a number");
      return;
    }
    // `value<double>` is empty for an integer beyond 2^53.
    const double number = node.is_integer() ? static_cast<double>(node.as_integer()->get())
                                            : node.as_floating_point()->get();
    if (!(number >= limits.least && number <= limits.most)) {
      complain_of_range(key, node, number, limits);
    } else {
      field = number;
    }
  }
  void read(std::string_view key, const toml::node& node, bool& field, const limits&) {
    if (const std::optional<bool> truth = node.value_exact<bool>()) {
      field = *truth;
    } else {
      complain_of_type(key, node, "true or false");
    }
  }
  void read(std::string_view key, const toml::node& node, std::string& field, const limits&) {
    const std::optional<std::string> text = node.value_exact<std::string>();
    if (!text) {
      complain_of_type(key, node, "a string");
    } else if (text->empty()) {
      report_problem(node, in_quotes(key) + place() + " is empty");
    } else if (key == "advertise" && !is_address(*text)) {
      report_problem(node, bad_address(key, *text));
    } else if (key == "host" && !stray_letter_in(*text).empty()) {
      report_problem(node, in_quotes(*text) + " is not a valid host: " + stray_letter_in(*text));
    } else if (key == "name" && (text->size() > 127 || !is_system_name(*text))) {
      report_problem(
          node, in_quotes(key) + place() + " must be at most 127 letters, digits, '-', '_', '.'");
    } else {
      report_variable(key, node, *text);
      field = *text;
    }
  }
  static bool is_system_name(std::string_view text) {
    std::string plain(text);
    std::erase(plain, '.');
    return is_exact(plain);
  }
  void read(std::string_view key, const toml::node& node, std::vector<std::string>& field,
            const limits&) {
    const toml::array* array = node.as_array();
    if (array == nullptr) {
      complain_of_type(key, node, "an array of strings");
      return;
    }
    for (const toml::node& each : *array) {
      const std::optional<std::string> text = each.value_exact<std::string>();
      if (!text) {
        complain_of_element(key, each);
      } else if (key == "seed_nodes" && !is_address(*text)) {
        report_problem(each, bad_address(key, *text));
      } else if (text->empty()) {
        report_problem(each, in_quotes(key) + place() + " contains an empty string");
      } else {
        report_variable(key, each, *text);
        field.push_back(*text);
      }
    }
  }
  void read(std::string_view key, const toml::node& node, std::map<std::string, std::string>& field,
            const limits&) {
    const toml::table* table = node.as_table();
    if (table == nullptr) {
      complain_of_type(key, node, "a table of strings");
      return;
    }
    for (const auto& [from, to] : *table) {
      const std::optional<std::string> text = to.value_exact<std::string>();
      if (!is_address(from.str())) {
        problems_.push_back({from.source().begin, bad_address(key, from.str())});
      } else if (!text) {
        complain_of_element(key, to);
      } else if (!is_address(*text)) {
        report_problem(to, bad_address(key, *text));
      } else {
        report_variable(key, to, std::string(from.str()) + ' ' + *text);
        field.insert_or_assign(std::string(from.str()), *text);
      }
    }
  }
  template <class Enum>
    requires std::is_enum_v<Enum>
  void read(std::string_view key, const toml::node& node, Enum& field, const limits&) {
    const std::optional<std::string> text = node.value_exact<std::string>();
    const auto& entries = words<Enum>::texts;
    const auto found = text ? std::find(entries.begin(), entries.end(), *text) : entries.end();
    if (!text) {
      complain_of_type(key, node, "one of " + listed(entries));
    } else if (found == entries.end()) {
      report_problem(node, in_quotes(*text) + " is not a valid " + std::string(key) + place() +
                               "; it must be one of " + listed(entries));
    } else {
      field = meaning_of(key, static_cast<Enum>(words<Enum>::first + (found - entries.begin())));
    }
  }

  const toml::table& from_;
  std::string path_;
  std::vector<problem>& problems_;
  std::vector<std::string_view> known_;
  std::vector<std::string_view> renamed_;  // old names that the table has
};

// Checks relations between keys. `settings` include inherited values.
void check_together(const toml::node& node, const actor_settings& settings,
                    std::vector<problem>& problems) {
  const supervision_settings& supervision = settings.supervision;
  if (supervision.backoff_min_seconds.value_or(0) > supervision.backoff_max_seconds.value_or(30)) {
    problems.emplace_back(node.source().begin,
                          "'backoff_min_seconds' is more than 'backoff_max_seconds'");
  }
}

void check_files(const toml::node& node, const tls_settings& tls, std::vector<problem>& problems) {
  const int count = (tls.ca ? 1 : 0) + (tls.certificate ? 1 : 0) + (tls.key ? 1 : 0);
  if (count != 0 && count != 3) {
    problems.push_back(
        {node.source().begin, "[cluster.tls] needs 'ca', 'certificate' and 'key' together"});
  }
}

// Others may create files in a folder above, such as /tmp. Such a file would set the secret.
void check_owner(const std::string& path) {
  for (const auto owner : {os::owner_of_name(path.c_str()), os::owner_of(path.c_str())}) {
    if (owner && *owner != 0 && *owner != os::this_user()) {
      throw config_error(path, 0, 0,
                         "the file belongs to the user " + std::to_string(*owner) +
                             ", and not to this one or root; to use it, pass its path");
    }
  }
}

void check_secrets(const toml::table& whole, std::vector<problem>& problems) {
  for (const std::string key :
       {"secret", "previous_secret", "client_secret", "previous_client_secret"}) {
    const toml::node* file = whole["cluster"][key + "_file"].node();
    if (file != nullptr && whole["cluster"][key]) {
      problems.push_back({file->source().begin, in_quotes(key) + " and " +
                                                    in_quotes(key + "_file") +
                                                    " are both set; remove one of them"});
    }
  }
}

// The compiled expression, if the name is one.
std::shared_ptr<const void> read_name(const toml::key& key, std::vector<problem>& problems) {
  const std::string name(key.str());
  const toml::source_position position = key.source().begin;
  if (name.empty()) {
    problems.push_back({position, "a name in [actors] is empty"});
  } else if (std::any_of(name.begin(), name.end(),
                         [](unsigned char letter) { return letter < ' ' || letter == 127; })) {
    problems.push_back({position, "a name in [actors] contains a control character"});
  } else if (name.front() == '_') {
    problems.push_back(
        {position, in_quotes(name) + " never applies: names that begin with '_' belong to casty"});
  } else if (is_exact(name)) {
    return {};
  } else if (const std::string excess = excess_of_pattern(name); !excess.empty()) {
    problems.push_back({position, "the regular expression " + in_quotes(name) + " " + excess});
  } else {
    const std::string meant = expression_for_wildcards(name);
    const std::string remedy =
        meant.empty() ? "" : "; '*' and '?' are not wildcards, so write \"" + meant + "\"";
    try {
      std::shared_ptr<const void> pattern = make_pattern(name);
      if (!meant.empty()) {
        problems.push_back({position, in_quotes(name) + " is a regular expression" + remedy});
      }
      return pattern;
    } catch (const std::regex_error&) {
      problems.push_back(
          {position, in_quotes(name) + " is not a valid regular expression" + remedy});
    }
  }
  return {};
}

void read_actors(const toml::table& from, configuration& config, std::vector<problem>& problems) {
  // toml++ sorts tables by their keys, but the order in the file matters here.
  std::vector<std::pair<const toml::key*, const toml::node*>> entries;
  for (const auto& [key, node] : from) {
    entries.emplace_back(&key, &node);
  }
  std::sort(entries.begin(), entries.end(), [](const auto& left, const auto& right) {
    return left.first->source().begin < right.first->source().begin;
  });
  std::size_t patterns = 0;
  for (const auto& [key, node] : entries) {
    if (!is_exact(key->str()) && ++patterns > patterns_max) {
      problems.push_back({key->source().begin, "[actors] has more than 1000 regular expressions"});
      return;
    }
  }
  for (const auto& [key, node] : entries) {
    named_actor_settings made{std::string(key->str()), {}, read_name(*key, problems)};
    if (!node->is_table()) {
      problems.push_back({node->source().begin, in_quotes(made.name) + " in [actors] is " +
                                                    kind_of(*node) + "; it must be a table"});
      continue;
    }
    reader actor_reader(*node->as_table(), "actors." + made.name, problems);
    visit_keys(actor_reader, made.settings);
    actor_reader.refuse_unknown();
    const actor_settings whole = inherit(made.settings, config.defaults);
    check_together(*node, whole, problems);
    if (made.settings.mailbox.overflow && !whole.mailbox.capacity) {
      problems.push_back(
          {node->source().begin, "'overflow' of a mailbox needs a 'capacity': set one in [actors." +
                                     made.name + ".mailbox], or in [defaults.mailbox]"});
    }
    config.actors.push_back(std::move(made));
  }
}

// For mistakes that show only when the program uses the configuration.
void note_places(const toml::table& whole, std::string_view file, configuration& config) {
  const auto place_of = [file](const toml::key& key) {
    const toml::source_position position = key.source().begin;
    return std::string(file) + ':' + std::to_string(position.line) + ':' +
           std::to_string(position.column);
  };
  for (named_actor_settings& each : config.actors) {
    each.place = place_of(whole["actors"].as_table()->find(each.name)->first);
  }
  for (const auto& [path, prefix] : {std::pair("cluster", ""), std::pair("cluster.log", "log.")}) {
    if (const toml::table* const table = whole.at_path(path).as_table()) {
      for (const auto& [key, node] : *table) {
        config.cluster_places[prefix + std::string(key.str())] = place_of(key);
      }
    }
  }
}

std::string read_file(const std::string& path) {
  const auto [text, error_number] = detail::content_of_file(path, config_bytes_max + 1);
  if (error_number != 0) {
    throw config_error(path, 0, 0, std::string("cannot be read: ") + std::strerror(error_number));
  }
  if (text.size() > config_bytes_max) {
    std::error_code failed;
    const std::uintmax_t size = std::filesystem::file_size(path, failed);
    throw config_error(path, 0, 0,
                       "is " + (failed ? "over 1048576" : std::to_string(size)) +
                           " bytes large; the limit is 1048576");
  }
  return text;
}

}  // namespace

}  // namespace detail

configuration parse_config(std::string_view text, std::string_view file) {
  using detail::problem;
  detail::check_depth(text, file);
  toml::table whole;
  try {
    whole = toml::parse(text);
  } catch (const toml::parse_error& wrong) {
    const toml::source_position position = wrong.source().begin;
    std::string reason(wrong.description());
    if (reason.find("inline table") != std::string::npos) {
      reason += "; in TOML 1.0, an inline table has one line, and no comma at its end";
    }
    throw config_error(file, std::max(position.line, 1U), std::max(position.column, 1U), reason);
  }
  std::vector<problem> problems;
  configuration made;
  // Read before all other keys, since it changes their defaults.
  if (whole.at_path("cluster.profile").value<std::string_view>() == "fast") {
    made.cluster = cluster_defaults(cluster_profile::fast);
  }
  detail::reader top(whole, {}, problems);
  detail::visit_keys(top, made);
  detail::check_secrets(whole, problems);
  if (whole.get("defaults") != nullptr) {
    detail::check_together(*whole.get("defaults"), made.defaults, problems);
  }
  if (const toml::node* tls = whole.at_path("cluster.tls").node()) {
    detail::check_files(*tls, made.cluster.tls, problems);
  }
  top.allow_key("actors");
  if (const toml::table* actors = top.table("actors")) {
    detail::read_actors(*actors, made, problems);
  }
  top.refuse_unknown();
  made.warnings = detail::warnings_or_throw(std::move(problems), file);
  detail::note_places(whole, file, made);
  return made;
}

configuration load_config(std::string_view path) {
  return parse_config(detail::read_file(std::string(path)), path);
}

configuration load_config() {
  namespace fs = std::filesystem;
  std::error_code failed;
  fs::path folder = fs::current_path(failed);
  if (failed) {
    throw config_error("casty.toml", 0, 0, "no working directory: " + failed.message());
  }
  for (;; folder = folder.parent_path()) {
    const fs::path candidate = folder / "casty.toml";
    std::error_code unreadable;
    const fs::file_status found = fs::symlink_status(candidate, unreadable);
    if (!fs::status_known(found)) {
      throw config_error(candidate.string(), 0, 0,
                         "cannot be looked up: " + unreadable.message() +
                             "; start the program in another folder, or pass a path");
    }
    if (fs::exists(found)) {
      detail::check_owner(candidate.string());
      if (fs::status(candidate, unreadable).type() == fs::file_type::not_found) {
        throw config_error(candidate.string(), 0, 0,
                           "is a link to a missing file; mount its volume, or remove the link");
      }
      return load_config(candidate.string());
    }
    if (folder == folder.root_path()) {
      return {};
    }
  }
}

}  // namespace casty
