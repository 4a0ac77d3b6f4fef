#include "sharding/storage/prefix_check.hpp"

#include <cstddef>
#include <utility>

#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/storage_layout.hpp"

namespace casty::sharding {

struct prefix_mark {};

}  // namespace casty::sharding

template <>
struct casty::schema<casty::sharding::prefix_mark> {
  static constexpr std::string_view name = "casty.prefix";
};

namespace casty::sharding {

namespace {

task<entity_page> names_after(detail::cell* self, const journal& store, std::string_view previous,
                              std::size_t count_max) {
  return reply_of_journal(detail::request_journal<entity_page>(self, [&](reply_to<entity_page> to) {
    store->entities(previous, count_max, std::move(to));
  }));
}

}  // namespace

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
  auto looking = names_after(self, store, prefix, 1);
  entity_page page = co_await looking;
  if (!page.entities.empty() && page.entities.front().starts_with(prefix)) {
    co_return "";
  }
  for (std::string previous;; previous = page.entities.back()) {
    auto listing = names_after(self, store, previous, page_names);
    page = co_await listing;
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
  auto saving = reply_of_journal(
      detail::request_journal<journal_status>(self, [&](reply_to<journal_status> to) {
        store->save_snapshot(mark, {1, stored_value::of(prefix_mark())}, 1, std::move(to));
      }));
  (void)co_await saving;
  co_return "";
}

}  // namespace casty::sharding
