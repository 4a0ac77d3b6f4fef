// The reads of a replicator from its store: for entities, projections and copies that catch up.
#include "replication/replicator.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "replication/stepped_query.hpp"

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
    reads_.add(std::move(read));
  }
  return current != nullptr;
}

template <class Reply>
auto replicator::unless_refused(shard_epoch stream, const reply_to<Reply>& done) {
  const std::pair key(stream.shard, ++last_token_);
  refusals_[key] = [stream, done] { done.tell(detail::refusal<Reply>(not_primary(stream))); };
  return [this, key, done](Reply& reply) {
    if (refusals_.erase(key) != 0) {
      done.tell(std::move(reply));
    }
  };
}

template <class Reply, class Query, class Then>
std::function<void()> replicator::in_steps(std::uint32_t shard, Query query, Then then,
                                           bool is_continued) {
  const auto open = std::make_shared<std::pair<Query, Then>>(std::move(query), std::move(then));
  return [=, this] {
    open->first.begin(*store_, store_.expect<Reply>([=, this](Reply& reply) {
      if (!open->first.finish(reply)) {
        reads_.add_unfinished(
            shard, in_steps<Reply>(shard, std::move(open->first), std::move(open->second), true));
        return;
      }
      if (is_continued) {
        reads_.release(shard);
      }
      open->second(reply);
    }));
  };
}

// An erasure could confirm its batches much faster than a file removes their records, and the loads
// of the shard would wait for that backlog. The deletion is durable, so it succeeds in any case.
void replicator::pace_deletion(std::uint32_t shard, const reply_to<journal_status>& done) {
  const std::pair key(shard, ++last_token_);
  refusals_[key] = [done] { done.tell({}); };
  const repeated_query query(
      [shard](auto& store, auto step) { store.await_deletions(shard, std::move(step)); });
  reads_.add(in_steps<journal_status>(shard, query, [this, key](journal_status& /*status*/) {
    if (const auto reply = refusals_.extract(key)) {
      reply.mapped()();
    }
  }));
}

void replicator::review_warm_up() {
  if (!warm_up_) {
    return;
  }
  if (context_.store == 0) {
    warm_up_->store_closed();
    return;
  }
  for (std::uint32_t shard = 0; shard < streams_.size(); ++shard) {
    const bool is_in_sync =
        context_.is_open() && has(context_.view->shards[shard].copies.in_sync, context_.store);
    warm_up_->review(shard, streams_[shard].copy().state().end, is_in_sync);
  }
  continue_warm_up();
}

// A list of names needs the whole index.
void replicator::continue_warm_up() {
  if (!warm_up_) {
    return;
  }
  warm_up& warming = *warm_up_;
  if (const std::optional<std::uint32_t> shard = warming.begin_query()) {
    const auto then = [this, &warming](entity_page& /*page*/) {
      warming.query_ended(context_.tick);
      continue_warm_up();
    };
    reads_.add(in_steps<entity_page>(*shard, names_query(*shard, {"", 1}), then));
  }
  list_.set_warming(warming.is_running(context_.tick));
}

// A primary that has ended may not have written its last confirmation, so a page may be outdated.
void replicator::refuse_reads(std::uint32_t shard) {
  for (auto each = refusals_.lower_bound({shard, 0});
       each != refusals_.end() && each->first.first == shard; each = refusals_.erase(each)) {
    each->second();
  }
}

void replicator::load(shard_epoch stream, const std::string& entity, events_request range,
                      const reply_to<event_page>& done) {
  primary* const current = streams_[stream.shard].primary_in(stream.epoch);
  if (current == nullptr || !current->is_established()) {
    done.tell(detail::refusal<event_page>(not_primary(stream)));
    return;
  }
  const auto then = [=, this, reply = unless_refused(stream, done)](event_page& page) {
    reads_.loaded(page.events.size());
    if (primary* const same = streams_[stream.shard].primary_in(stream.epoch)) {
      same->writes().loaded(entity, page);
      schedule(stream.shard);
    }
    reply(page);
  };
  current->writes().loading();
  repeated_query query([=](auto& store, auto step) {
    store.load_step(stream.shard, entity, range.previous, range.count_max, std::move(step));
  });
  read_later(stream.shard, in_steps<event_page>(stream.shard, std::move(query), then));
}

void replicator::load_snapshot(shard_epoch stream, const std::string& entity,
                               const reply_to<snapshot_result>& done) {
  const primary* const current = streams_[stream.shard].primary_in(stream.epoch);
  if (current == nullptr || !current->is_established()) {
    done.tell(detail::refusal<snapshot_result>(not_primary(stream)));
    return;
  }
  repeated_query query(
      [=](auto& store, auto step) { store.load_snapshot(stream.shard, entity, std::move(step)); });
  read_later(stream.shard, in_steps<snapshot_result>(stream.shard, std::move(query),
                                                     unless_refused(stream, done)));
}

void replicator::list_entities(shard_epoch stream, const detail::list_request& request,
                               const reply_to<entity_page>& done) {
  if (streams_[stream.shard].established() == nullptr) {
    done.tell(detail::refusal<entity_page>(not_primary(stream)));
    return;
  }
  read_later(stream.shard, in_steps<entity_page>(stream.shard, names_query(stream.shard, request),
                                                 unless_refused(stream, done)));
}

// Confirmed records never change, so a former primary may reply, too.
void replicator::serve_events(member_id member, const note& request) {
  const auto reply = [this, member, shard = request.shard,
                      number = request.round](event_stream_page& page) {
    context_.out.send({member, {shard, 0, number, events_reply{std::move(page)}}});
  };
  const auto range = std::get<events_request>(request.body);
  const events_query query(request.shard, range.previous,
                           std::clamp<std::uint64_t>(range.count_max, 1, events_of_a_page_max));
  if (!read_later(request.shard, in_steps<event_stream_page>(request.shard, query, reply))) {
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
