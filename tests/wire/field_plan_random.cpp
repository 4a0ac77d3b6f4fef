// Random pairs of schemas. Their values have no C++ types, so the test walks them through the
// functions with which the archives read and write the fields of structs.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "wire/field_plan.hpp"

namespace field_plan_random_test {

namespace wire = casty::wire;

enum class kind : std::uint8_t { number, text, list, optional, variant, tuple, structure };
constexpr std::size_t kinds = 7;

// A type in two programs. Each one knows the first fields of a struct.
struct Type {
  kind shape = kind::number;
  std::string name;
  std::vector<Type> parts;
  std::array<std::size_t, 2> known = {};
  bool is_changed = false;  // a number or text that is a float in the second program
};

struct Value {
  std::int32_t number = 0;  // also the alternative of a variant
  std::vector<Value> parts;

  friend bool operator==(const Value&, const Value&) = default;
};

class Generator {
 public:
  explicit Generator(std::uint64_t seed) : random_(seed) {}

  std::size_t below(std::size_t bound) { return random_() % bound; }

  Type type(unsigned depth) {
    Type made;
    made.shape = depth == 0 ? kind::structure : static_cast<kind>(below(depth < 4 ? kinds : 2));
    const std::size_t parts =
        made.shape < kind::list ? 0 : (made.shape < kind::variant ? 1 : 1 + below(4));
    made.name = "S" + std::to_string(++names_);
    while (made.parts.size() < parts) {
      made.parts.push_back(type(depth + 1));
    }
    made.known = {parts, parts};
    if (made.shape == kind::structure && below(3) != 0) {
      made.known.at(below(2)) = below(parts);
    }
    return made;
  }

  Value value(const Type& type) {
    Value made;
    if (type.shape == kind::list || type.shape == kind::optional) {
      made.parts.resize(below(type.shape == kind::list ? 4 : 2));
      std::ranges::generate(made.parts, [&] { return value(type.parts[0]); });
    } else if (type.shape == kind::variant) {
      made.number = static_cast<std::int32_t>(below(type.parts.size()));
      made.parts.push_back(value(type.parts[static_cast<std::size_t>(made.number)]));
    } else {
      made.number = type.parts.empty() ? static_cast<std::int32_t>(below(200)) : 0;
      for (const Type& each : type.parts) {
        made.parts.push_back(value(each));
      }
    }
    return made;
  }

