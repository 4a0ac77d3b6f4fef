#include "sharding/type_settings.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "casty/config/settings.hpp"
#include "casty/sharding/hosting.hpp"
#include "cluster/services/node_services.hpp"
#include "cluster/state/shard_table.hpp"
#include "config/resolving.hpp"
#include "core/reject_if.hpp"
#include "persistence/admission.hpp"
#include "persistence/streams/stream_store.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/storage_layout.hpp"

namespace casty::sharding {

namespace {

constexpr std::uint32_t default_replicas = 2;  // of hosted types and distributed data
constexpr std::uint32_t default_threads = 16;
constexpr std::uint32_t threads_max = 1024;
constexpr std::uint32_t default_shards = 100;
constexpr std::uint32_t default_data_shards = 16;
constexpr duration default_wait_max = duration::seconds(2);
constexpr std::uint32_t hosted_waking_max = 64;
constexpr std::uint32_t default_running_max = 100'000;
constexpr double default_walk_share = 0.1;

// The parts of the configuration that apply to one type.
struct type_config {
  type_config(clustered_actor_system& node, std::string_view name) : type(name) {
    if (const configuration* const config = detail::services_of(node)->config.get()) {
      entry = detail::own_settings_for(*config, name);
      defaults = config->defaults;
      merged = settings_for(*config, name);
    }
  }

  void refuse_if(bool is_wrong, const char* option, const std::string& problem) const {
    reject_if(is_wrong, option + (" of '" + type + "' ") + problem);
  }
  // For an option whose value 0 in the code means "as configured".
  [[nodiscard]] std::uint32_t choose(const char* option, std::uint32_t code,
                                     std::uint32_t configured, std::uint32_t most) const {
    refuse_if(code > most, option,
              "is " + std::to_string(code) + "; allowed are up to " + std::to_string(most));
    return code != 0 ? code : configured;
  }

