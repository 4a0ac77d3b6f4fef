#include "persistence/entities/snapshot_checks.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/detail/entity_kind.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr std::uint64_t unversioned_records_max = 1000;

// True for the first call with this check and the type of this entity.
bool is_first_finding(std::string_view check, const entity_base& entity, const entity_log& log) {
  std::string key("snapshots ");
  key.append(check).append(" ").append(entity.codec()->type().label().name);
  if (const entity_instance* const instance = entity.instance()) {
    key.append(" ").append(instance->kind->prefix);
  }
  return system_of(log.actor())->measures.is_first_report(std::move(key));
}

}  // namespace

void check_unversioned_history(const entity_base& entity, const entity_log& log) {
  const entity_instance* const instance = entity.instance();
  if (log.sequence() >= unversioned_records_max && instance != nullptr &&
      instance->kind->lacks_replay_version && !instance->kind->provisional_cache &&
      is_first_finding("unversioned", entity, log)) {
    logger(system_of(log.actor()))
        .warning(
            "each deployment replays all events of this type, which delays its requests; set "
            "replay_version, or replays_in_background",
            {{"type", instance->kind->meter->type},
             {"entity", log.id()},
             {"records", log.sequence()}});
  }
}

void check_state_size(const entity_base& entity, const entity_log& log, std::size_t bytes) {
  if (log.check_size({}, 2 * bytes).failed() && is_first_finding("large", entity, log)) {
    logger(system_of(log.actor()))
        .warning(
            "a state has grown beyond 4 MiB; above 8 MiB it gets no snapshots, and each start "
            "takes longer. Split the entity",
            {{"entity", log.id()}, {"bytes", bytes}});
  }
}

void warn_of_permanent_snapshot(const entity_base& entity, const entity_log& log) {
  if (is_first_finding("permanent", entity, log)) {
    logger(system_of(log.actor()))
        .warning(
            "an entity has a snapshot that may have replaced its events, so a repaired event "
            "handler or a new replay_version does not change its state; correct it with new events",
            {{"entity", log.id()}});
  }
}

void log_discarded_cache(const entity_base& entity, const entity_log& log) {
  const entity_instance* const instance = entity.instance();
  if (instance != nullptr && instance->kind->cache && is_first_finding("discarded", entity, log)) {
    logger(system_of(log.actor()))
        .info(
            "entities replay all events, because their snapshots have another replay_version (or "
            "build, without that option), state type or initial state",
            {{"entity", log.id()}});
  }
}

}  // namespace casty::detail
