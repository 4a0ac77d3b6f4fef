#include "wire/json_reader.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <clocale>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <limits>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "casty/wire/json.hpp"
#include "wire/enum_bytes.hpp"
#include "wire/json_lexer.hpp"
#include "wire/json_scalars.hpp"

namespace casty {

json_error::json_error(const std::string& pointer, const std::string& reason)
    : error(errc::bad_argument, "the JSON is wrong" +
                                    (pointer.empty() ? "" : " at " + wire::in_quotes(pointer)) +
                                    ": " + reason),
      texts_(std::make_shared<const std::array<std::string, 2>>(std::array{pointer, reason})) {}

namespace wire {

namespace {

// Missing optionals make the bytes longer than their JSON.
constexpr std::size_t growth_max = 16;
constexpr std::size_t free_bytes = 4096;
// The zeros that fill the arrays of `char` in one value. A short text can stand for a long array.
constexpr std::size_t padding_bytes_max = std::size_t{16} << 20U;

std::string varint_of(std::uint64_t number) {
  std::string bytes;
  for (; number >= 0x80; number >>= 7U) {
    bytes += static_cast<char>(number | 0x80U);
  }
  return bytes + static_cast<char>(number);
}

std::string step_of_pointer(std::string_view name) {
  constexpr std::size_t shown_bytes_max = 200;
  std::string step = "/";
  for (const char each : name.substr(0, shown_bytes_max)) {
    step += each == '~' ? "~0" : each == '/' ? "~1" : std::string(1, each);
  }
  return step;
}

// A `reply_to` is no field of the JSON.
std::string one_of(const form& type) {
  std::string text;
  for (std::size_t at = 0; at < type.words.size(); ++at) {
    if (!type.words[at].empty() &&
        (type.parts.empty() || type.parts[at]->kind != form_kind::reply)) {
      text += (text.empty() ? "one of: " : ", ") + std::string(type.words[at]);
    }
  }
  return text.empty() ? "no name" : text;
}

std::size_t position_of(const form& type, std::string_view word) {
  const auto at =
      static_cast<std::size_t>(std::ranges::find(type.words, word) - type.words.begin());
  if (word.empty() || at == type.words.size() ||
      (!type.parts.empty() && type.parts[at]->kind == form_kind::reply)) {
    throw json_mistake{"the name is unknown; expected " + one_of(type)};
  }
  return at;
}

// A sender that writes a fraction has computed in floating point, so a large number may be rounded.
std::optional<wide_integer> integer_in(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative ? 1 : 0);
  std::uint64_t amount = 0;
  const auto [end, failure] = std::from_chars(text.begin(), text.end(), amount);
  const std::string_view rest(end, text.end());
  const bool is_exact = rest.size() > 1 && rest.front() == '.' &&
                        rest.find_first_not_of('0', 1) == std::string_view::npos &&
                        amount < std::uint64_t{1} << std::numeric_limits<double>::digits;
  if (failure != std::errc() || (!rest.empty() && !is_exact)) {
    return std::nullopt;
  }
  return is_negative ? -wide_integer{amount} : wide_integer{amount};
}

class json_reader {
 public:
  json_reader(std::string_view json, unnamed_values rule, omitted_fields omitted) noexcept
      : from_(json),
        rule_(rule),
        omitted_(omitted),
        bytes_max_(free_bytes + (growth_max * json.size())) {}

  [[nodiscard]] std::string whole(const form& type) {
    read(type);
    from_.require(from_.is_at_end(), "the end of the text");
    return std::move(bytes_);
  }

 private:
  void read(const form& type) {
    const std::size_t begin = bytes_.size();
    read_unchecked(type);
    check(type, begin);
  }

  void check(const form& type, std::size_t begin) const {
    if (bytes_.size() > bytes_max_ + padding_bytes_) {
      throw json_mistake{"too many optional fields are missing; send fewer elements"};
    }
    try {
      if (type.check != nullptr) {
        type.check(std::as_bytes(std::span(bytes_)).subspan(begin));
      }
    } catch (const std::exception&) {
      throw json_mistake{"the value is not a valid " + std::string(type.label)};
    }
  }

