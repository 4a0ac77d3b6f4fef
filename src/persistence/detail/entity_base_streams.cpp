// The parts of a recovery that only replicated shards need: descendants of entities, and gaps.
#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "casty/persistence/detail/entity_base.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "casty/runtime/context.hpp"
#include "persistence/skipping_journal.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr duration descendant_pause = duration::milliseconds(10);
constexpr std::size_t searched_names_max = 100;  // in one page

// Ancestors may run on other threads. Only the token of an entity can be read safely: it is set
// before the first child exists. Entities are the children of shard actors, which have a place.
std::shared_ptr<const fencing_token> token_of_ancestor(const cell* actor) {
  const cell* below_top = nullptr;
  actor_handle top = parent_of(actor);
  while (top.actor != nullptr && parent_of(top.actor).actor != nullptr) {
    below_top = top.actor;
    top = parent_of(below_top);
  }
  return below_top == nullptr || description_of_receiver(top).place.empty()
             ? nullptr
             : fencing_token_of(below_top);
}

// Searches the names, because a stream refuses to load an entity that has plain events. Like
// an admission, it waits until the shard has a primary or stops its entities.
task<bool> has_events_in_stream(cell* self, journal stream, std::string entity) {
  const journal_use use{entity, 0, "looking for the events"};
  std::string previous = entity.substr(0, entity.size() - 1);
  for (;;) {
    auto listing = ask_journal<entity_page>(self, [&](reply_to<entity_page> done) {
      stream->entities(previous, searched_names_max, std::move(done));
    });
    result<entity_page> reply = co_await listing;
    if (!reply || reply->status.failure == errc::unavailable) {
      auto pause = sleeping(self, descendant_pause);
      co_await pause;
      continue;
    }
    const entity_page page = settled_reply(std::move(reply), use);
    if (page.entities.empty() || page.entities.back() >= entity) {
      co_return std::ranges::binary_search(page.entities, entity);
    }
    previous = page.entities.back();
  }
}

}  // namespace

task<void> entity_base::inherit_token() {
  const std::shared_ptr<const fencing_token> token = token_of_ancestor(self_);
  const entity_settings entity = settings();
  if (token == nullptr) {
    co_return;
  }
  const storage_host& host = storage_of(*token);
  if (host.place_of_descendant(entity.journal, false) == descendant_place::own_journal) {
    const bool shares_journal = host.store() != nullptr && &**host.store() == &*entity.journal;
    ancestor_token_ = shares_journal ? token : nullptr;
    co_return;
  }
  const journal_use use{entity.id, 0, "looking for the events"};
  auto loading = ask_journal<event_page>(self_, [&](reply_to<event_page> done) {
    entity.journal->load(entity.id, 0, 1, std::move(done));
  });
  result<event_page> plain = co_await loading;
  const bool has_plain_events = settled_reply(std::move(plain), use).last != 0;
  while (!has_plain_events) {
    const descendant_place place = host.place_of_descendant(entity.journal, true);
    if (place == descendant_place::stream) {
      token_ = token;
      co_return;
    }
    if (place == descendant_place::older_member) {
      break;
    }
    auto pause = sleeping(self_, descendant_pause);
    co_await pause;
  }
  // Another node may have used the stream, or an earlier cluster that had the level.
  auto searching = has_events_in_stream(self_, *host.store(), entity.id);
  const bool is_in_stream = co_await searching;
  if (is_in_stream && has_plain_events) {
    throw error(errc::conflict,
                "'" + entity.id +
                    "' has replicated events, and unreplicated ones in the journal of this node; "
                    "to continue with the replicated events, run casty cluster drain for this "
                    "node, and restart it with a new journal; keep the old journal, which has the "
                    "only copy of the unreplicated events");
  }
  if (is_in_stream) {
    token_ = token;
    co_return;
  }
  logger(system_of(self_))
      .error(
          "the events of a descendant of a replicated entity stay on this node when its shard "
          "moves",
          {{"entity", entity.id},
           {"reason", has_plain_events
                          ? "the local journal has unreplicated events of it; copy its state to a "
                            "descendant with another entity_id"
                          : "a member runs release 0.3, or has level_max = 6; update all nodes, "
                            "and raise that key"}});
}

task<std::uint64_t> entity_base::epoch_of_mark(std::string_view mark) {
  if (journal_of_shard_ == nullptr) {
    co_return 0;
  }
  auto loading = ask_journal<snapshot_result>(self_, [&](reply_to<snapshot_result> done) {
    store()->load_snapshot(mark, std::move(done));
  });
  result<snapshot_result> reply = co_await loading;
  check_reply(reply ? reply->status : journal_status{errc::unavailable}, "loading a mark");
  const auto& newest = reply->newest;
  co_return newest ? newest->sequence : 0;
}

// The snapshot comes first, so that later recoveries begin behind the gap. The partial copy may
// also have a snapshot without the deletion that carries the entity's last sequence number.
task<void> entity_base::skip_gap(const event_page& page) {
  const entity_settings entity = settings();
  if (page.last > sequence_) {
    logger(system_of(self_))
        .error("an entity continues with an earlier state, because its shard has lost events",
               {{"entity", entity.id}, {"replayed", sequence_}, {"last", page.last}});
    stored_snapshot snapshot{page.last, codec()->save(state())};
    auto saving = ask_journal<journal_status>(self_, [&](reply_to<journal_status> done) {
      store()->save_snapshot(entity.id, std::move(snapshot), 1, std::move(done));
    });
    result<journal_status> saved = co_await saving;
    check_reply(std::move(saved), "saving a snapshot");
    last_snapshot_ = sequence_ = page.last;
    snapshots_.assign(1, sequence_);
  }
  const std::uint64_t gap_end = page.events.empty() ? sequence_ : page.first - 1;
  auto skipping = ask_journal<journal_status>(self_, [&](reply_to<journal_status> done) {
    dynamic_cast<skipping_journal&>(*store()).skip_to(entity.id, gap_end, std::move(done));
  });
  result<journal_status> skipped = co_await skipping;
  check_reply(std::move(skipped), "skipping lost events");
}

}  // namespace casty::detail
