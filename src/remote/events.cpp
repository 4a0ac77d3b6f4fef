#include "casty/remote/events.hpp"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "wire/field_plan.hpp"

namespace casty {

namespace {

// Splits the text between the outer braces at the commas that are not nested.
std::vector<std::string_view> fields_of(std::string_view layout) {
  std::vector<std::string_view> fields;
  const std::size_t open = layout.find('{');
  if (open == std::string_view::npos || layout.back() != '}') {
    return fields;
  }
  layout = layout.substr(open + 1, layout.size() - open - 2);
  int depth = 0;
  std::size_t begin = 0;
  for (std::size_t at = 0; at <= layout.size(); ++at) {
    if (at == layout.size() || (layout[at] == ',' && depth == 0)) {
      if (at > begin) {
        fields.push_back(layout.substr(begin, at - begin));
      }
      begin = at + 1;
    } else if (layout[at] == '{' || layout[at] == '<') {
      ++depth;
    } else if (layout[at] == '}' || layout[at] == '>') {
      --depth;
    }
  }
  return fields;
}

bool fits_as_field(std::string_view local, std::string_view remote) {
  const auto as_struct = [](std::string_view field) { return "/1{" + std::string(field) + "}"; };
  return wire::field_plan(as_struct(local), as_struct(remote), wire::detail::origin::peer).fits();
}

// A message to an entity is a field of an envelope, which users do not know.
std::string_view without_envelope(std::string_view layout) {
  constexpr std::size_t message_field = 2;
  const auto fields = fields_of(layout);
  return layout.starts_with("shard:") && fields.size() > message_field ? fields[message_field]
                                                                       : layout;
}

std::string first_difference(std::string_view local, std::string_view remote) {
  if (local.empty() || remote.empty()) {
    return local.empty() ? "not known here" : "not known there";
  }
  const auto ours = fields_of(local);
  const auto theirs = fields_of(remote);
  std::string first;
  for (std::size_t at = 0; at < std::max(ours.size(), theirs.size()); ++at) {
    const std::string_view left = at < ours.size() ? ours[at] : "nothing";
    const std::string_view right = at < theirs.size() ? theirs[at] : "nothing";
    if (left == right) {
      continue;
    }
    std::string text = "field " + std::to_string(at + 1) + ": " + std::string(left) + " here, " +
                       std::string(right) + " there";
    if (!fits_as_field(at < ours.size() ? left : "", at < theirs.size() ? right : "")) {
      return text;
    }
    first = first.empty() ? std::move(text) : first;  // the reason if the type is exact
  }
  return first.empty() ? "version" : first;
}

}  // namespace

schema_mismatch schema_mismatch::of(std::string address, std::string type, std::string local,
                                    std::string remote) {
  std::string field = first_difference(without_envelope(local), without_envelope(remote));
  return {std::move(address), std::move(type), std::move(field), std::move(local),
          std::move(remote)};
}

}  // namespace casty
