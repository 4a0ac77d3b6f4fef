#include "http/rejections.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <vector>

#include "core/reject_if.hpp"
#include "http/json_schema.hpp"
#include "wire/json_scalars.hpp"

namespace casty::http {

namespace {

constexpr unsigned default_rejection_status = 409;
// Clients and proxies do not retry these statuses, and expect no special header with them.
constexpr std::array rejection_statuses = {400, 402, 403, 404, 409, 410, 422};

// Only enums and variants have names for their reasons.
std::vector<std::string_view> reasons_of(const route& rejecting) {
  const wire::form* const type = rejecting.rejection();
  if (type == nullptr ||
      (type->kind != wire::form_kind::enumeration && type->kind != wire::form_kind::variant)) {
    return {};
  }
  std::vector<std::string_view> names = type->words;
  std::erase(names, std::string_view());
  return names;
}

unsigned status_of_name(const route& rejecting, std::string_view name) {
  for (const rejection_status& each : rejecting.options.statuses) {
    if (each.reason == name) {
      return static_cast<unsigned>(each.status);
    }
  }
  return default_rejection_status;
}

template <class Names>
std::string quoted_names(const Names& names) {
  std::string list;
  for (const std::string_view each : names) {
    list.append(list.empty() ? "" : ",").append(wire::in_quotes(each));
  }
  return list;
}

wire::form with_alternatives(const wire::form& variant, std::span<const std::string_view> names) {
  wire::form narrowed = variant;
  narrowed.words.assign(names.begin(), names.end());
  narrowed.parts.clear();
  for (const std::string_view each : names) {
    const auto at = std::ranges::find(variant.words, each) - variant.words.begin();
    narrowed.parts.push_back(variant.parts[static_cast<std::size_t>(at)]);
  }
  return narrowed;
}

}  // namespace

void check_statuses(std::span<const rejection_status> statuses, std::span<const route> routes) {
  std::set<std::string_view> known;
  for (const route& each : routes) {
    const std::vector<std::string_view> names = reasons_of(each);
    known.insert(names.begin(), names.end());
  }
  const std::string unknown_ending =
      known.empty()
          ? ", but none of the requests has a verdict whose reason is an enum or a variant"
          : ", which none of the requests has; use one of " + quoted_names(known);
  for (const rejection_status& each : statuses) {
    const std::string entry =
        "expose_options::statuses lists the reason " + wire::in_quotes(each.reason);
    reject_if(!known.contains(each.reason), entry + unknown_ending);
    reject_if(std::ranges::count(statuses, each.reason, &rejection_status::reason) != 1,
              entry + " twice; remove one entry");
    reject_if(std::ranges::count(rejection_statuses, each.status) == 0,
              entry + " with the status " + std::to_string(each.status) +
                  "; use 400, 402, 403, 404, 409, 410 or 422");
  }
}

// The JSON is "name" for an enumerator, and {"name":...} for an alternative. The bytes would not
// do, because an enum may have serialization functions of its own.
unsigned status_of_rejection(const route& rejecting, std::string_view reason) {
  const wire::form_kind kind = rejecting.rejection()->kind;
  if (kind == wire::form_kind::enumeration || kind == wire::form_kind::variant) {
    reason.remove_prefix(reason.starts_with('{') ? 1 : 0);
    for (const rejection_status& each : rejecting.options.statuses) {
      if (reason.starts_with(wire::in_quotes(each.reason))) {
        return static_cast<unsigned>(each.status);
      }
    }
  }
  return default_rejection_status;
}

std::map<unsigned, std::string> rejection_schemas_of(const route& described,
                                                     const json_options& options,
                                                     named_schemas& named) {
  const wire::form* const type = described.rejection();
  if (type == nullptr) {
    return {};
  }
  std::map<unsigned, std::vector<std::string_view>> names_by_status;
  for (const std::string_view each : reasons_of(described)) {
    names_by_status[status_of_name(described, each)].push_back(each);
  }
  const bool is_variant = type->kind == wire::form_kind::variant;
  std::map<unsigned, std::string> schemas;
  for (const auto& [status, names] : names_by_status) {
    schemas[status] = is_variant ? reply_schema_of(with_alternatives(*type, names), options, named)
                                 : R"({"type":"string","enum":[)" + quoted_names(names) + "]}";
  }
  // An enum can have values without names, so the default status keeps the whole type.
  if (!is_variant) {
    schemas[default_rejection_status] = reply_schema_of(*type, options, named);
  }
  return schemas;
}

}  // namespace casty::http
