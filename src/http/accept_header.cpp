#include "http/accept_header.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace casty::http {

namespace {

struct media_range {
  std::size_t position = 0;
  int thousandths = 1000;  // its weight
};

// Returns ",type;parameter;,type;" in lower case.
std::string normalized_ranges(std::string_view accept) {
  std::string list = ",";
  for (const char letter : accept) {
    if (letter == ',') {
      list += ";,";
    } else if (letter != ' ' && letter != '\t') {
      list += letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
    }
  }
  return list + ';';
}

// Java writes ".2" for "0.2". A malformed weight counts as 1.
int thousandths_in(std::string_view weight) {
  weight.remove_prefix(weight.starts_with('0') ? 1 : 0);
  if (!weight.empty() && (weight.front() != '.' ||
                          weight.find_first_not_of("0123456789", 1) != std::string_view::npos)) {
    return 1000;
  }
  int thousandths = 0;
  for (std::size_t at = 1; at <= 3; ++at) {
    thousandths = (thousandths * 10) + (at < weight.size() ? weight[at] - '0' : 0);
  }
  return thousandths;
}

std::optional<media_range> find_range(std::string_view list, std::string_view type) {
  const std::size_t position = list.find(',' + std::string(type) + ';');
  if (position == std::string_view::npos) {
    return std::nullopt;
  }
  std::string_view range = list.substr(position + 1);
  range = range.substr(0, range.find(','));
  const std::size_t weight_at = range.find(";q=");
  if (weight_at == std::string_view::npos) {
    return media_range{position};
  }
  range.remove_prefix(weight_at + 3);
  return media_range{position, thousandths_in(range.substr(0, range.find(';')))};
}

// The most specific range applies. A wildcard stands behind each named type.
media_range range_for_json(std::string_view list) {
  if (const std::optional<media_range> named = find_range(list, "application/json")) {
    return *named;
  }
  for (const std::string_view wildcard : {"application/*", "*/*"}) {
    if (const std::optional<media_range> found = find_range(list, wildcard)) {
      return {list.size(), found->thousandths};
    }
  }
  return {list.size(), 0};
}

}  // namespace

accepted_content content_accepted_by(std::string_view accept) {
  const std::string list = normalized_ranges(accept);
  const std::optional<media_range> stream = find_range(list, "text/event-stream");
  if (!stream || stream->thousandths == 0) {
    return accepted_content::json;
  }
  const media_range json = range_for_json(list);
  if (json.thousandths == 0) {
    return accepted_content::only_stream;
  }
  const bool prefers_json = json.thousandths == stream->thousandths
                                ? json.position < stream->position
                                : json.thousandths > stream->thousandths;
  return prefers_json ? accepted_content::json : accepted_content::stream_or_json;
}

}  // namespace casty::http
