#include "casty/config/settings.hpp"

#include <algorithm>
#include <chrono>

#include "config/name_pattern.hpp"
#include "config/resolving.hpp"

namespace casty {

namespace detail {

bool is_exact(std::string_view name) noexcept {
  return std::all_of(name.begin(), name.end(), [](char letter) {
    return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
           (letter >= '0' && letter <= '9') || letter == '_' || letter == '-';
  });
}

namespace {

bool matches(const named_actor_settings& entry, std::string_view name) {
  return matches_pattern(
      entry.pattern != nullptr ? entry.pattern.get() : make_pattern(entry.name).get(), name);
}

template <class Value>
void take(std::optional<Value>& value, const std::optional<Value>& below) {
  if (!value) {
    value = below;
  }
}

duration seconds(double count) { return std::chrono::duration<double>(count); }

}  // namespace

const named_actor_settings* entry_for(const configuration& from, std::string_view name) {
  for (const named_actor_settings& entry : from.actors) {
    if (entry.name == name && is_exact(entry.name)) {
      return &entry;
    }
  }
  for (const named_actor_settings& entry : from.actors) {
    if (!is_exact(entry.name) && matches(entry, name)) {
      return &entry;
    }
  }
  return nullptr;
}

actor_settings inherit(actor_settings settings, const actor_settings& below) {
  take(settings.mailbox.capacity, below.mailbox.capacity);
  take(settings.mailbox.overflow, below.mailbox.overflow);
  take(settings.supervision.strategy, below.supervision.strategy);
  take(settings.supervision.max_restarts, below.supervision.max_restarts);
  take(settings.supervision.within_seconds, below.supervision.within_seconds);
  take(settings.supervision.backoff_min_seconds, below.supervision.backoff_min_seconds);
  take(settings.supervision.backoff_max_seconds, below.supervision.backoff_max_seconds);
  take(settings.supervision.backoff_jitter, below.supervision.backoff_jitter);
  take(settings.supervision.backoff_reset_seconds, below.supervision.backoff_reset_seconds);
  take(settings.dispatcher, below.dispatcher);
  take(settings.threads, below.threads);
  take(settings.replay_version, below.replay_version);
  take(settings.replays_in_background, below.replays_in_background);
  take(settings.walk_share, below.walk_share);
  take(settings.sharding.num_shards, below.sharding.num_shards);
  take(settings.sharding.skips_late, below.sharding.skips_late);
  take(settings.sharding.wait_max_seconds, below.sharding.wait_max_seconds);
  take(settings.sharding.waking_max, below.sharding.waking_max);
  take(settings.sharding.running_max, below.sharding.running_max);
  take(settings.sharding.reminders_max, below.sharding.reminders_max);
  take(settings.sharding.deliveries_max, below.sharding.deliveries_max);
  take(settings.sharding.stored_bytes_max, below.sharding.stored_bytes_max);
  take(settings.sharding.keep_keys_for_seconds, below.sharding.keep_keys_for_seconds);
  take(settings.sharding.keys_max, below.sharding.keys_max);
  take(settings.replication.replicas, below.replication.replicas);
  take(settings.replication.min_acks, below.replication.min_acks);
  take(settings.replication.ack_timeout_seconds, below.replication.ack_timeout_seconds);
  take(settings.replication.serves_alone, below.replication.serves_alone);
  return settings;
}

}  // namespace detail

actor_settings detail::own_settings_for(const configuration& from, std::string_view name) {
  const named_actor_settings* entry = entry_for(from, name);
  return entry == nullptr ? actor_settings() : entry->settings;
}

cluster_settings cluster_defaults(cluster_profile profile) {
  cluster_settings made;
  made.profile = profile;
  if (profile == cluster_profile::fast) {
    made.heartbeat.interval_seconds = 0.1;
    made.failure_detector.min_std_deviation_ms = 20;
    made.failure_detector.acceptable_heartbeat_pause_ms = 400;
    made.failure_detector.first_heartbeat_estimate_ms = 100;
  }
  return made;
}

actor_settings settings_for(const configuration& from, std::string_view name) {
  if (name.starts_with('_')) {
    return {};
  }
  const named_actor_settings* entry = name.empty() ? nullptr : detail::entry_for(from, name);
  return entry == nullptr ? from.defaults : detail::inherit(entry->settings, from.defaults);
}

std::optional<mailbox> mailbox_of(const actor_settings& from) noexcept {
  if (!from.mailbox.capacity) {
    return {};
  }
  return mailbox{.capacity = *from.mailbox.capacity,
                 .overflow = from.mailbox.overflow.value_or(overflow::drop_new)};
}

std::optional<one_for_one_strategy> strategy_of(const actor_settings& from) {
  using detail::seconds;
  const supervision_settings& settings = from.supervision;
  if (settings == supervision_settings{}) {
    return {};
  }
  one_for_one_strategy made;
  made.max_restarts = settings.max_restarts.value_or(made.max_restarts);
  made.within = settings.within_seconds ? seconds(*settings.within_seconds) : made.within;
  const directive always = settings.strategy.value_or(directive::restart);
  made.decider = [always](const std::exception_ptr&) { return always; };
  restart_backoff& wait = made.backoff;
  wait.min = settings.backoff_min_seconds ? seconds(*settings.backoff_min_seconds) : wait.min;
  wait.max = settings.backoff_max_seconds ? seconds(*settings.backoff_max_seconds) : wait.max;
  wait.jitter = settings.backoff_jitter.value_or(wait.jitter);
  wait.reset_after =
      settings.backoff_reset_seconds ? seconds(*settings.backoff_reset_seconds) : wait.reset_after;
  return made;
}

}  // namespace casty
