// The reads of a replicator from its store: for entities, projections and copies that catch up.
#include "replication/replicator.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

namespace casty::replication {

namespace {

// With the limit of a page's bytes, the reply fits a message.
constexpr std::uint64_t events_of_a_page_max = 4096;

}  // namespace

bool replicator::read_later(std::uint32_t shard, std::function<void()> read) {
  primary* const current = streams_[shard].established();
  if (current != nullptr) {
    current->store_confirmation();
    schedule(shard);
    reads_.push_back(std::move(read));
  }
  return current != nullptr;
}

// A primary that has ended may not have written its last confirmation, so the page may be outdated.
void replicator::load(shard_epoch stream, const std::string& entity, events_request range,
                      const reply_to<event_page>& done) {
  primary* const current = streams_[stream.shard].primary_in(stream.epoch);
  const auto then = [=, this](event_page& page) {
    if (primary* const same = streams_[stream.shard].primary_in(stream.epoch)) {
      same->writes().loaded(entity, page);
      schedule(stream.shard);
    } else {
      page = detail::refusal<event_page>(not_primary(stream));
    }
    done.tell(std::move(page));
  };
  const auto read = [=, this] {
    store_->load(stream.shard, entity, range.previous, range.count_max,
                 store_.expect<event_page>(then));
  };
  if (current != nullptr && read_later(stream.shard, read)) {
    current->writes().loading();
  } else {
    done.tell(detail::refusal<event_page>(not_primary(stream)));
  }
}

void replicator::load_snapshot(shard_epoch stream, const std::string& entity,
                               const reply_to<snapshot_result>& done) {
  const auto then = [=, this](snapshot_result& found) {
    const bool is_primary = streams_[stream.shard].primary_in(stream.epoch) != nullptr;
    done.tell(is_primary ? std::move(found)
                         : detail::refusal<snapshot_result>(not_primary(stream)));
  };
  const auto read = [=, this] {
    store_->load_snapshot(stream.shard, entity, store_.expect<snapshot_result>(then));
  };
  if (streams_[stream.shard].primary_in(stream.epoch) == nullptr ||
      !read_later(stream.shard, read)) {
    done.tell(detail::refusal<snapshot_result>(not_primary(stream)));
  }
}

void replicator::list_entities(shard_epoch stream, const std::string& previous,
                               std::size_t count_max, const reply_to<entity_page>& done) {
  const auto then = [done](entity_page& page) { done.tell(std::move(page)); };
  const auto read = [=, this] {
    store_->entities(stream.shard, previous, count_max, store_.expect<entity_page>(then));
  };
  if (!read_later(stream.shard, read)) {
    done.tell(detail::refusal<entity_page>(not_primary(stream)));
  }
}

// Confirmed records never change, so a former primary may reply, too.
void replicator::serve_events(member_id member, const note& request) {
  const auto reply = [this, member, shard = request.shard,
                      number = request.round](event_stream_page& page) {
    context_.out.send({member, {shard, 0, number, events_reply{std::move(page)}}});
  };
  const auto read = [this, reply, shard = request.shard,
                     range = std::get<events_request>(request.body)] {
    const std::uint64_t count = std::clamp<std::uint64_t>(range.count_max, 1, events_of_a_page_max);
    store_->events(shard, range.previous, count, store_.expect<event_stream_page>(reply));
  };
  if (!read_later(request.shard, read)) {
    auto refused = detail::refusal<event_stream_page>({errc::unavailable});
    reply(refused);
  }
}

void replicator::read_for_primaries() {
  for (const outbox::page_read& each : std::exchange(context_.out.pages, {})) {
    const auto then = [this, each](streams::stream_page& page) {
      if (primary* const current = streams_[each.stream.shard].primary_in(each.stream.epoch)) {
        current->take_page(each.round, std::move(page));
      }
    };
    store_->read(each.stream.shard, each.previous, follower::page_bytes,
                 store_.expect<streams::stream_page>(then));
  }
  for (const outbox::entity_lookup& each : std::exchange(context_.out.lookups, {})) {
    load(each.stream, each.entity, {UINT64_MAX, 1}, ignored);
  }
}

}  // namespace casty::replication
