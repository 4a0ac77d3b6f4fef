#include "sharding/storage/storage_layout.hpp"

#include <cstddef>

#include "casty/sharding/detail/shard_number.hpp"
#include "persistence/admission.hpp"
#include "persistence/streams/content_rules.hpp"

namespace casty::sharding {

namespace {

using streams::wake_prefix;

bool is_decimal(std::string_view text) noexcept {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// "[SYSTEM/]TYPE"
own_name owned_by(std::string_view owner, own_name::content content) {
  const std::size_t slash = owner.rfind('/');
  return {content, slash == std::string_view::npos ? "" : owner.substr(0, slash),
          owner.substr(slash + 1)};
}

// A stream keeps its data when the cluster gets another name.
std::string place_of(const storage_layout& layout, std::uint32_t part) {
  return (layout.shares_names() ? layout.system + '/' : "") + layout.type + ':' +
         std::to_string(part);
}

}  // namespace

std::optional<std::string_view> storage_layout::id_in(std::string_view name) const {
  if (!name_prefix || !name.starts_with(*name_prefix)) {
    return std::nullopt;
  }
  name.remove_prefix(name_prefix->size());
  return descendant_separator.empty() ? name : name.substr(0, name.find(descendant_separator));
}

std::uint32_t storage_layout::part_of(std::string_view id) const {
  return parts == 1 ? 0 : detail::shard_number(id, num_shards) % parts;
}

// Pinned parts may share a database.
bool storage_layout::is_in_part(std::string_view name, std::uint32_t part) const {
  if (!shares_names() || !name_prefix) {
    return true;
  }
  const std::optional<std::string_view> id = id_in(name);
  return id && part_of(*id) == part;
}

std::string storage_layout::status_entity(std::uint32_t part) const {
  return std::string(detail::status_prefix) + place_of(*this, part);
}

std::string storage_layout::wake_entity(std::uint32_t shard) const {
  return std::string(wake_prefix) + place_of(*this, shard);
}

std::string storage_layout::wake_layout_entity() const {
  return std::string(wake_prefix) + system + '/' + type + ":num_shards";
}

std::string storage_layout::walk_entity(std::uint32_t shard) const {
  return "casty.walk/" + place_of(*this, shard);
}

std::string storage_layout::naming_entity(std::uint32_t part) const {
  return "casty.naming/" + place_of(*this, part);
}

std::string storage_layout::offset_entity(const std::string& projection, std::uint32_t part) const {
  return projection_list_entity(part) + '/' + projection;
}

std::string storage_layout::projection_list_entity(std::uint32_t part) const {
  return "casty.projection/" + place_of(*this, part);
}

std::string storage_layout::retirement_entity(const std::string& projection,
                                              std::uint32_t part) const {
  return offset_entity(projection, part) + "/retired";
}

std::string storage_layout::marker_entity(std::uint32_t part) const {
  return status_entity(part) + "/marker";
}

bool is_journal_mark(std::string_view name) noexcept {
  return name.starts_with(detail::status_prefix) || name.starts_with(detail::claims_prefix);
}

std::optional<own_name> parse_own_name(std::string_view name) {
  using enum own_name::content;
  if (is_journal_mark(name)) {
    return own_name();
  }
  if (name.starts_with(streams::data_shard_prefix)) {
    name.remove_prefix(streams::data_shard_prefix.size());
    const std::size_t slash = name.rfind('/');
    return is_decimal(name.substr(slash + 1)) ? owned_by(name.substr(0, slash), data_shard)
                                              : owned_by(name, bookkeeping);
  }
  const std::size_t colon = name.rfind(':');
  if (colon == std::string_view::npos || name.find('/') > colon) {
    return std::nullopt;
  }
  const std::string_view numbers = name.substr(colon + 1);
  if (name.starts_with(wake_prefix)) {
    return owned_by(name.substr(0, colon).substr(wake_prefix.size()),
                    is_decimal(numbers) ? wake_list : bookkeeping);
  }
  const std::size_t word = numbers.find(" of ");
  if (word != std::string_view::npos && is_decimal(numbers.substr(0, word)) &&
      is_decimal(numbers.substr(word + 4))) {
    return owned_by(name.substr(0, colon), list);
  }
  return numbers == "num_shards" ? std::optional(owned_by(name.substr(0, colon), bookkeeping))
                                 : std::nullopt;
}

stored_value stored_status(const part_status& status) { return stored_value::of(status); }

part_status status_in_event(const stored_value& event) { return decode_own<part_status>(event); }

}  // namespace casty::sharding