  void read_unchecked(const form& type) {
    switch (type.kind) {
      case form_kind::nothing:
        from_.expect("{", "{}");
        return from_.expect("}", "{}");
      case form_kind::boolean:
        return read_bool();
      case form_kind::character:
      case form_kind::text:
      case form_kind::bytes:
        return read_text(type);
      case form_kind::c_string:
        return read_c_string(type);
      case form_kind::real:
        return read_real(type);
      case form_kind::date:
        return read_date();
      case form_kind::list:
      case form_kind::pairs:
      case form_kind::object:
        return read_elements(type);
      case form_kind::tuple:
        return read_tuple(type);
      case form_kind::optional:
        bytes_ += static_cast<char>(from_.take("null"));
        return bytes_.back() == 0 ? read(*type.parts.front()) : void();
      case form_kind::variant:
        return read_variant(type);
      case form_kind::structure:
        return read_struct(type);
      default:
        return read_integer(type);
    }
  }

  void put_number(wide_integer number, std::uint64_t size) {
    for (std::uint64_t at = 0; at < size; ++at) {
      bytes_ += static_cast<char>(number >> (8 * at));
    }
  }

  void read_bool() {
    bytes_ += static_cast<char>(from_.take("true"));
    if (bytes_.back() == 0) {
      from_.expect("false", "true or false");
    }
  }

  void read_text(const form& type) {
    std::optional<std::string> text = from_.text("a string");
    if (type.kind == form_kind::bytes) {
      text = bytes_in_base64(*text);
    }
    if (!text || (type.kind == form_kind::character && text->size() != 1)) {
      throw json_mistake{text ? "expected one character of ASCII" : "expected base64"};
    }
    bytes_ += type.kind == form_kind::character ? "" : varint_of(text->size());
    bytes_ += *text;
  }

  void read_c_string(const form& type) {
    const std::string text = from_.text("a string");
    if (text.size() > type.node->size || text.find('\0') != std::string::npos) {
      throw json_mistake{"expected at most " + std::to_string(type.node->size) +
                         " bytes of UTF-8, without U+0000"};
    }
    const std::size_t padding = type.node->size - text.size();
    if (padding > padding_bytes_max - padding_bytes_) {
      throw json_mistake{"the arrays of char need more than 16 MiB; send fewer elements"};
    }
    padding_bytes_ += padding;
    bytes_.append(text).append(padding, '\0');
  }

  void read_real(const form& type) {
    static const locale_t plain = ::newlocale(LC_ALL_MASK, "C", nullptr);
    const bool is_word = from_.is_at_text();
    const std::string text = is_word ? from_.text("") : std::string(from_.number("a number"));
    const bool is_float = type.node->size == sizeof(float);
    const double number = is_float ? static_cast<double>(::strtof_l(text.c_str(), nullptr, plain))
                                   : ::strtod_l(text.c_str(), nullptr, plain);
    if (is_word ? text != "NaN" && text != "Infinity" && text != "-Infinity"
                : !std::isfinite(number)) {
      throw json_mistake{is_word ? "expected a number" : "the number is too large"};
    }
    put_number(is_float ? std::bit_cast<std::uint32_t>(static_cast<float>(number))
                        : std::bit_cast<std::uint64_t>(number),
               type.node->size);
  }

  void read_integer(const form& type) {
    const std::uint64_t size = type.node->size;
    const wide_integer count = wide_integer{1} << (8 * size);
    const wide_integer least = type.is_signed ? -count / 2 : 0;
    const bool is_enum = type.kind == form_kind::enumeration;
    const bool is_word = from_.is_at_text() && (size == 8 || type.kind != form_kind::integer);
    const std::string text = is_word ? from_.text("") : std::string(from_.number(wanted(type)));
    std::optional<wide_integer> number = is_word && size != 8 ? std::nullopt : integer_in(text);
    if (is_enum && is_word && !number) {
      number = position_of(type, text);
    } else if (is_enum && (rule_ == unnamed_values::refused ||
                           (number >= 0 && number < detail::named_values))) {
      throw json_mistake{"expected " + one_of(type)};
    } else if (type.kind == form_kind::time && is_word && !number) {
      number = count_of_time(type, text);
    }
    if (!number || *number < least || *number >= least + count) {
      throw json_mistake{"expected " + std::string(wanted(type)) +
                         (type.kind != form_kind::integer
                              ? " that the field can hold"
                              : " from " + std::to_string(static_cast<std::int64_t>(least)) +
                                    " to " +
                                    std::to_string(static_cast<std::uint64_t>(least + count - 1)))};
    }
    type.functions == nullptr ? put_number(*number, size) : put_enum(type, *number);
  }

