#include "persistence/entities/snapshot_checks.hpp"

#include <map>
#include <string>
#include <string_view>

#include "casty/persistence/detail/entity_kind.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/detail/key_records.hpp"
#include "persistence/entities/snapshot_cache.hpp"
#include "persistence/messages/message_format.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr unsigned snapshot_samples_max = 8;
constexpr std::uint64_t sampled_records_max = 1000;
// Half of the default `wait_max`, so that a sample does not cause refusals.
constexpr duration sample_time_max = duration::seconds(1);
constexpr std::uint64_t unversioned_records_max = 1000;

// True for the first `times` calls with this check and the type of this entity.
bool take_snapshot_check(std::string_view check, unsigned times, const entity_base& entity,
                         const entity_log& log) {
  std::string key(check);
  key.append(" ").append(entity.codec()->type().label().name);
  if (const entity_instance* const instance = entity.instance()) {
    key.append(" ").append(instance->kind->prefix);
  }
  return system_of(log.actor())
      ->measures.snapshot_checks.change([&](std::map<std::string, unsigned>& counts) {
        unsigned& count = counts[key];
        if (count == times) {
          return false;
        }
        ++count;
        return true;
      });
}

void report_stale_snapshot(const entity_base& entity, const entity_log& log,
                           std::string_view reason) {
  ++entity.instance()->kind->meter->stale_snapshots;
  if (take_snapshot_check("stale", 1, entity, log)) {
    logger(system_of(log.actor()))
        .error(
            "a snapshot does not match its events; if an event handler or a setting that it reads "
            "has changed, give the type a new replay_version",
            {{"entity", log.id()}, {"reason", reason}});
  }
}

// False for an event that this program does not know.
bool apply_to_sample(entity_base& entity, const stored_value& event, std::uint64_t sequence) {
  if (is_erased_event(event)) {
    entity.reset_state();
    return true;
  }
  return is_about_requests(event) || messages_in(event) || entity.replay(event, sequence);
}

// False if an event is missing or unknown, or if the journal has failed or is slow.
task<bool> replay_for_sample(entity_base& entity, const entity_log& log, std::uint64_t last) {
  const duration deadline = system_of(log.actor())->now() + sample_time_max;
  for (std::uint64_t applied = 0; applied < last;) {
    if (system_of(log.actor())->now() >= deadline) {
      co_return false;
    }
    auto loading = log.load(applied, last - applied).outcome();
    result<event_page> page = co_await loading;
    end_timed(log.actor(), page);
    if (!page || page->status.failed() || page->events.empty() || page->first > last ||
        (page->first != applied + 1 && !is_erased_event(page->events.front()))) {
      co_return false;
    }
    applied = page->first - 1;
    for (std::size_t at = 0; at < page->events.size() && applied < last; ++at) {
      if (!apply_to_sample(entity, page->events[at], ++applied)) {
        co_return false;
      }
    }
  }
  co_return true;
}

}  // namespace

bool snapshot_sample::is_chosen(const entity_base& entity, const entity_log& log,
                                std::uint64_t sequence) {
  return sequence <= sampled_records_max &&
         take_snapshot_check("sample", snapshot_samples_max, entity, log);
}

task<void> snapshot_sample::rebuild(entity_base& entity, const entity_log& log,
                                    std::uint64_t sequence) {
  try {
    const bool is_complete = co_await replay_for_sample(entity, log, sequence);
    if (is_complete) {
      hash_rebuilt_state(entity, log, sequence);
    }
  } catch (...) {
    // A new version would make this worse, so it has a text of its own.
    if (take_snapshot_check("failed", 1, entity, log)) {
      logger(system_of(log.actor()))
          .error(
              "the events before a snapshot cannot be replayed; repair that before the type gets a "
              "new replay_version",
              {{"entity", log.id()}, {"reason", current_failure().detail}});
    }
  }
  entity.reset_state();
}

// Decoding can reorder a heap or the hash table of another library, or normalize a value. So the
// rebuilt state is decoded like a snapshot. If that changes its bytes, their order may also depend
// on earlier restarts, and must not count.
void snapshot_sample::hash_rebuilt_state(entity_base& entity, const entity_log& log,
                                         std::uint64_t sequence) {
  const state_codec& codec = *entity.codec();
  try {
    const state_hash replayed = hash_of_state(codec, entity.state());
    codec.load(entity.state(), {sequence, codec.save(entity.state())}, log.id());
    rebuilt_hash_ = hash_of_state(codec, entity.state());
    has_stable_order_ = rebuilt_hash_->exact == replayed.exact;
  } catch (...) {
    rebuilt_hash_.reset();  // loading or saving the real snapshot reports such a failure
  }
}

void snapshot_sample::compare(entity_base& entity, const entity_log& log) const {
  if (!rebuilt_hash_) {
    return;
  }
  try {
    const state_hash loaded = hash_of_state(*entity.codec(), entity.state());
    if (has_stable_order_ ? loaded.exact != rebuilt_hash_->exact
                          : loaded.unordered != rebuilt_hash_->unordered) {
      report_stale_snapshot(entity, log, "a replay gives another state");
    }
  } catch (...) {
    report_stale_snapshot(entity, log, current_failure().detail);
  }
}

void check_unversioned_history(const entity_base& entity, const entity_log& log) {
  const entity_instance* const instance = entity.instance();
  if (log.sequence() >= unversioned_records_max && instance != nullptr &&
      instance->kind->lacks_replay_version && take_snapshot_check("unversioned", 1, entity, log)) {
    logger(system_of(log.actor()))
        .warning(
            "each deployment replays all events of this type, which delays its requests; set "
            "replay_version",
            {{"type", instance->kind->meter->type},
             {"entity", log.id()},
             {"records", log.sequence()}});
  }
}

void check_state_size(const entity_base& entity, const entity_log& log, std::size_t bytes) {
  if (log.check_size({}, 2 * bytes).failed() && take_snapshot_check("large", 1, entity, log)) {
    logger(system_of(log.actor()))
        .warning(
            "a state has grown beyond 4 MiB; above 8 MiB it gets no snapshots, and each start "
            "takes longer. Split the entity",
            {{"entity", log.id()}, {"bytes", bytes}});
  }
}

void warn_of_permanent_snapshot(const entity_base& entity, const entity_log& log) {
  if (take_snapshot_check("permanent", 1, entity, log)) {
    logger(system_of(log.actor()))
        .warning(
            "an entity has a snapshot that may have replaced its events, so a repaired event "
            "handler "
            "or a new replay_version does not change its state; correct it with new events",
            {{"entity", log.id()}});
  }
}

void log_discarded_cache(const entity_base& entity, const entity_log& log) {
  const entity_instance* const instance = entity.instance();
  if (instance != nullptr && instance->kind->cache &&
      take_snapshot_check("discarded", 1, entity, log)) {
    logger(system_of(log.actor()))
        .info(
            "entities replay all events, because their snapshots have another replay_version (or "
            "build, without that option), state type or initial state",
            {{"entity", log.id()}});
  }
}

}  // namespace casty::detail
