#include "persistence/entities/snapshot_cache.hpp"

#include <array>
#include <cinttypes>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <set>
#include <span>
#include <string>

#include "casty/wire/detail/sorted_tables.hpp"
#include "persistence/derived_snapshots.hpp"
#include "persistence/entities/loaded_code.hpp"
#include "wire/fixed_name.hpp"
#include "wire/form_tree.hpp"
#include "wire/label_marks.hpp"

namespace casty::detail {

struct no_state {
  static constexpr fixed_name stored_name{"casty.no_state"};

  bool is_blank = true;
};

namespace {

constexpr std::size_t program_digits = 16;

// A class may be unable to encode its initial value, but able to encode later ones.
std::uint64_t hash_of_initial_state(const entity_code& code) {
  try {
    return hash_of_state(*code.codec, code.untyped_initial_state).exact;
  } catch (...) {
    return 0;
  }
}

std::uint64_t hash_of_state_bytes(std::span<const std::byte> bytes) {
  return wire::fingerprint_of_text({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

// Enumerators are left out, because the usual change, a new last one, needs no replay.
void append_field_names(std::string& text, const wire::form& type,
                        std::set<const wire::form*>& visited) {
  if (!visited.insert(&type).second) {
    return;
  }
  if (type.kind != wire::form_kind::enumeration && type.kind != wire::form_kind::variant) {
    for (const std::string_view each : type.words) {
      text.append(each).append(",");
    }
  }
  for (const wire::form* const each : type.parts) {
    append_field_names(text, *each, visited);
  }
}

// A schema has no names, so it stays the same when two fields of one type change places.
std::string field_names_of_state(const entity_code& code) {
  const wire::form_tree forms(code.codec->type().label().description, code.names.front().names);
  std::string text;
  if (std::set<const wire::form*> visited; forms.root() != nullptr) {
    append_field_names(text, *forms.root(), visited);
  }
  return text;
}

std::string text_of_build() { return "build " + std::to_string(hash_of_loaded_code()); }

std::string text_of_handlers(const entity_code& code, const handler_versions& versions) {
  return versions.replay ? "replay " + field_names_of_state(code) + ' ' + *versions.replay
                         : text_of_build() + ' ' + versions.program;
}

stored_type label_with_hash(const wire::type_label& state, const std::string& hashed) {
  std::array<char, program_digits + 1> digits = {};
  (void)std::snprintf(digits.data(), digits.size(), "%016" PRIx64,
                      wire::fingerprint_of_text(hashed));
  const std::string name =
      std::string(cache_prefix).append(digits.data()).append("/").append(state.name);
  return stored_type({name, state.version, state.description});
}

}  // namespace

state_hash hash_of_state(const state_codec& codec, const void* state) {
  wire::detail::sorted_tables tables;  // NOLINT(misc-const-correctness): the encoder changes it
  const stored_value encoded = codec.save(state);
  std::array<std::uint32_t, 256> counts = {};
  for (const std::byte each : encoded.bytes) {
    ++counts[std::to_integer<std::size_t>(each)];
  }
  return {hash_of_state_bytes(encoded.bytes),
          hash_of_state_bytes(std::as_bytes(std::span(counts)))};
}

stored_type cache_label(const entity_code& code, const handler_versions& versions) {
  const std::uint64_t initial = versions.is_hosted ? hash_of_initial_state(code) : 0;
  return label_with_hash(code.codec->labels().whole,
                         std::to_string(initial) + ' ' + text_of_handlers(code, versions));
}

stored_type cache_label(const state_codec& codec, std::uint32_t replay_version) {
  return label_with_hash(codec.labels().whole, replay_version == 0
                                                   ? text_of_build()
                                                   : "replay " + std::to_string(replay_version));
}

stored_type without_mark(const stored_type& type) {
  const wire::type_label& label = type.label();
  return stored_type({wire::schema_without_mark(label.name), label.version,
                      wire::schema_without_mark(label.description)});
}

bool is_same_cache(const stored_type& snapshot, const stored_type& own) {
  return snapshot == own || without_mark(snapshot) == without_mark(own);
}

stored_type provisional_label(const stored_type& cache) {
  return label_with_hash(state_in_cache(cache).value_or(cache).label(),
                         std::string("provisional ").append(without_mark(cache).label().name));
}

stored_type derived_label(const stored_type& cache, const stored_type& content) {
  return label_with_hash(content.label(),
                         std::string(cache.label().name).append(cache.label().description));
}

stored_value discarded_cache() {
  stored_value made = stored_value::of(no_state{});
  made.type = label_with_hash(made.type.label(), "");
  return made;
}

std::optional<stored_type> state_in_cache(const stored_type& snapshot) {
  constexpr std::size_t state_at = cache_prefix.size() + program_digits + 1;
  const wire::type_label& label = snapshot.label();
  if (!label.name.starts_with(cache_prefix) || label.name.size() < state_at) {
    return std::nullopt;
  }
  return stored_type({label.name.substr(state_at), label.version, label.description});
}

}  // namespace casty::detail
