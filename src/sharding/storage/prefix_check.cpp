#include "sharding/storage/prefix_check.hpp"

#include <cstddef>

#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/storage_layout.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

struct prefix_mark {
  static constexpr fixed_name stored_name{"casty.prefix"};
};

std::string prefix_refusal(const std::string& type, std::string_view stored_name) {
  constexpr std::size_t shown_bytes_max = 64;
  if (stored_name.empty() || stored_name.starts_with(type + '/') ||
      stored_name.starts_with("casty.") || parse_own_name(stored_name)) {
    return {};
  }
  return "'" + type + "' would begin empty: set name_prefix to the former beginning of its " +
         "entity_id; the storage has '" + std::string(stored_name.substr(0, shown_bytes_max)) +
         "', and no name that begins with '" + type + "/'";
}

task<std::string> check_prefix_in_stream(detail::cell* self, journal store, std::string type) {
  constexpr std::size_t page_names = 64;
  const std::string prefix = type + '/';
  entity_page page = co_await list_names(self, store, prefix, 1);
  if (!page.entities.empty() && page.entities.front().starts_with(prefix)) {
    co_return "";
  }
  for (std::string previous;; previous = page.entities.back()) {
    page = co_await list_names(self, store, previous, page_names);
    if (page.entities.empty()) {
      co_return "";
    }
    for (const std::string& each : page.entities) {
      if (std::string refusal = prefix_refusal(type, each); !refusal.empty()) {
        co_return refusal;
      }
    }
  }
}

task<std::string> check_prefix_in_journal(detail::cell* self, journal store, std::string system,
                                          std::string type, bool has_run) {
  const std::string mark = "casty.prefix/" + system + '/' + type;
  auto loading = reply_of_journal(begin_snapshot_load(self, store, mark));
  const snapshot_result found = co_await loading;
  if (found.newest) {
    co_return "";
  }
  if (has_run) {
    auto checking = check_prefix_in_stream(self, store, type);
    if (std::string refusal = co_await checking; !refusal.empty()) {
      co_return refusal;
    }
  }
  const stored_snapshot marked{1, stored_value::of(prefix_mark())};
  co_await write_snapshot(self, store, mark, marked, 1);
  co_return "";
}

}  // namespace casty::sharding
