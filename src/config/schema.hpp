/// @file
/// The keys of each section of `casty.toml`: one list for reading, writing and tests.
///
/// `visit_keys` passes each key to `value(key, field, limits)` or `section(key, settings)` of a
/// visitor.
#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>

#include "casty/config/settings.hpp"

namespace casty::detail {

// The valid range of a number.
struct limits {
  double least = 0;
  double most = 1e9;
};

inline constexpr limits any_count{0, 4294967294.0};
inline constexpr limits span{0, 1e9};
inline constexpr limits some_span{1e-6, 1e9};

// The names of the values of an enumeration, from the value `first`.
template <class Enum>
struct words;
template <>
struct words<log_level> {
  static constexpr unsigned first = 0;
  static constexpr std::array<std::string_view, 6> texts{"trace",   "debug", "info",
                                                         "warning", "error", "off"};
};
template <>
struct words<overflow> {
  static constexpr unsigned first = 0;
  static constexpr std::array<std::string_view, 4> texts{"drop_new", "drop_oldest", "backpressure",
                                                         "throw_error"};
};
template <>
struct words<directive> {
  static constexpr unsigned first = 0;
  static constexpr std::array<std::string_view, 4> texts{"restart", "stop", "escalate", "resume"};
};
template <>
struct words<cluster_profile> {
  static constexpr unsigned first = 0;
  static constexpr std::array<std::string_view, 2> texts{"default", "fast"};
};
template <>
struct words<agreed_log_engine> {
  static constexpr unsigned first = 0;
  static constexpr std::array<std::string_view, 3> texts{"raft", "postgres", "etcd"};
};
template <>
struct words<dispatcher> {
  static constexpr unsigned first = 1;
  static constexpr std::array<std::string_view, 2> texts{"shared", "blocking"};
};

// `Type` or `const Type`: readers change the settings, writers do not.
template <class Settings, class Type>
concept maybe_const = std::same_as<std::remove_const_t<Settings>, Type>;

void visit_keys(auto& v, maybe_const<system_settings> auto& settings) {
  v.value("name", settings.name, limits{});
  v.value("workers", settings.workers, limits{0, 1024});
  v.value("shutdown_deadline_seconds", settings.shutdown_deadline_seconds, span);
  v.value("drain_timeout_seconds", settings.drain_timeout_seconds, span);
}

void visit_keys(auto& v, maybe_const<log_settings> auto& settings) {
  v.value("level", settings.level, limits{});
}

void visit_keys(auto& v, maybe_const<mailbox_settings> auto& settings) {
  v.value("capacity", settings.capacity, any_count);
  v.value("overflow", settings.overflow, limits{});
}

void visit_keys(auto& v, maybe_const<supervision_settings> auto& settings) {
  v.value("strategy", settings.strategy, limits{});
  v.value("max_restarts", settings.max_restarts, any_count);
  v.value("within_seconds", settings.within_seconds, some_span);
  v.value("backoff_min_seconds", settings.backoff_min_seconds, span);
  v.value("backoff_max_seconds", settings.backoff_max_seconds, span);
  v.value("backoff_jitter", settings.backoff_jitter, limits{0, 1});
  v.value("backoff_reset_seconds", settings.backoff_reset_seconds, span);
}

void visit_keys(auto& v, maybe_const<sharding_settings> auto& settings) {
  v.value("num_shards", settings.num_shards, limits{1, 4096});
  v.value("skips_late", settings.skips_late, limits{});
  v.value("wait_max_seconds", settings.wait_max_seconds, span);
  v.value("waking_max", settings.waking_max, any_count);
  v.value("running_max", settings.running_max, any_count);
  v.value("reminders_max", settings.reminders_max, limits{1, 10'000});
  v.value("deliveries_max", settings.deliveries_max, limits{1, 1'000'000});
  v.value("stored_bytes_max", settings.stored_bytes_max, limits{1, 1 << 30});
  v.value("keep_keys_for_seconds", settings.keep_keys_for_seconds, limits{1, 1e9});
  v.value("keys_max", settings.keys_max, limits{1, 1'000'000});
}

void visit_keys(auto& v, maybe_const<replication_settings> auto& settings) {
  v.value("replicas", settings.replicas, limits{0, 15});
  v.value("min_acks", settings.min_acks, limits{0, 15});
  v.value("ack_timeout_seconds", settings.ack_timeout_seconds, limits{0.001, 55});
  v.value("serves_alone", settings.serves_alone, limits{});
}

void visit_keys(auto& v, maybe_const<actor_settings> auto& settings) {
  v.value("dispatcher", settings.dispatcher, limits{});
  v.value("threads", settings.threads, limits{1, 1024});
  v.value("replay_version", settings.replay_version, limits{});
  v.value("replays_in_background", settings.replays_in_background, limits{});
  v.value("walk_share", settings.walk_share, limits{0, 1});
  v.section("mailbox", settings.mailbox);
  v.section("supervision", settings.supervision);
  v.section("sharding", settings.sharding);
  v.section("replication", settings.replication);
}

void visit_keys(auto& v, maybe_const<gossip_settings> auto& settings) {
  v.value("interval_seconds", settings.interval_seconds, some_span);
  v.value("fanout", settings.fanout, limits{1, 1000});
}

void visit_keys(auto& v, maybe_const<heartbeat_settings> auto& settings) {
  v.value("interval_seconds", settings.interval_seconds, some_span);
}

void visit_keys(auto& v, maybe_const<failure_detector_settings> auto& settings) {
  v.value("threshold", settings.threshold, limits{0.1, 1000});
  v.value("max_sample_size", settings.max_sample_size, limits{1, 1'000'000});
  v.value("min_std_deviation_ms", settings.min_std_deviation_ms, limits{0.001, 1e9});
  v.value("acceptable_heartbeat_pause_ms", settings.acceptable_heartbeat_pause_ms, limits{0, 1e9});
  v.value("first_heartbeat_estimate_ms", settings.first_heartbeat_estimate_ms, limits{0.001, 1e9});
}

void visit_keys(auto& v, maybe_const<tls_settings> auto& settings) {
  v.value("ca", settings.ca, limits{});
  v.value("certificate", settings.certificate, limits{});
  v.value("key", settings.key, limits{});
  v.value("crl", settings.crl, limits{});
}

void visit_keys(auto& v, maybe_const<agreed_log_settings> auto& settings) {
  v.value("engine", settings.engine, limits{});
  v.value("member_lease_seconds", settings.member_lease_seconds, limits{0, 300});
  v.value("conninfo", settings.conninfo, limits{});
  v.value("endpoints", settings.endpoints, limits{});
  v.value("prefix", settings.prefix, limits{});
  v.value("user", settings.user, limits{});
  v.value("password", settings.password, limits{});
  v.value("password_file", settings.password_file, limits{});
  v.value("ca", settings.ca, limits{});
  v.value("certificate", settings.certificate, limits{});
  v.value("key", settings.key, limits{});
}

void visit_keys(auto& v, maybe_const<cluster_settings> auto& settings) {
  v.value("host", settings.host, limits{});
  v.value("port", settings.port, limits{0, 65535});
  v.value("advertise", settings.advertise, limits{});
  v.value("secret", settings.secret, limits{});
  v.value("previous_secret", settings.previous_secret, limits{});
  v.value("client_secret", settings.client_secret, limits{});
  v.value("previous_client_secret", settings.previous_client_secret, limits{});
  v.value("secret_file", settings.secret_file, limits{});
  v.value("previous_secret_file", settings.previous_secret_file, limits{});
  v.value("client_secret_file", settings.client_secret_file, limits{});
  v.value("previous_client_secret_file", settings.previous_client_secret_file, limits{});
  v.value("clients_max", settings.clients_max, limits{0, 1000});
  v.value("clients_may_erase", settings.clients_may_erase, limits{});
  v.value("insecure", settings.insecure, limits{});
  v.value("unreachable_timeout_seconds", settings.unreachable_timeout_seconds, some_span);
  v.value("address_map", settings.address_map, limits{});
  v.value("seed_nodes", settings.seed_nodes, limits{});
  v.value("roles", settings.roles, limits{});
  v.value("version", settings.version, limits{});
  v.value("required_quorum", settings.required_quorum, limits{0, 10'000});
  v.value("start_timeout_seconds", settings.start_timeout_seconds, some_span);
  v.value("awaits_import", settings.awaits_import, limits{});
  v.value("data_dir", settings.data_dir, limits{});
  v.value("storage", settings.storage, limits{});
  v.value("zone", settings.zone, limits{});
  v.value("profile", settings.profile, limits{});
  v.section("log", settings.log);
  v.section("tls", settings.tls);
  v.section("gossip", settings.gossip);
  v.section("heartbeat", settings.heartbeat);
  v.section("failure_detector", settings.failure_detector);
}

void visit_keys(auto& v, maybe_const<observe_settings> auto& settings) {
  v.value("port", settings.port, limits{0, 65535});
  v.value("host", settings.host, limits{});
  v.value("token_file", settings.token_file, limits{});
  v.value("shows_entity_data", settings.shows_entity_data, limits{});
}

void visit_keys(auto& v, maybe_const<configuration> auto& settings) {
  v.section("system", settings.system);
  v.section("log", settings.log);
  v.section("defaults", settings.defaults);
  v.section("cluster", settings.cluster);
  v.section("observe", settings.observe);
}

}  // namespace casty::detail
