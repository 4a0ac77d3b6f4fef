#include "observe/event_text.hpp"

#include <algorithm>

#include "observe/json_text.hpp"
#include "observe/query.hpp"
#include "persistence/commit_times.hpp"
#include "wire/json_writer.hpp"
#include "wire/label_marks.hpp"

namespace casty::observe {

std::optional<std::string> decode_by_schema(const wire::type_label& type, byte_view bytes,
                                            const wire::detail::type_names* names) {
  const wire::form_tree forms(type, names);
  const auto append = [](std::string& to, std::string_view text) { to += json_string(text); };
  return forms.root() == nullptr ? std::nullopt
                                 : wire::write_json(*forms.root(), bytes, {.append_text = append});
}

// The names of another version may be in another order.
std::string value_json(const wire::type_label& type, byte_view bytes, known_names names) {
  const auto known = std::ranges::find_if(names, [&type](const wire::detail::named_value& each) {
    return each.version == type.version && each.is_titled(type.name);
  });
  std::optional<std::string> fields;
  std::string damage;
  try {
    fields = decode_by_schema(type, bytes, known == names.end() ? nullptr : known->names);
  } catch (const error& failed) {
    damage = failed.what();
  }
  return json_object({{"type", json_string(wire::name_without_mark(type.name))},
                      {"schema", json_string(wire::schema_without_mark(type.description))},
                      {"fields", fields.value_or("null")},
                      {"bytes", fields ? "null" : json_string(wire::hex_of(bytes))},
                      {"damage", json_string(damage)}});
}

std::string event_json(const std::string& entity, std::uint64_t sequence, const stored_value& event,
                       known_names names) {
  std::string place = json_object({{"entity", json_string(entity)},
                                   {"key", json_string(percent_encoded(entity))},
                                   {"sequence", std::to_string(sequence)},
                                   {"time", detail::time_json(event.time)}});
  place.back() = ',';
  return place + value_json(event.type.label(), event.bytes, names).substr(1);
}

}  // namespace casty::observe