  // The enum's writing function may index a table of its enumerators, so it never gets a number
  // beyond the known ones. Such a number is valid only if it is its own stored form.
  void put_enum(const form& type, wide_integer number) {
    const std::size_t begin = bytes_.size();
    const auto bits = static_cast<std::uint64_t>(number);
    if (type.kind == form_kind::enumeration && bits >= type.words.size()) {
      put_number(number, type.node->size);
    } else {
      bytes_ += bytes_of_enum(*type.functions, bits).value_or("");
    }
    if (!is_read_as(*type.functions, std::string_view(bytes_).substr(begin), bits)) {
      throw json_mistake{"the value is not a valid " + std::string(type.label)};
    }
  }

  [[nodiscard]] static std::string_view wanted(const form& type) noexcept {
    return type.kind == form_kind::time          ? "a time of RFC 3339"
           : type.kind == form_kind::enumeration ? "the name of a value"
                                                 : "a whole number";
  }

  [[nodiscard]] static std::optional<wide_integer> count_of_time(const form& type,
                                                                 std::string_view text) {
    const wide_integer unit = wide_integer{type.numerator} * (1'000'000'000 / type.denominator);
    const std::optional<wide_integer> time = time_in(text);
    if (time && *time % unit != 0) {
      throw json_mistake{"the time is more precise than the field"};
    }
    return time ? std::optional(*time / unit) : std::nullopt;
  }

  void read_date() {
    const auto date = date_in(from_.text("a date"));
    if (!date) {
      throw json_mistake{"expected a date such as 2027-01-31"};
    }
    bytes_ += varint_of(1);
    put_number(static_cast<int>(date->year()), 2);
    put_number(static_cast<unsigned>(date->month()), 1);
    put_number(static_cast<unsigned>(date->day()), 1);
  }

  // Calls `read_item(name, position)` for each item of an object or an array. Returns their count.
  template <class ReadItem>
  std::size_t read_items(bool is_object, const ReadItem& read_item) {
    const std::string_view end = is_object ? "}" : "]";
    from_.expect(is_object ? "{" : "[", is_object ? "an object" : "an array");
    std::size_t count = 0;
    for (; !from_.take(end); ++count) {
      if (count != 0) {
        from_.expect(",", is_object ? "',' or '}'" : "',' or ']'");
      }
      const std::string name = is_object ? from_.text("a name in quotes") : "";
      try {
        if (is_object) {
          from_.expect(":", "':'");
        }
        read_item(name, count);
      } catch (json_mistake& mistake) {
        mistake.pointer.insert(0, step_of_pointer(is_object ? name : std::to_string(count)));
        throw;
      }
    }
    return count;
  }

  void read_elements(const form& type) {
    const std::size_t begin = bytes_.size();
    const bool is_object = type.kind == form_kind::object;
    std::set<std::string> keys;
    const std::size_t count = read_items(is_object, [&](const std::string& name, std::size_t) {
      const std::size_t key = bytes_.size();
      if (is_object) {
        bytes_ += varint_of(name.size()) + name;
        check(*type.parts.front(), key);
      }
      std::size_t key_end = bytes_.size();
      type.kind == form_kind::pairs ? read_tuple(type, &key_end) : read(*type.parts.back());
      key_end = type.kind == form_kind::list ? bytes_.size() : key_end;
      if (type.has_unique_keys && !keys.insert(bytes_.substr(key, key_end - key)).second) {
        throw json_mistake{"the key is repeated"};
      }
    });
    if (!type.is_array()) {
      bytes_.insert(begin, varint_of(count));
    } else if (count != type.node->size) {
      throw json_mistake{"expected " + std::to_string(type.node->size) + " elements"};
    }
  }

  // `first_end` gets the end of the bytes of the first part.
  void read_tuple(const form& type, std::size_t* first_end = nullptr) {
    const auto mistake = [&type] {
      return json_mistake{"expected " + std::to_string(type.parts.size()) + " elements"};
    };
    const std::size_t count = read_items(false, [&](const std::string& /*name*/, std::size_t at) {
      at < type.parts.size() ? read(*type.parts[at]) : throw mistake();
      if (at == 0 && first_end != nullptr) {
        *first_end = bytes_.size();
      }
    });
    if (count != type.parts.size()) {
      throw mistake();
    }
  }

  void read_variant(const form& type) {
    const auto mistake = [&type] { return json_mistake{"expected exactly " + one_of(type)}; };
    const std::size_t count = read_items(true, [&](const std::string& name, std::size_t earlier) {
      const std::size_t at = earlier == 0 ? position_of(type, name) : throw mistake();
      put_number(at, sizeof(std::uint32_t));
      read(*type.parts[at]);
    });
    if (count == 0) {
      throw mistake();
    }
  }

  // The fields arrive in any order.
  void read_struct(const form& type) {
    const std::size_t begin = bytes_.size();
    std::vector<std::optional<std::pair<std::size_t, std::size_t>>> places(type.parts.size());
    (void)read_items(true, [&](const std::string& name, std::size_t /*earlier*/) {
      const std::size_t at = position_of(type, name);
      const std::size_t field =
          places[at] ? throw json_mistake{"the name is repeated"} : bytes_.size();
      read(*type.parts[at]);
      places[at] = {field, bytes_.size() - field};
    });
    // The count ends before the first field that keeps its initializer: see `missing_fields`.
    std::size_t counted = places.size();
    std::string ordered;
    for (std::size_t at = 0; at < places.size(); ++at) {
      const form_kind kind = type.parts[at]->kind;
      if (!places[at] && gets_initializer(type, at, omitted_)) {
        counted = std::min(counted, at);
        ordered += static_cast<char>(false);
        continue;
      }
      if (at > counted) {
        ordered += static_cast<char>(true);
      }
      if (const auto& place = places[at]) {
        ordered.append(bytes_, place->first, place->second);
      } else if (kind == form_kind::optional || kind == form_kind::reply) {
        // For an optional, 1 means "is empty". For a reply, 0 means "has no receiver".
        ordered += static_cast<char>(kind == form_kind::optional || type.parts[at]->is_ask);
      } else {
        throw json_mistake{"the field is missing", step_of_pointer(type.words[at])};
      }
    }
    bytes_.replace(begin, std::string::npos, varint_of(counted)).append(ordered);
  }

  json_lexer from_;
  unnamed_values rule_;
  omitted_fields omitted_;
  std::size_t bytes_max_;
  std::size_t padding_bytes_ = 0;
  std::string bytes_;
};

}  // namespace

std::string detail::bytes_of_json(const form_tree& forms, std::string_view json) {
  return read_json(*forms.root(), json, unnamed_values::accepted);
}

// C++ applies the initializers only after the last field that needs a value, so an optional before
// the `reply_to` cannot get its own.
bool gets_initializer(const form& type, std::size_t position, omitted_fields rule) {
  if (rule == omitted_fields::empty || type.names == nullptr ||
      position < type.names->required_fields) {
    return false;
  }
  const auto is_reply = [](const form* field) { return field->kind == form_kind::reply; };
  return type.parts[position]->kind == form_kind::optional ||
         std::ranges::any_of(std::span(type.parts).first(position), is_reply);
}

bool may_be_omitted(const form& type, std::size_t position, omitted_fields rule) {
  return type.parts[position]->kind == form_kind::optional ||
         gets_initializer(type, position, rule);
}

std::string read_json(const form& type, std::string_view json, unnamed_values rule,
                      omitted_fields omitted) {
  try {
    return json_reader(json, rule, omitted).whole(type);
  } catch (const json_mistake& mistake) {
    throw json_error(mistake.pointer, mistake.reason);
  }
}

}  // namespace wire

}  // namespace casty
