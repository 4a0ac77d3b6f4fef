#include "wire/lock_file.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>

#include "casty/core/error.hpp"
#include "core/hex_text.hpp"
#include "wire/json_scalars.hpp"
#include "wire/lock_json.hpp"
#include "wire/lock_names.hpp"
#include "wire/lock_traits.hpp"
#include "wire/schema_tree.hpp"

namespace casty::wire {

namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";
constexpr std::string_view sample_prefix = "sample ";
constexpr std::string_view protocol_prefix = "#protocol ";
constexpr std::string_view protocol_suffix = " @ sent";
constexpr std::size_t fingerprint_digits = 16;

std::string fingerprint_text_of(std::string_view description) {
  return casty::detail::hex_of_number(fingerprint_of_text(description));
}

std::string_view without_outer_spaces(std::string_view line) noexcept {
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  return line.substr(0, line.find_last_not_of(" \t") + 1);
}

// A name may contain spaces, so the fingerprint is the first word of 16 digits.
std::optional<type_label> type_in(std::string_view line) {
  for (std::size_t at = line.find(' '); at != std::string_view::npos; at = line.find(' ', at + 1)) {
    const std::string_view rest = line.substr(at + 1);
    if (rest.find_first_not_of(hex_digits) == fingerprint_digits) {
      const std::string_view description = rest.substr(fingerprint_digits + 1);
      if (!rest.starts_with(fingerprint_text_of(description) + ' ')) {
        return std::nullopt;
      }
      const schema_tree tree(description);
      const std::uint64_t version = tree.root() == nullptr ? 0 : tree.root()->version;
      return type_label{line.substr(0, at), std::max(static_cast<std::uint32_t>(version), 1U),
                        description};
    }
  }
  return std::nullopt;
}

bool add_line(lock_file& file, std::string_view line) {
  if (const std::optional<type_label> type = type_in(line)) {
    file.types.push_back(*type);
    return true;
  }
  const std::size_t words = line.find(' ', std::min(line.rfind(" @"), line.size()) + 1);
  if (line.starts_with(names_prefix) && words != std::string_view::npos) {
    file.names.emplace(line.substr(0, words), line.substr(words + 1));
    return true;
  }
  if (line.starts_with(trait_prefix) && words != std::string_view::npos) {
    file.traits.emplace(line.substr(0, words), line.substr(words + 1));
    return true;
  }
  if (line.starts_with(json_prefix) && words != std::string_view::npos) {
    file.json.emplace(line.substr(0, words), line.substr(words + 1));
    return true;
  }
  if (line.starts_with(protocol_prefix) && line.ends_with(protocol_suffix)) {
    line.remove_prefix(protocol_prefix.size());
    file.protocol_names.push_back(line.substr(0, line.rfind(protocol_suffix)));
    return true;
  }
  const std::size_t digits = line.rfind(" 0x");
  if (!line.starts_with(sample_prefix) || digits == std::string_view::npos) {
    return false;
  }
  file.samples[line.substr(sample_prefix.size(), digits - sample_prefix.size())] =
      line.substr(digits + 1);
  return true;
}

}  // namespace

std::string key_of_type(std::string_view prefix, const type_label& type) {
  return std::string(prefix).append(type.name) + '/' + std::to_string(type.version) + " @";
}

std::string key_of_part(const std::string& key, std::size_t position) {
  return key + (key.ends_with('@') ? "" : ".") + std::to_string(position + 1);
}

std::string digits_of(byte_view bytes) { return "0x" + hex_of(bytes); }

lock_file lock_file::parse(std::string_view text) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  text.remove_prefix(text.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
  if (text.find('\0') != std::string_view::npos) {
    throw error(errc::corrupt, "the lock is not UTF-8; save it in that encoding");
  }
  lock_file file;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = without_outer_spaces(text.substr(0, end));
    text.remove_prefix(end);
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
    if (line.starts_with("<<<<<<<")) {
      throw error(errc::corrupt, "line " + std::to_string(number) +
                                     " of the lock begins a merge conflict; keep the lines of the "
                                     "last release");
    }
    if (!line.empty() && !add_line(file, line) && !line.starts_with('#')) {
      throw error(errc::corrupt, "line " + std::to_string(number) +
                                     " of the lock is not a schema with its fingerprint; restore "
                                     "the file of the earlier release");
    }
  }
  return file;
}

std::string detail::lock_text_of(const locked_program& program) {
  std::set<std::string> lines;
  std::set<std::string> traits;
  std::set<std::string> names;
  for (const locked_type* const each : program.types) {
    const type_label& label = each->label;
    lines.insert(std::string(label.name) + ' ' + fingerprint_text_of(label.description) + ' ' +
                 std::string(label.description) + '\n');
    traits.merge(trait_lines_of(*each));
    names.merge(name_lines_of(*each));
  }
  for (const locked_sample& each : program.samples) {
    lines.insert(std::string(sample_prefix) + std::string(each.description) + ' ' +
                 digits_of(each.bytes) + '\n');
  }
  for (const locked_route& each : program.routes) {
    traits.merge(json_lines_of(each));
  }
  for (const spelled_text& each : program.protocol_names) {
    traits.insert(std::string(protocol_prefix).append(each.text).append(protocol_suffix) + '\n');
  }
  std::string text;
  for (const std::set<std::string>* const kind : {&lines, &traits, &names}) {
    for (const std::string& each : *kind) {
      text += each;
    }
  }
  return text;
}

}  // namespace casty::wire
