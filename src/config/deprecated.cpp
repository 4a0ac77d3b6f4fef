#include "config/deprecated.hpp"

#include <boost/pfr/ops_fields.hpp>

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

namespace casty {

namespace {

template <class Value>
void join_field(Value& successor, Value& old, Value& copied) noexcept {
  if (old != copied) {
    successor = old;
  }
  old = copied = successor;
}

void join_fields(mailbox_settings& settings) noexcept {
  join_field(settings.overflow, settings.strategy, settings.copied_strategy);
}
void join_fields(replication_settings& settings) noexcept {
  join_field(settings.ack_timeout_seconds, settings.ack_timeout, settings.copied_ack_timeout);
}
void join_fields(gossip_settings& settings) noexcept {
  join_field(settings.interval_seconds, settings.interval, settings.copied_interval);
}
void join_fields(heartbeat_settings& settings) noexcept {
  join_field(settings.interval_seconds, settings.interval, settings.copied_interval);
}
void join_fields(cluster_settings& settings) noexcept {
  join_field(settings.unreachable_timeout_seconds, settings.unreachable_seconds,
             settings.copied_unreachable_seconds);
  join_fields(settings.gossip);
  join_fields(settings.heartbeat);
}

template <class Settings>
bool have_same_effect(Settings left, Settings right) {
  join_fields(left);
  join_fields(right);
  return boost::pfr::eq_fields(left, right);
}

}  // namespace

void detail::join_names(actor_settings& settings) noexcept {
  join_fields(settings.mailbox);
  join_fields(settings.replication);
}

void detail::join_names(configuration& config) noexcept {
  join_names(config.defaults);
  for (named_actor_settings& each : config.actors) {
    join_names(each.settings);
  }
  join_fields(config.cluster);
}

bool operator==(const mailbox_settings& left, const mailbox_settings& right) {
  return have_same_effect(left, right);
}
bool operator==(const replication_settings& left, const replication_settings& right) {
  return have_same_effect(left, right);
}
bool operator==(const gossip_settings& left, const gossip_settings& right) {
  return have_same_effect(left, right);
}
bool operator==(const heartbeat_settings& left, const heartbeat_settings& right) {
  heartbeat_settings same_ignored_field = right;
  same_ignored_field.availability_check_interval = left.availability_check_interval;
  return have_same_effect(left, same_ignored_field);
}
bool operator==(const cluster_settings& left, const cluster_settings& right) {
  return have_same_effect(left, right);
}

}  // namespace casty

#pragma GCC diagnostic pop
