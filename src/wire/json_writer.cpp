#include "wire/json_writer.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include <boost/endian/conversion.hpp>

#include "casty/wire/json.hpp"
#include "core/utf8.hpp"
#include "wire/enum_bytes.hpp"
#include "wire/json_numbers.hpp"

namespace casty::wire {

namespace {

constexpr unsigned written_depth_max = 512;
// Values without bytes, such as `array<nothing,N>`, would take any time.
constexpr std::size_t values_a_byte_max = 64;

struct opaque_value {};

class json_writer {
 public:
  json_writer(byte_view bytes, const json_style& style) noexcept
      : from_(bytes), style_(style), values_left_(values_a_byte_max * (bytes.size() + 4)) {}

  [[nodiscard]] std::string whole(const form& type) {
    write(type, 0);
    if (from_.left() != 0) {
      from_.throw_bad("bytes are left after the value");
    }
    return std::move(json_);
  }

 private:
  void write(const form& type, unsigned depth) {
    if (++depth > written_depth_max || values_left_-- == 0) {
      throw opaque_value();
    }
    switch (type.kind) {
      case form_kind::list:
      case form_kind::pairs:
      case form_kind::object:
        return write_elements(type, depth);
      case form_kind::tuple:
        return write_tuple(type, depth);
      case form_kind::optional:  // its byte means "is empty", and that of a pointer "has a value"
      case form_kind::pointer:
        return from_.read_number<bool>() == (type.kind == form_kind::pointer)
                   ? write(*type.parts.front(), depth)
                   : put("null");
      case form_kind::variant:
        return write_variant(type, depth);
      case form_kind::structure:
        return write_struct(type, depth);
      case form_kind::nothing:  // generated clients cannot send a member that is always null
        return put(type.names == nullptr ? "null" : "{}");
      case form_kind::boolean:
        return put(from_.read_number<bool>() ? "true" : "false");
      case form_kind::character:
        return put_text(read_text(1));
      case form_kind::text:
        return put_text(read_text(from_.read_count()));
      case form_kind::c_string:
        return write_c_string(type);
      case form_kind::bytes:
        return put_text(base64_of(read_text(from_.read_count())));
      case form_kind::real:
        return type.node->size == sizeof(float) ? write_real<float>(type)
                                                : write_real<double>(type);
      case form_kind::integer:
      case form_kind::enumeration:
      case form_kind::time:
        return write_integer(type);
      case form_kind::date:
        return write_date(type);
      default:
        throw opaque_value();
    }
  }

  // The bytes after the terminator may be the rest of an earlier text.
  void write_c_string(const form& type) {
    if (type.node->size > from_.left()) {
      from_.throw_bad("an array is longer than the bytes that are left");
    }
    const std::string_view letters = read_text(type.node->size);
    put_text(letters.substr(0, letters.find('\0')));
  }

