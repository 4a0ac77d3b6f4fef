#include "sharding/storage/gap_search.hpp"

#include <cstddef>
#include <deque>

#include "persistence/messages/message_format.hpp"
#include "sharding/storage/journal_calls.hpp"

namespace casty::sharding {

namespace {

constexpr std::size_t searched_at_once = 64;

}  // namespace

// The list begins above a name, and the prefix of a singleton may be its whole name.
gap_search::gap_search(detail::cell* self, journal store, const storage_layout& layout,
                       std::uint32_t part)
    : self_(self),
      store_(std::move(store)),
      layout_(&layout),
      part_(part),
      prefix_(layout.shares_names() ? layout.name_prefix.value_or("") : ""),
      previous_(layout.is_singleton ? "" : prefix_) {}

task<std::vector<event_gap>> gap_search::next() {
  entity_page names = co_await list_names(self_, store_, previous_, searched_at_once);
  previous_ = names.entities.empty() ? previous_ : names.entities.back();
  has_ended_ = names.entities.empty() || previous_.substr(0, prefix_.size()) > prefix_;
  std::erase_if(names.entities, [this](const std::string& name) {
    return parse_own_name(name) || !layout_->is_in_part(name, part_);
  });
  std::deque<pending<event_page>> loads;
  for (const std::string& name : names.entities) {
    loads.push_back(begin_load(self_, store_, name, 0, 1));
  }
  std::vector<event_gap> gaps;
  for (std::string& name : names.entities) {
    auto loading = reply_of_journal(std::move(loads.front()));
    loads.pop_front();
    const event_page page = co_await loading;
    if (page.events.empty() ? page.last != 0
                            : page.first != 1 && !detail::is_erased_event(page.events.front())) {
      gaps.push_back({std::move(name), page.events.empty() ? page.last : page.first - 1});
    }
  }
  co_return gaps;
}

}  // namespace casty::sharding
