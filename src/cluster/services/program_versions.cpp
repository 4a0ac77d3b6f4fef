#include "cluster/services/program_versions.hpp"

#include <algorithm>
#include <charconv>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <system_error>
#include <utility>

namespace casty::cluster {

namespace {

struct version_rank {
  std::vector<std::uint64_t> numbers;
  bool is_release = true;
  std::vector<std::pair<std::string_view, std::uint64_t>> suffix;  // "rc10" is {"rc", 10}

  friend auto operator<=>(const version_rank&, const version_rank&) = default;
};

std::optional<std::uint64_t> take_number(std::string_view& text) noexcept {
  std::uint64_t number = 0;
  const auto [end, failure] = std::from_chars(text.begin(), text.end(), number);
  text = {end, text.end()};
  return failure == std::errc() ? std::optional(number) : std::nullopt;
}

// The text after `+` names a build, and has no rank. A single number needs no dot, but then it must
// be short: the digits of "2718281" may be the hash of a commit.
std::optional<version_rank> rank_of(std::string_view text) {
  constexpr std::size_t single_digits_max = 6;
  text = text.substr(0, text.find('+'));
  text.remove_prefix(text.starts_with('v') ? 1 : 0);
  const std::string_view suffix = text.substr(std::min(text.find('-'), text.size()));
  text.remove_suffix(suffix.size());
  if (text.size() > single_digits_max && text.find('.') == std::string_view::npos) {
    return std::nullopt;
  }
  version_rank rank{{}, suffix.empty(), {}};
  for (bool has_more = true; has_more; text.remove_prefix(has_more ? 1 : 0)) {
    const std::optional<std::uint64_t> number = take_number(text);
    has_more = text.starts_with('.');
    if (!number || (!has_more && !text.empty())) {
      return std::nullopt;
    }
    rank.numbers.push_back(*number);
  }
  while (!rank.numbers.empty() && rank.numbers.back() == 0) {
    rank.numbers.pop_back();
  }
  for (text = suffix; !text.empty();) {
    const std::string_view word = text.substr(0, text.find_first_of("0123456789"));
    text.remove_prefix(word.size());
    rank.suffix.emplace_back(word, take_number(text).value_or(0));
  }
  return rank;
}

}  // namespace

std::string_view newest_version(const cluster_state& state, const std::vector<member_id>& members) {
  std::map<std::string_view, member_id> oldest;
  for (const member_id id : members) {
    oldest.emplace(state.find(id)->node.version, id);
  }
  for (const auto& [id, each] : state.members()) {
    if (const auto found = oldest.find(each.node.version); found != oldest.end()) {
      found->second = std::min(found->second, id);
    }
  }
  const bool has_ranks =
      std::ranges::all_of(oldest, [](const auto& each) { return rank_of(each.first).has_value(); });
  return std::ranges::max_element(oldest, {},
                                  [&](const auto& each) {
                                    return std::pair(has_ranks ? rank_of(each.first) : std::nullopt,
                                                     each.second);
                                  })
      ->first;
}

}  // namespace casty::cluster