  template <class Number>
  void write_real(const form& type) {
    const auto number = from_.read_number<Number>();
    std::array<char, 32> digits = {};
    const std::string_view text(digits.data(),
                                std::to_chars(digits.begin(), digits.end(), number).ptr);
    if (std::isfinite(number)) {
      put(text);
    } else if (type.names == nullptr) {
      put_text(text);
    } else {
      put_text(std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity");
    }
  }

  [[nodiscard]] wide_integer read_unsigned(const form& type) {
    const std::uint64_t size = type.node->size;
    if (type.functions != nullptr) {
      if (type.functions->read == nullptr) {
        throw opaque_value();
      }
      return read_enum(*type.functions, from_) % (wide_integer{1} << (8 * size));
    }
    std::uint64_t bits = 0;
    from_.read(&bits, std::min(size, std::uint64_t{sizeof(bits)}));
    return boost::endian::little_to_native(bits);
  }

  void write_integer(const form& type) {
    const std::uint64_t size = type.node->size;
    wide_integer number = read_unsigned(type);
    if (const wide_integer count = wide_integer{1} << (8 * size);
        type.is_signed && 2 * number >= count) {
      number -= count;
    }
    if (type.kind == form_kind::time) {
      if (const std::optional<std::string> text = text_of_count(type, number)) {
        return put_text(*text);
      }
    } else if (const std::string_view name = enumerator_of(type, number); !name.empty()) {
      return put_text(name);
    }
    std::array<char, 20> digits = {};
    const std::to_chars_result written =
        number < 0
            ? std::to_chars(digits.begin(), digits.end(), static_cast<std::int64_t>(number))
            : std::to_chars(digits.begin(), digits.end(), static_cast<std::uint64_t>(number));
    const std::string_view text(digits.data(), written.ptr);
    const bool is_quoted = style_.int64_as_text && size == 8;
    is_quoted ? put_text(text) : put(text);
  }

  // An invalid date has the form of the other calendar types.
  void write_date(const form& type) {
    byte_reader ahead = from_;
    const auto date = detail::calendar_codec<std::chrono::year_month_day>::read(ahead);
    if (const std::optional<std::string> text = date_text(date)) {
      from_ = ahead;
      return put_text(*text);
    }
    write_struct(type, 0);
  }

  void write_elements(const form& type, unsigned depth) {
    const bool is_object = type.kind == form_kind::object;
    put(is_object ? '{' : '[');
    const std::uint64_t count = type.is_array() ? type.node->size : from_.read_count();
    for (std::uint64_t at = 0; at < count; ++at) {
      if (at != 0) {
        put(',');
      }
      type.kind == form_kind::pairs ? write_tuple(type, depth) : write(*type.parts.front(), depth);
      if (is_object) {
        put(':');
        write(*type.parts.back(), depth);
      }
    }
    put(is_object ? '}' : ']');
  }

  void write_tuple(const form& type, unsigned depth) {
    for (const form* const& each : type.parts) {
      put(&each == &type.parts.front() ? '[' : ',');
      write(*each, depth);
    }
    put(']');
  }

  void write_variant(const form& type, unsigned depth) {
    const auto chosen = from_.read_number<std::uint32_t>();
    if (chosen >= type.parts.size()) {
      from_.throw_bad("an alternative that the variant does not have");
    }
    if (type.words[chosen].empty()) {
      return write(*type.parts[chosen], depth);
    }
    put('{');
    put_text(type.words[chosen]);
    put(':');
    write(*type.parts[chosen], depth);
    put('}');
  }

  // A stored request has a `reply_to` without a receiver. A field of a later program has no name.
  void write_struct(const form& type, unsigned depth) {
    if (from_.read_varint() != type.parts.size()) {
      from_.throw_bad("another number of fields than the schema has");
    }
    const bool has_names = type.parts.empty() ? type.names != nullptr : !type.words[0].empty();
    put(has_names ? '{' : '[');
    const std::size_t begin = json_.size();
    for (std::size_t at = 0; at < type.parts.size(); ++at) {
      if (type.parts[at]->kind == form_kind::reply && from_.read_number<std::uint8_t>() == 0) {
        continue;
      }
      if (json_.size() != begin) {
        put(',');
      }
      if (has_names) {
        type.words[at].empty() ? put_text(std::to_string(at + 1)) : put_text(type.words[at]);
        put(':');
      }
      write(*type.parts[at], depth);
    }
    put(has_names ? '}' : ']');
  }

  [[nodiscard]] std::string_view read_text(std::size_t size) {
    return {reinterpret_cast<const char*>(from_.take(size).data()), size};
  }
  void put(std::string_view json) { json_ += json; }
  void put(char token) { json_ += token; }
  void put_text(std::string_view text) {
    if (style_.has_invalid_text != nullptr && !casty::detail::is_utf8(text)) {
      *style_.has_invalid_text = true;
    }
    style_.append_text(json_, text);
  }

  byte_reader from_;
  json_style style_;
  std::size_t values_left_;
  std::string json_;
};

}  // namespace

std::optional<std::string> write_json(const form& type, byte_view bytes, const json_style& style) {
  try {
    return json_writer(bytes, style).whole(type);
  } catch (const opaque_value&) {
    return std::nullopt;
  }
}

std::string detail::json_of_bytes(const form_tree& forms, byte_view bytes,
                                  const json_options& options) {
  std::optional<std::string> json = write_json(*forms.root(), bytes, {options.int64_as_text});
  if (!json) {
    throw error(errc::bad_argument, "a value with so many empty parts has no JSON");
  }
  return std::move(*json);
}

}  // namespace casty::wire