 private:
  std::mt19937_64 random_;
  int names_ = 0;
};

std::string describe(const Type& type, std::size_t program) {
  constexpr std::array words{"i32", "text", "list<", "optional<", "variant<", "tuple<", "/1{"};
  const bool is_struct = type.shape == kind::structure;
  if (type.is_changed && program == 1) {
    return "f32";
  }
  std::string text = (is_struct ? type.name : "") + words.at(static_cast<std::size_t>(type.shape));
  for (std::size_t at = 0; at < type.known.at(program); ++at) {
    text += (at == 0 ? "" : ",") + describe(type.parts[at], program);
  }
  return text + (is_struct ? "}" : (type.parts.empty() ? "" : ">"));
}

const Type& type_of_part(const Type& type, const Value& value, std::size_t position) {
  if (type.shape == kind::variant) {
    return type.parts[static_cast<std::size_t>(value.number)];
  }
  return type.parts[type.shape < kind::variant ? 0 : position];
}

void write(wire::output_archive& to, const Type& type, const Value& value, std::size_t program) {
  std::size_t count = value.parts.size();
  if (type.shape == kind::number || type.shape == kind::variant) {
    to(value.number);
  } else if (type.shape == kind::text) {
    to(std::string(static_cast<std::size_t>(value.number), 'x'));
  } else if (type.shape == kind::list) {
    to.bytes().append_varint(count);
  } else if (type.shape == kind::optional) {
    to(count == 0);
  } else if (type.shape == kind::structure) {
    const std::size_t known = type.known.at(program);
    count = to.write_fields(wire::detail::struct_key(type.name, 1, known), known);
  }
  for (std::size_t at = 0; at < count; ++at) {
    write(to, type_of_part(type, value, at), value.parts[at], program);
  }
}

Value read(wire::input_archive& from, const Type& type, std::size_t program) {
  Value value;
  std::size_t stored = type.known.at(program);
  std::size_t count = stored;
  if (type.shape == kind::number || type.shape == kind::variant) {
    from(value.number);
    count = type.shape == kind::variant ? 1 : 0;
  } else if (type.shape == kind::text) {
    std::string text;
    from(text);
    value.number = static_cast<std::int32_t>(text.size());
  } else if (type.shape == kind::list) {
    count = from.bytes().read_count();
  } else if (type.shape == kind::optional) {
    count = from.bytes().read_number<bool>() ? 0 : 1;
  } else if (type.shape == kind::structure) {
    stored = from.read_fields(count);
    count = std::min(count, stored);
  }
  while (value.parts.size() < count) {
    value.parts.push_back(read(from, type_of_part(type, value, value.parts.size()), program));
  }
  if (type.shape == kind::structure && stored > count) {
    from.skip_fields(wire::detail::struct_key(type.name, 1, count), count, stored);
  }
  return value;
}

// Without the fields that only one program knows.
Value common_part(const Type& type, Value value) {
  if (type.shape == kind::structure) {
    value.parts.resize(std::min(type.known[0], type.known[1]));
  }
  for (std::size_t at = 0; at < value.parts.size(); ++at) {
    value.parts[at] = common_part(type_of_part(type, value, at), value.parts[at]);
  }
  return value;
}

// For a request, the reader has the plan. For a reply, the writer has it.
Value transfer(const Type& type, const Value& value, std::size_t writer, bool is_reply) {
  const std::size_t planner = is_reply ? writer : 1 - writer;
  const wire::field_plan plan(describe(type, planner), describe(type, 1 - planner),
                              wire::detail::origin::peer);
  REQUIRE_MESSAGE(plan.fits(), plan.difference());
  wire::byte_buffer bytes;
  wire::output_archive to;
  to.begin(bytes);
  to.value().plan = is_reply ? &plan : nullptr;
  write(to, type, value, writer);
  wire::input_archive from;
  from.begin(bytes.view(), wire::missing_fields::defaulted);
  from.value().plan = is_reply ? nullptr : &plan;
  Value received = read(from, type, 1 - writer);
  CHECK(from.bytes().left() == 0);
  return received;
}

// Changes a number or text that both programs know. Returns its field; empty if there is none.
std::string change_a_field(Type& type, Generator& generator, const std::string& field) {
  const std::size_t common = std::min(type.known[0], type.known[1]);
  if (common == 0) {
    type.is_changed = type.parts.empty();
    return type.is_changed ? field : "";
  }
  const std::size_t at = generator.below(common);
  const std::string own = "field " + std::to_string(at + 1) + " of " + type.name + ": ";
  return change_a_field(type.parts[at], generator, type.shape == kind::structure ? own : field);
}

TEST_CASE("wire/field_plan: schemas that differ by fields at the end read each other") {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    CAPTURE(seed);
    Generator generator(seed);
    const Type type = generator.type(0);
    const Value value = generator.value(type);

    for (const std::size_t writer : {0U, 1U}) {
      CHECK(transfer(type, value, writer, false) == common_part(type, value));
      CHECK(transfer(type, value, writer, true) == common_part(type, value));
    }
  }
}

TEST_CASE("wire/field_plan: a changed field among added ones is refused with its name") {
  int changes = 0;
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    CAPTURE(seed);
    Generator generator(seed);
    Type type = generator.type(0);
    const std::string field = change_a_field(type, generator, "");

    for (const auto source : {wire::detail::origin::peer, wire::detail::origin::storage}) {
      const wire::field_plan forwards(describe(type, 0), describe(type, 1), source);
      const wire::field_plan backwards(describe(type, 1), describe(type, 0), source);
      CHECK(forwards.fits() == field.empty());
      CHECK(forwards.difference().starts_with(field));
      CHECK(backwards.difference().starts_with(field));
    }
    changes += field.empty() ? 0 : 1;
  }
  CHECK(changes > 100);
}

}  // namespace field_plan_random_test
