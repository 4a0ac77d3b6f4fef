#include "sharding/storage/descendant_search.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "casty/runtime/context.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/journal_calls.hpp"

namespace casty::sharding {

namespace {

constexpr duration descendant_pause = duration::milliseconds(10);
constexpr std::size_t searched_names_max = 100;  // in one page

// Searches the names, because a stream refuses to load an entity that has plain events. Like
// an admission, it waits until the shard has a primary or stops its entities.
task<bool> has_events_in_stream(detail::cell* self, journal stream, std::string entity) {
  const detail::journal_use use{entity, 0, "looking for the events"};
  std::string previous = entity.substr(0, entity.size() - 1);
  for (;;) {
    auto listing = detail::ask_journal<entity_page>(self, [&](reply_to<entity_page> done) {
      stream->entities(previous, searched_names_max, std::move(done));
    });
    result<entity_page> reply = co_await listing;
    if (!reply || reply->status.failure == errc::unavailable) {
      auto pause = detail::sleeping(self, descendant_pause);
      co_await pause;
      continue;
    }
    const entity_page page = detail::settled_reply(std::move(reply), use);
    if (page.entities.empty() || page.entities.back() >= entity) {
      co_return std::ranges::binary_search(page.entities, entity);
    }
    previous = page.entities.back();
  }
}

}  // namespace

task<bool> belongs_in_stream(const detail::entity_log& descendant, journal stream) {
  detail::cell* const self = descendant.actor();
  const detail::journal_use use{descendant.id(), 0, "looking for the events"};
  auto loading = begin_load(self, descendant.named_journal(), descendant.id(), 0, 1).outcome();
  result<event_page> plain = co_await loading;
  if (detail::settled_reply(std::move(plain), use).last == 0) {
    co_return true;
  }
  // Another node may have used the stream.
  auto searching = has_events_in_stream(self, std::move(stream), descendant.id());
  const bool is_in_stream = co_await searching;
  if (is_in_stream) {
    throw error(errc::conflict,
                "'" + descendant.id() +
                    "' has replicated events, and unreplicated ones in the journal of this node; "
                    "to continue with the replicated events, run casty cluster drain for this "
                    "node, and restart it with a new journal; keep the old journal, which has the "
                    "only copy of the unreplicated events");
  }
  logger(detail::system_of(self))
      .error(
          "the events of a descendant of a replicated entity stay on this node when its shard "
          "moves",
          {{"entity", descendant.id()},
           {"reason",
            "the local journal has unreplicated events of it; copy its state to a descendant with "
            "another entity_id"}});
  co_return false;
}

}  // namespace casty::sharding
