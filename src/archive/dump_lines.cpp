#include "archive/dump_lines.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "observe/query.hpp"
#include "persistence/commit_times.hpp"
#include "persistence/current_failure.hpp"
#include "runtime/services/printable_text.hpp"
#include "wire/field_plan.hpp"
#include "wire/json_writer.hpp"

namespace casty::archive {

namespace {

// The stored name of an enum, a number or a container is its schema.
std::string_view dumped_name(const wire::detail::named_value& known) {
  return known.label->name == known.label->description ? known.names->label : known.label->name;
}

}  // namespace

// Another version may have its fields in another order, so it gets the names only by an upcast.
dump_lines::conversion::conversion(const wire::type_label& stored,
                                   const wire::detail::named_value* known)
    : upcast(known != nullptr && stored.version < known->version ? known->upcast : nullptr),
      has_names(known != nullptr && (upcast != nullptr || stored.version == known->version)),
      is_internal(known == nullptr && stored.name.starts_with("casty.")),
      name(known != nullptr ? dumped_name(*known) : stored.name),
      forms(upcast != nullptr ? *known->label : stored, has_names ? known->names : nullptr) {}

const dump_lines::conversion& dump_lines::conversion_for(const stored_type& type) {
  const wire::type_label& label = type.label();
  if (const auto found = conversions_.find(&label); found != conversions_.end()) {
    return found->second;
  }
  const auto known = std::ranges::find_if(names_, [&label](const wire::detail::named_value& each) {
    return each.is_titled != nullptr && each.is_titled(label.name);
  });
  const conversion& made =
      conversions_.try_emplace(&label, label, known == names_.end() ? nullptr : &*known)
          .first->second;
  if (!made.has_names && !made.is_internal) {
    add_note("This node lacks the field names of " + made.name + ", version " +
             std::to_string(label.version) + ", so structs appear as arrays." +
             (names_.empty() ? " Only a node that calls host for the type has its names." : ""));
  }
  if (made.has_names && made.upcast == nullptr) {
    const wire::field_plan plan(known->label->description, label.description,
                                wire::detail::origin::storage);
    if (!plan.missing_field().empty()) {
      add_note("Older values lack " + plan.missing_field() +
               ". Your program applies its default, but a query sees null.");
    }
  }
  return made;
}

void dump_lines::add_event(std::string_view id, std::uint64_t sequence, const stored_value& event) {
  if (!conversion_for(event.type).is_internal) {
    add(id, sequence, R"(,"time":)" + detail::time_json(event.time), event.type, event.bytes);
  }
}

void dump_lines::add_state(std::string_view id, std::uint64_t sequence,
                           const wire::type_label& type, byte_view bytes) {
  add(id, sequence, "", stored_type(type), bytes);
}

void dump_lines::add(std::string_view id, std::uint64_t sequence, std::string_view time,
                     const stored_type& type, byte_view bytes) {
  std::string value;
  try {
    value = value_of(type, bytes);
  } catch (...) {  // an upcaster may throw anything
    add_problem(id, conversion_for(type).name + " at sequence " + std::to_string(sequence) + ": " +
                        detail::current_failure().detail);
    return;
  }
  std::string& to = page_->lines;
  wire::append_json_text(to.append(R"({"id":)"), id);
  if (!detail::is_printable(id)) {
    wire::append_json_text(to.append(R"(,"key":)"), observe::percent_encoded(id));
  }
  to.append(R"(,"sequence":)").append(std::to_string(sequence)).append(time);
  wire::append_json_text(to.append(R"(,"type":)"), conversion_for(type).name);
  to.append(R"(,"value":)").append(value).append("}\n");
}

std::string dump_lines::value_of(const stored_type& type, byte_view bytes) {
  const conversion& chosen = conversion_for(type);
  wire::byte_buffer current;
  if (chosen.upcast != nullptr) {
    chosen.upcast(type.label(), bytes, current);
    bytes = current.view();
  }
  const wire::form* const root = chosen.forms.root();
  bool has_invalid_text = false;
  std::optional<std::string> json =
      root == nullptr ? std::nullopt
                      : wire::write_json(*root, bytes, {.has_invalid_text = &has_invalid_text});
  if (!json) {
    add_note(chosen.name + " has no JSON form, so its value is null, and bytes has its encoding.");
    return R"(null,"bytes":)" + wire::in_quotes(wire::hex_of(bytes));
  }
  if (has_invalid_text) {
    add_note(chosen.name +
             " has text that is not UTF-8, so different keys of a map may look equal. In such a "
             "line, encoded_value has the exact bytes.");
    json->append(R"(,"encoded_value":)").append(wire::in_quotes(wire::hex_of(bytes)));
  }
  return std::move(*json);
}

void dump_lines::add_problem(std::string_view id, const std::string& reason) {
  page_->problems.push_back('\'' + std::string(id) + "': " + reason);
}

void dump_lines::add_note(std::string text) {
  if (std::ranges::count(page_->notes, text) == 0) {
    page_->notes.push_back(std::move(text));
  }
}

}  // namespace casty::archive