  std::string type;
  actor_settings entry;  // `[actors.TYPE]`
  actor_settings defaults;
  actor_settings merged;
};

duration seconds_or(const std::optional<double>& seconds, duration built_in) {
  return seconds ? duration(std::chrono::duration<double>(*seconds)) : built_in;
}

bool can_keep_replicas(const std::optional<journal>& store) {
  return store && detail::journal_access::streams_of(*store) != nullptr;
}

// These options have the same meaning in `entity_options` and `sharding_options`.
template <class Options>
detail::message_limits message_limits_of(const type_config& config, const Options& code) {
  const sharding_settings& file = config.merged.sharding;
  const detail::message_limits usual;
  config.refuse_if(code.keep_keys_for < duration(), "keep_keys_for", "is negative");
  return {
      config.choose("reminders_max", code.reminders_max,
                    file.reminders_max.value_or(usual.reminders_max), 10'000),
      config.choose("deliveries_max", code.deliveries_max,
                    file.deliveries_max.value_or(usual.deliveries_max), 1'000'000),
      config.choose("stored_bytes_max", code.stored_bytes_max,
                    file.stored_bytes_max.value_or(usual.stored_bytes_max), 1U << 30U),
      config.choose("keys_max", code.keys_max, file.keys_max.value_or(usual.keys_max), 1'000'000),
      code.keep_keys_for != duration()
          ? code.keep_keys_for
          : seconds_or(file.keep_keys_for_seconds, usual.keep_keys_for)};
}

// A zero in the code turns a limit off.
template <class Options>
chosen_limits common_limits_of(const type_config& config, const Options& code,
                               std::uint32_t running_max) {
  const sharding_settings& file = config.merged.sharding;
  return {.skips_late = code.skips_late.value_or(file.skips_late.value_or(true)),
          .wait_max = code.wait_max.value_or(seconds_or(file.wait_max_seconds, default_wait_max)),
          .running_max = code.running_max.value_or(file.running_max.value_or(running_max)),
          .messages = message_limits_of(config, code)};
}

chosen_limits limits_of(const type_config& config, const entity_options& code) {
  chosen_limits limits = common_limits_of(config, code, default_running_max);
  limits.waking_max =
      code.waking_max.value_or(config.merged.sharding.waking_max.value_or(hosted_waking_max));
  return limits;
}

// An entity without events would lose its state if it had to stop for another one.
chosen_limits limits_of(const type_config& config, const sharding_options& code) {
  config.refuse_if(code.running_max.value_or(0) != 0 && code.remember_in, "running_max",
                   "would stop entities that remember_in keeps running; remove one option");
  chosen_limits limits = common_limits_of(config, code, code.journal ? default_running_max : 0);
  limits.waking_max =
      code.waking_max != 0 ? code.waking_max : config.merged.sharding.waking_max.value_or(0);
  return limits;
}

spawn_settings spawn_settings_of(const type_config& config, const sharding_options& code) {
  actor_settings own = config.entry;
  const bool has_policy = code.mailbox.overflow != overflow::as_configured;
  if (code.mailbox.capacity != mailbox::as_configured &&
      (code.mailbox.capacity != 0 || !has_policy)) {
    own.mailbox.capacity = code.mailbox.capacity;
  }
  if (has_policy) {
    own.mailbox.overflow = code.mailbox.overflow;
  }
  if (code.dispatcher != dispatcher::as_configured) {
    own.dispatcher = code.dispatcher;
  }
  const actor_settings complete = detail::inherit(own, config.defaults);
  const std::uint32_t threads =
      config.choose("threads", code.threads,
                    std::max(complete.threads.value_or(default_threads), 1U), threads_max);
  // `[defaults]` only complete a strategy of the type.
  const bool has_configured_strategy =
      !code.supervision && own.supervision != supervision_settings();
  return {.mailbox = {complete.mailbox.capacity.value_or(0),
                      complete.mailbox.overflow.value_or(overflow::drop_new)},
          .supervision = has_configured_strategy ? strategy_of(complete) : code.supervision,
          .threads = complete.dispatcher == dispatcher::blocking ? threads : 0,
          .id_may_set_capacity = !own.mailbox.capacity,
          .id_may_set_overflow = !own.mailbox.overflow,
          .id_may_set_dispatcher = !own.dispatcher};
}

// A snapshot that replaces its events outlasts every version, so a repaired handler would silently
// have no effect. `[defaults]` is meant only for the other types.
void require_caches(const type_config& config, const entity_options& code, const char* option) {
  config.refuse_if(code.snapshots && code.snapshots->deletes_events, option,
                   "applies only to snapshots whose events exist, but the type has deletes_events; "
                   "remove one of them");
}

std::optional<std::string> replay_version_of(const type_config& config,
                                             const entity_options& code) {
  const auto& own = code.replay_version ? code.replay_version : config.entry.replay_version;
  config.refuse_if(own && own->empty(), "replay_version", "is empty; use a text such as \"1\"");
  if (own) {
    require_caches(config, code, "replay_version");
  }
  return own ? own : config.defaults.replay_version;
}

// As above, `[defaults]` does not apply to a type that deletes events, nor does it contradict the
// type.
void choose_walk(type_settings& settings, const type_config& config, const entity_options& code) {
  settings.walk_share =
      code.walk_share.value_or(config.merged.walk_share.value_or(default_walk_share));
  config.refuse_if(
      std::isnan(settings.walk_share) || settings.walk_share < 0 || settings.walk_share > 1,
      "walk_share", "must be from 0 to 1");
  const std::optional<bool>& own =
      code.replays_in_background ? code.replays_in_background : config.entry.replays_in_background;
  if (own == true) {
    require_caches(config, code, "replays_in_background");
  }
  config.refuse_if(own == true && settings.walk_share == 0, "replays_in_background",
                   "needs the walk, but walk_share is 0; remove one of them");
  settings.replays_in_background =
      settings.walk_share != 0 && own.value_or(config.defaults.replays_in_background == true);
}

// Applies the rules that all forms share. The caller has chosen the limits.
type_settings settings_of_form(type_form form, const type_config& config,
                               const sharding_options& code, const chosen_limits& limits) {
  config.refuse_if(limits.wait_max < duration(), "wait_max", "is negative; use 0 for no limit");
  const bool has_idle_time = code.passivate_after >= duration();
  type_settings settings{
      .form = form,
      .placement = {.name = config.type,
                    .num_shards =
                        code.num_shards.value_or(config.merged.sharding.num_shards.value_or(
                            form == type_form::data ? default_data_shards : default_shards)),
                    .role = code.role,
                    .strategy = code.strategy,
                    .pinned_to = code.pinned_to},
      .passivate_after = has_idle_time ? code.passivate_after : entity_options().passivate_after,
      .passivates_all = has_idle_time,
      .remember_in = code.remember_in,
      .journal = code.journal,
      .name_prefix = code.name_prefix,
      .descendant_separator = code.descendant_separator,
      .starts_empty = code.starts_empty,
      .limits = limits};
  settings.spawn = spawn_settings_of(config, code);
  settings.replication =
      replication::choose_options(settings.placement, code.replication, config.entry.replication,
                                  config.defaults.replication, code.journal);
  if (form == type_form::singleton || code.remember_in) {  // these entities always run
    settings.passivate_after = {};
    settings.passivates_all = true;
    settings.limits.running_max = 0;
  }
  // `[defaults.replication]` is meant only for the types that have events.
  settings.expects_events = settings.replication && form != type_form::data && !code.remember_in &&
                            (code.replication.replicas || config.entry.replication.replicas);
  return settings;
}

// `replicas = 0` in `[defaults]` may come from a copied file, whose owner has never chosen it. It
// must still apply, because the events of a type without replicas are stored in another form.
void warn_if_defaults_remove_replicas(clustered_actor_system& node, const type_config& config) {
  if (!config.entry.replication.replicas && config.defaults.replication.replicas == 0U) {
    detail::services_of(node)->log.write(
        log_level::warning,
        "the events of this type are not replicated, because [defaults.replication] has "
        "replicas = 0; to replicate them, export any stored events, remove that line, and import "
        "them; to keep a single copy without this warning, set replicas = 0 for the type itself",
        {{"type", config.type}});
  }
}

}  // namespace

type_settings resolve(clustered_actor_system& node, std::string_view type,
                      const entity_options& code) {
  const type_config config(node, type);
  sharding_options common;
  common.num_shards = code.num_shards;
  common.role = code.role;
  common.passivate_after = code.passivate_after;
  common.mailbox = code.mailbox;
  common.journal = code.journal ? *code.journal
                                : detail::cluster_services_of(node).hosting.opened_storage(
                                      node.log(), code.starts_empty);
  common.replication = code.replication;
  common.name_prefix = code.name_prefix.value_or(config.type + '/');
  common.starts_empty = code.starts_empty;
  if (!code.replication.replicas && can_keep_replicas(common.journal)) {
    warn_if_defaults_remove_replicas(node, config);
    if (!config.merged.replication.replicas) {
      common.replication.replicas = default_replicas;
    }
  }
  if (const auto& adapt = detail::cluster_services_of(node).hosting.adapt_options) {
    adapt(common);
  }
  type_settings settings =
      settings_of_form(type_form::hosted, config, common, limits_of(config, code));
  const streams::stream_source* const file = detail::journal_access::streams_of(*common.journal);
  config.refuse_if(
      !settings.replication && file != nullptr && file->medium() != streams::store_medium::memory &&
          detail::cluster_services_of(node).shards.can_host(code.role),
      "replication.replicas",
      "is 0, but a shard may move to a node that cannot read this file; remove it from "
      "entity_options::replication and the configuration, because the default also "
      "works on one node, or keep the events in PostgreSQL");
  settings.replay_version = replay_version_of(config, code);
  // An operator may expect a replay from a new text in the file.
  if (config.entry.replay_version && config.entry.replay_version != settings.replay_version) {
    detail::services_of(node)->log.write(
        log_level::warning,
        "the replay_version of the configuration has no effect, because the code sets another one",
        {{"type", config.type}});
  }
  choose_walk(settings, config, code);
  settings.searches_for_prefix = !code.starts_empty;
  return settings;
}

type_settings resolve(clustered_actor_system& node, std::string_view type,
                      const sharding_options& code) {
  const type_config config(node, type);
  const std::string only_hosted =
      "applies only to a type of host(), not to behaviors::sharded; remove the key";
  config.refuse_if(config.entry.replay_version.has_value(), "replay_version", only_hosted);
  config.refuse_if(config.entry.replays_in_background.has_value(), "replays_in_background",
                   only_hosted);
  config.refuse_if(config.entry.walk_share.has_value(), "walk_share", only_hosted);
  return settings_of_form(type_form::sharded, config, code, limits_of(config, code));
}

type_settings resolve_singleton(clustered_actor_system& node, std::string_view type,
                                sharding_options code) {
  const type_config config(node, type);
  code.num_shards = 1;
  code.threads = 1;
  return settings_of_form(type_form::singleton, config, code, limits_of(config, code));
}

type_settings resolve_data(clustered_actor_system& node, std::string_view type,
                           sharding_options code) {
  const type_config config(node, type);
  if (can_keep_replicas(code.journal)) {
    const std::uint32_t of_defaults = config.defaults.replication.replicas.value_or(0);
    code.replication.replicas =
        code.replication.replicas.value_or(config.entry.replication.replicas.value_or(
            of_defaults != 0 ? of_defaults : default_replicas));
    config.refuse_if(code.replication.replicas == 0U, "replication.replicas",
                     "is 0, but data in memory or SQLite moves with its copies; set 1 or more, "
                     "which also works on a single node");
  }
  code.passivate_after = {};
  code.mailbox = {};
  code.dispatcher = dispatcher::shared;
  return settings_of_form(type_form::data, config, code, {});
}

type_settings resolve_for_client(clustered_actor_system& client, std::string_view type,
                                 const cluster::shard_definition& definition) {
  const type_config config(client, type);
  const sharding_options code{.num_shards = definition.num_shards,
                              .passivate_after = {},
                              .pinned_to = definition.pinned_to,
                              .dispatcher = dispatcher::shared,
                              .replication = {.replicas = 0, .min_acks = 0}};
  return settings_of_form(
      type_form::client, config, code,
      is_data_protocol(definition.protocol) ? chosen_limits() : limits_of(config, code));
}

}  // namespace casty::sharding
