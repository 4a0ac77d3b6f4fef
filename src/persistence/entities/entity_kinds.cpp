#include "persistence/entities/entity_kinds.hpp"

#include <cstddef>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/runtime/context.hpp"
#include "persistence/entities/snapshot_cache.hpp"
#include "persistence/entities/stored_names.hpp"
#include "persistence/messages/entity_waker.hpp"
#include "runtime/services/measures.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::detail {

namespace {

constexpr std::uint64_t records_of_a_cached_snapshot = 100;

// Stands for the protocol of the entity. The runtime takes the handlers from the behavior.
struct any_command {};

behavior_base runner_of_kind(const entity_kind& kind, std::size_t position,
                             const outcome_sender& send,
                             const std::shared_ptr<kept_replies>& kept) {
  const std::shared_ptr<call_meter> meter(kind.meter, &kind.meter->calls[position]);
  return call_runner({kind.code->performers[position], meter, kind.prefix, send, kept});
}

}  // namespace

entity_kind make_kind(const kind_settings& settings) {
  if (settings.commands_per_write == 0) {
    refuse_empty_batches(settings.type);
  }
  entity_kind kind{.code = settings.code,
                   .journal = settings.store,
                   .prefix = settings.prefix,
                   .commands_per_write = settings.commands_per_write,
                   .snapshots = settings.snapshots.value_or(snapshot_policy()),
                   .meter = std::make_shared<hosted_meter>()};
  if (kind.code->codec == nullptr) {
    refuse_snapshots(settings.type, kind.snapshots.events);
  } else if (settings.snapshots) {
    refuse_unproven_snapshots(settings.type, kind.snapshots.events, kind.code->codec->guess);
  } else if (kind.code->codec->guess.empty()) {
    kind.snapshots.events = records_of_a_cached_snapshot;
    kind.has_default_snapshots = true;
  }
  if (saves_caches(kind.snapshots)) {
    kind.cache = cache_label(*kind.code, settings.versions);
  }
  kind.lacks_default_snapshots = !settings.snapshots && !kind.cache;
  kind.meter->type = settings.type;
  // The name for a hosted type is that of its part 0, so drop_type.sql of each release deletes it.
  const bool is_hosted = settings.versions.is_hosted;
  kind.is_hosted = is_hosted;
  kind.lacks_replay_version = kind.cache && is_hosted && !settings.versions.replay;
  kind.names = std::make_shared<stored_names>(
      std::string(names_prefix) +
          (is_hosted ? settings.system + '/' + settings.type + ":0" : settings.type),
      is_hosted ? settings.prefix : settings.type, !is_hosted);
  for (const std::shared_ptr<const performer>& each : kind.code->performers) {
    kind.meter->calls.emplace_back().name = each->name;
  }
  return kind;
}

void spawn_runners(entity_kind& kind, const outcome_sender& send,
                   const std::function<actor_handle(behavior_base&&)>& spawn) {
  for (std::size_t at = 0; at < kind.code->performers.size(); ++at) {
    kind.runners.push_back(spawn(runner_of_kind(kind, at, send, nullptr)));
  }
}

behavior_base entity_of_kind(const std::shared_ptr<const entity_kind>& kind,
                             const std::string& id) {
  return behaviors::setup<any_command>(
      [instance = entity_instance{kind, id, kind->prefix + id}](actor_context<any_command>& ctx) {
        return behavior_access::retype<any_command>(
            instance.kind->code->start(instance, ref_access::get(ctx.self()).actor));
      });
}

behavior_base stored_entity(std::shared_ptr<const entity_code> code, journal store, std::string id,
                            std::optional<snapshot_policy> snapshots) {
  entity_kind without_runners = make_kind(
      {.code = std::move(code), .store = std::move(store), .type = id, .snapshots = snapshots});
  return behaviors::setup<any_command>([without_runners = std::move(without_runners),
                                        kept = std::make_shared<kept_replies>(),
                                        id = std::move(id)](actor_context<any_command>& ctx) {
    const actor_handle self = ref_access::get(ctx.self());
    const auto kind = std::make_shared<entity_kind>(without_runners);
    const auto send = [self, count = kind->code->messages](const std::string& /*id*/,
                                                           open_task&& outcome) {
      post_message(self,
                   seal_task(self, count, std::make_shared<const open_task>(std::move(outcome))));
    };
    for (std::size_t at = 0; at < kind->code->performers.size(); ++at) {
      kind->runners.push_back(spawn_own_child(self.actor, runner_of_kind(*kind, at, send, kept)));
    }
    return behavior_access::retype<any_command>(entity_of_kind(kind, id));
  });
}

std::shared_ptr<entity_base> shared_entity(entity_base* made,
                                           void (*destroy)(entity_base*) noexcept) {
  return {made, destroy};
}

void throw_other_verdict(bool is_rejected) {
  throw error(errc::bad_argument, is_rejected ? "the verdict is a rejection, and has no value"
                                              : "the verdict is no rejection, and has no reason");
}

}  // namespace casty::detail
