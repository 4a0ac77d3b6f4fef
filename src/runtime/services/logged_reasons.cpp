#include "runtime/services/logged_reasons.hpp"

#include <algorithm>

#include "runtime/services/measures.hpp"

namespace casty::detail {

bool logged_reasons::admit(std::string_view kind, std::string_view reason, std::int64_t now,
                           repeats rule) {
  constexpr std::size_t unreserved_lines = 10;
  constexpr std::size_t lines_max = 20;
  std::string words(reason);
  std::erase_if(words, [](char each) { return each >= '0' && each <= '9'; });
  const std::hash<std::string_view> hash;
  const reason_hashes added{hash(reason), hash(words)};

  const std::lock_guard lock(mutex_);
  const auto known = kinds_.find(kind);
  interval& current = known != kinds_.end() ? known->second : kinds_[std::string(kind)];
  if (now >= current.ends_at) {
    current = {now + stall_log_interval_ns, {}};
  }
  const auto is_new = [&](std::size_t reason_hashes::* part) {
    return std::ranges::count(current.lines, added.*part, part) == 0;
  };
  const bool is_admitted =
      current.lines.size() < unreserved_lines
          ? rule == repeats::admitted || is_new(&reason_hashes::whole)
          : current.lines.size() < lines_max && is_new(&reason_hashes::without_digits);
  if (is_admitted) {
    current.lines.push_back(added);
  }
  return is_admitted;
}

}  // namespace casty::detail
