#include "sharding/walk/entity_visit.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/sharding/detail/shard_number.hpp"
#include "persistence/entities/rebuilt_snapshot.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/wake/task_parcel.hpp"

namespace casty::sharding {

namespace {

// A longer step has waited for an outage, and has not worked.
constexpr duration counted_work_max = duration::seconds(1);
constexpr duration rest_min = duration::milliseconds(2);
// A resting walk notices within this time that its node terminates.
constexpr duration rest_slice = duration::milliseconds(100);
constexpr double rest_ns_max = 3'600e9;
// A handler that reads whole seconds from a clock gives equal states within this time.
constexpr duration clock_tick = duration::seconds(1);
constexpr unsigned separated_replays_max = 8;

}  // namespace

entity_visitor::entity_visitor(detail::cell* walk, const type_storage& type,
                               detail::shard_actors shards,
                               std::shared_ptr<const detail::entity_kind> kind,
                               double share) noexcept
    : walk_(walk),
      type_(&type),
      shards_(std::move(shards)),
      kind_(std::move(kind)),
      share_(share) {}

void entity_visitor::resume() noexcept { resumed_at_ = detail::system_of(walk_)->now(); }

// The wait behind requests counts as work, so the walk slows down under load.
task<void> entity_visitor::pause(const walked_shard* shard) {
  const detail::system_services& system = *detail::system_of(walk_);
  const duration worked = std::min(system.now() - resumed_at_, counted_work_max);
  const double rest_ns = static_cast<double>(worked.count()) * (1 - share_) / share_;
  owed_rest_ =
      owed_rest_ + duration::nanoseconds(static_cast<std::int64_t>(std::min(rest_ns, rest_ns_max)));
  for (;;) {
    resume();
    if (!shard->is_usable() || system.is_terminating) {
      throw error(errc::unavailable, "the shard has closed during the walk");
    }
    const bool yields = type_->limits().meter().long_replays != 0 || shard->is_frozen();
    if (!yields && owed_rest_ < rest_min) {
      co_return;
    }
    const duration rest = yields ? rest_slice : std::min(owed_rest_, rest_slice);
    auto resting = detail::sleeping(walk_, rest);
    co_await resting;
    owed_rest_ = owed_rest_ - std::min(owed_rest_, system.now() - resumed_at_);
  }
}

// After a repair, all entities may differ, and a second for each would take too long. So the wait
// ends after a few of them, unless it has ever shown a difference.
task<void> entity_visitor::separate_replays(const walked_shard* shard) {
  if (separated_replays_ < separated_replays_max || kind_->meter->unrepeatable_replays != 0) {
    separated_replays_ = std::min(separated_replays_ + 1, separated_replays_max);
    owed_rest_ = std::max(owed_rest_, clock_tick + rest_min);
  }
  return pause(shard);
}

task<bool> entity_visitor::visit(const walked_shard* shard, std::string id) {
  const detail::replay_source source{
      .reader = walk_,
      .instance = {kind_, id, kind_->prefix + id},
      .store = shard->store(),
      .pause = [this, shard] { return pause(shard); },
      .separate_replays = [this, shard] { return separate_replays(shard); }};
  auto reviewing = detail::review_snapshot(&source);
  detail::reviewed_snapshot reviewed = co_await reviewing;
  bool is_replaced = false;
  if (reviewed.replacement) {
    auto replacing = replace(shard, id, std::move(*reviewed.replacement));
    is_replaced = co_await replacing;
  }
  auto pausing = pause(shard);  // the result counts only if the shard has had no other owner
  co_await pausing;
  report(reviewed, is_replaced, source.instance.name);
  ++kind_->meter->walked_entities;
  co_return reviewed.finding == detail::snapshot_finding::unreplayable;
}

task<bool> entity_visitor::replace(const walked_shard* shard, std::string id,
                                   stored_snapshot replacement) {
  const detail::rebuilt_snapshot::offer offered(*kind_->rebuilt, kind_->prefix + id, shard->epoch(),
                                                std::move(replacement));
  detail::ask_state* const ask = detail::open_ask_for<detail::call_result>(walk_);
  auto reply = detail::ask_access::make<pending<detail::call_result>>(ask);
  send_task((*shards_)[detail::shard_number(id, type_->layout().num_shards)], id,
            {.content = detail::rebuild_task{},
             .reply_to = detail::reply_access::make<detail::call_result>(ask)});
  auto waiting = std::move(reply).within(detail::journal_timeout).outcome();
  const result<detail::call_result> ended = co_await waiting;
  if (const errc failure = ended ? ended->failure : ended.error(); failure != errc{}) {
    throw error(failure, "the entity has not saved its new snapshot");
  }
  co_return ended->has_existed;
}

void entity_visitor::report(const detail::reviewed_snapshot& reviewed, bool is_replaced,
                            const std::string& name) {
  using enum detail::snapshot_finding;
  detail::system_services& system = *detail::system_of(walk_);
  detail::hosted_meter& meter = *kind_->meter;
  const auto log_once = [&](std::string_view text, std::string_view reason) {
    if (system.measures.is_first_report(std::string(text).append(meter.type))) {
      system.log.write(log_level::error, text, {{"entity", name}, {"reason", reason}});
    }
  };
  if (reviewed.finding == stale && is_replaced) {
    ++meter.corrected_snapshots;
    system.log.write(log_level::info,
                     "the walk has corrected a state, because its events now give another one",
                     {{"entity", name}});
  } else if (reviewed.finding == unrepeatable) {
    ++meter.unrepeatable_replays;
    log_once(
        "an event handler is not deterministic, so its snapshots cannot be checked; it may read a "
        "clock, a random number or the order of a hash table; store such values in the event",
        "two replays give different states");
  } else if (reviewed.finding == unreplayable) {
    log_once(
        "the events before a snapshot cannot be replayed; repair that before a deployment discards "
        "the snapshot",
        reviewed.reason);
  }
}

}  // namespace casty::sharding
