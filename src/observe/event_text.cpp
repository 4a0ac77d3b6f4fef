#include "observe/event_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <map>
#include <vector>

#include "casty/core/error.hpp"
#include "observe/json_text.hpp"

namespace casty::observe {

namespace {

constexpr unsigned depth_max = 512;
// Values without bytes, such as `array<nothing,N>`, would take any time.
constexpr std::size_t values_a_byte_max = 64;

struct opaque_value {};

struct schema_node {
  std::string_view field = {};  // its name, if it is a field that has one
  std::string_view word = {};   // a keyword, a number, or the name of a struct
  char form = '\0';             // of a struct: '{', '*' or '^'
  std::vector<schema_node> parts = {};
};

class schema_parser {
 public:
  explicit schema_parser(std::string_view text) noexcept : left_(text) {}

  schema_node node(unsigned depth = 0) {
    if (depth > depth_max) {
      throw opaque_value();
    }
    schema_node parsed{.word = word()};
    if (takes('=')) {
      parsed.field = std::exchange(parsed.word, word());
    }
    char end = '>';
    if (takes('/')) {
      (void)word();  // the version
      parsed.form = takes('{') ? '{' : takes('^') ? '^' : takes('*') ? '*' : throw opaque_value();
      end = '}';
    }
    if (parsed.form == '{' || (parsed.form == '\0' && takes('<'))) {
      while (!takes(end)) {
        if (!parsed.parts.empty() && !takes(',')) {
          throw opaque_value();
        }
        parsed.parts.push_back(node(depth + 1));
      }
    }
    return parsed;
  }

 private:
  std::string_view word() {
    const std::string_view taken = left_.substr(0, left_.find_first_of("/{}<>,=*^"));
    left_.remove_prefix(taken.size());
    return taken;
  }
  bool takes(char letter) noexcept {
    const bool is_next = left_.starts_with(letter);
    left_.remove_prefix(is_next ? 1 : 0);
    return is_next;
  }

  std::string_view left_;
};

template <class Number>
std::string number_json(wire::byte_reader& from) {
  const auto number = from.read_number<Number>();
  std::array<char, 32> digits = {};
  const std::string text(digits.data(),
                         std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
  return std::isfinite(number) ? text : json_string(text);
}

class value_reader {
 public:
  explicit value_reader(byte_view bytes) noexcept
      : from_(bytes), values_left_(values_a_byte_max * (bytes.size() + 1)) {}

  std::string whole(const schema_node& type) {
    std::string json = value(type, 0);
    if (from_.left() != 0) {
      from_.throw_bad("bytes are left after the value");
    }
    return json;
  }

 private:
  std::string value(const schema_node& type, unsigned depth) {
    if (depth > depth_max || values_left_-- == 0 || type.form == '*') {
      throw opaque_value();
    }
    if (type.form == '^') {
      const auto outer = structs_.find(type.word);
      return outer == structs_.end() ? throw opaque_value() : fields(*outer->second, depth + 1);
    }
    if (type.form == '{') {
      return fields(type, depth + 1);
    }
    return type.parts.empty() ? scalar(type.word) : composite(type, depth + 1);
  }

  std::string fields(const schema_node& type, unsigned depth) {
    if (from_.read_varint() != type.parts.size()) {
      from_.throw_bad("another number of fields than the schema has");
    }
    structs_[type.word] = &type;
    const bool has_names = !type.parts.empty() && !type.parts.front().field.empty();
    std::string json;
    for (const schema_node& each : type.parts) {
      json += json.empty() ? "" : ",";
      json += has_names ? json_string(each.field) + ':' : "";
      json += value(each, depth);
    }
    return has_names ? '{' + json + '}' : '[' + json + ']';
  }

  std::string scalar(std::string_view word) {
    static const std::map<std::string_view, std::string (*)(wire::byte_reader&)> numbers{
        {"u8", number_json<std::uint8_t>},   {"i8", number_json<std::int8_t>},
        {"u16", number_json<std::uint16_t>}, {"i16", number_json<std::int16_t>},
        {"u32", number_json<std::uint32_t>}, {"i32", number_json<std::int32_t>},
        {"u64", number_json<std::uint64_t>}, {"i64", number_json<std::int64_t>},
        {"f32", number_json<float>},         {"f64", number_json<double>}};
    if (const auto number = numbers.find(word); number != numbers.end()) {
      return number->second(from_);
    }
    if (word == "bool") {
      return json_bool(from_.read_number<bool>());
    }
    if (word == "text" || word == "char") {
      std::string text(word == "text" ? from_.read_count() : 1, '\0');
      from_.read(text.data(), text.size());
      return json_string(text);
    }
    return word == "nothing" ? "null" : word == "tuple" ? "[]" : throw opaque_value();
  }

  std::string composite(const schema_node& type, unsigned depth) {
    const std::string_view word = type.word;
    const std::vector<schema_node>& parts = type.parts;
    if (word == "enum" || word == "duration") {
      return value(parts[0], depth);
    }
    if (word == "optional") {
      return from_.read_number<bool>() ? "null" : value(parts[0], depth);
    }
    if (word == "variant") {
      const auto chosen = from_.read_number<std::uint32_t>();
      if (chosen >= parts.size()) {
        from_.throw_bad("an alternative that the variant does not have");
      }
      return value(parts[chosen], depth);
    }
    if (word == "tuple") {
      return tuple(parts, depth);
    }
    std::size_t count = 0;
    if (word == "array" && parts.size() == 2) {
      const std::string digits(parts[1].word);
      std::from_chars(digits.data(), digits.data() + digits.size(), count);
    } else {
      count = word == "list" || word == "set" || word == "map" ? from_.read_count()
                                                               : throw opaque_value();
    }
    std::vector<std::string> elements;
    for (; count > 0; --count) {
      elements.push_back(word == "map" ? tuple(parts, depth) : value(parts[0], depth));
    }
    return json_array(elements);
  }

  std::string tuple(const std::vector<schema_node>& parts, unsigned depth) {
    std::vector<std::string> values;
    values.reserve(parts.size());
    for (const schema_node& each : parts) {
      values.push_back(value(each, depth));
    }
    return json_array(values);
  }

  wire::byte_reader from_;
  std::size_t values_left_;
  std::map<std::string_view, const schema_node*> structs_;  // that have been entered, by name
};

}  // namespace

std::optional<std::string> decode_by_schema(std::string_view schema, byte_view bytes) {
  try {
    const schema_node type = schema_parser(schema).node();
    return value_reader(bytes).whole(type);
  } catch (const opaque_value&) {
    return std::nullopt;
  }
}

}  // namespace casty::observe
