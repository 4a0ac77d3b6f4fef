#include "ledger/journal/shard_projections.hpp"

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "ledger/journal/stop_at_failure.hpp"
#include "ledger/waiting.hpp"

namespace ledger {

namespace {

namespace behaviors = casty::behaviors;

// The state that the projections of all shards share.
class event_funnel {
 public:
  explicit event_funnel(shard_projections& parts)
      : handlers_(std::move(parts.handlers)),
        offsets_(std::move(parts.offsets)),
        last_batch_(parts.last_batch) {
    offsets_.resize(parts.shards.size());
  }

  // A batch begins when the previous one is stored, so a shard has its batches in order.
  template <class Event>
  void take(std::size_t shard, const casty::event_position& place, const Event& event) {
    const std::lock_guard lock(guard_);
    if (is_open_ && event.batch <= last_batch_) {
      handle(place, event);
      offsets_[shard] = place.position;
    }
  }
  [[nodiscard]] std::uint64_t offset(std::size_t shard) {
    const std::lock_guard lock(guard_);
    return offsets_[shard];
  }
  shard_offsets close() {
    const std::lock_guard lock(guard_);
    is_open_ = false;
    return offsets_;
  }

 private:
  void handle(const casty::event_position& place, const events::Settled& event) const {
    handlers_.settled(place, event);
  }
  void handle(const casty::event_position& place, const events::Refused& event) const {
    handlers_.refused(place, event);
  }

  std::mutex guard_;
  account_event_handlers handlers_;
  shard_offsets offsets_;
  std::uint64_t last_batch_;
  bool is_open_ = true;
};

struct shard_source {
  casty::journal journal;
  std::size_t number;
  std::shared_ptr<event_funnel> funnel;
};

struct ReadToEnd {
  casty::reply_to<casty::journal_status> reply_to;
};
struct PageHandled {
  std::uint64_t position;
};
struct ShardReader
    : casty::protocol<ReadToEnd, PageHandled, casty::event_stream_page, casty::terminated> {};

casty::behavior<casty::projection_step> shard_projection(
    const shard_source& shard, const casty::actor_ref<ShardReader>& reader) {
  return behaviors::project(casty::projection{
      .journal = shard.journal,
      .offset = [shard] { return shard.funnel->offset(shard.number); },
      .on_event = casty::on_positioned_event<AccountEvents>(
          [shard](const casty::event_position& place, const events::Settled& event) {
            shard.funnel->take(shard.number, place, event);
          },
          [shard](const casty::event_position& place, const events::Refused& event) {
            shard.funnel->take(shard.number, place, event);
          }),
      .on_page = [reader](std::uint64_t position) { reader.tell(PageHandled{position}); },
  });
}

// Runs the projection of a shard as a child, until there is no event behind its position.
casty::behavior<ShardReader> shard_reader(const shard_source& shard) {
  using context = casty::actor_context<ShardReader>;
  using asker = casty::reply_to<casty::journal_status>;
  return behaviors::with_state<ShardReader>(
      asker(casty::ignored),
      [shard](context& ctx, asker& waiting, const ReadToEnd& asked) {
        waiting = asked.reply_to;
        shard.journal->read(shard.funnel->offset(shard.number), 1, ctx.self());
        ctx.watch(ctx.spawn(stop_at_failure(shard_projection(shard, ctx.self()))));
        return behaviors::same;
      },
      [shard](context& ctx, PageHandled handled) {
        shard.journal->read(handled.position, 1, ctx.self());
        return behaviors::same;
      },
      [](asker& waiting, const casty::event_stream_page& next) {
        if (!next.events.empty()) {
          return behaviors::same;
        }
        waiting.tell(next.status);
        return behaviors::stopped;
      },
      [](asker& waiting, const casty::terminated&) {
        waiting.tell({casty::errc::unavailable, "its projection has failed"});
        return behaviors::stopped;
      });
}

// Ends the projections, also if the wait for them throws.
struct running_projections {
  running_projections(casty::actor_system& owner, shard_projections& parts)
      : system(owner), funnel(std::make_shared<event_funnel>(parts)) {}
  running_projections(const running_projections&) = delete;
  running_projections& operator=(const running_projections&) = delete;
  ~running_projections() {
    (void)funnel->close();
    for (const casty::actor_ref<ShardReader>& each : readers) {
      system.stop(each);
    }
  }

  casty::actor_system& system;
  std::shared_ptr<event_funnel> funnel;
  std::vector<casty::actor_ref<ShardReader>> readers;
};

}  // namespace

shard_offsets project_shards(casty::actor_system& system, shard_projections parts) {
  running_projections running(system, parts);
  std::vector<casty::future<casty::journal_status>> ends;
  for (std::size_t shard = 0; shard < parts.shards.size(); ++shard) {
    running.readers.push_back(
        system.spawn(shard_reader({parts.shards[shard], shard, running.funnel})));
    ends.push_back(system.ask<ReadToEnd>(running.readers.back()).within(casty::duration::max()));
  }
  for (std::size_t shard = 0; shard < ends.size(); ++shard) {
    const casty::result<casty::journal_status> reply =
        wait_with_looks(std::move(ends[shard]), parts.while_waiting);
    const casty::journal_status status =
        reply ? *reply : casty::journal_status{reply.error(), "its reader has stopped"};
    if (status.failed()) {
      throw casty::error(status.failure, "cannot read the events of shard " +
                                             std::to_string(shard) + ": " + status.detail);
    }
  }
  return running.funnel->close();
}

}  // namespace ledger
