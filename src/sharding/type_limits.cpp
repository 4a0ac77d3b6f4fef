#include "sharding/type_limits.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/ask_queue.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/node_link.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty::sharding {

namespace {

// Akka allows 50 recoveries. With more, writes would wait longer, and replays would be no quicker.
constexpr std::uint32_t replays_max = 64;
// Each of them has one load in the queue of the store, before the loads of all other entities.
constexpr std::uint32_t long_replays_max = 4;
constexpr std::uint32_t shares_of_long_replays = 2;
constexpr std::uint32_t writes_max = 4096;
constexpr std::uint32_t large_snapshots_max = 8;
constexpr std::uint32_t shares_of_shards = 4;
constexpr std::size_t parcel_bytes_min = 256;
constexpr std::uint64_t logged_asks_min = 10;  // a hand-off may cause a few
constexpr std::int64_t trouble_sample_ns = 100'000'000;

// The path is "/user/TYPE:SHARD/ID".
std::string id_of_entity(detail::system_services& system, const detail::cell* entity) {
  const std::string path = shown_path_of(system, detail::handle_of(entity));
  return path.substr(path.find('/', std::string_view("/user/").size()) + 1);
}

}  // namespace

type_limits::type_limits(detail::system_services* system, const chosen_limits& chosen,
                         std::uint32_t num_shards, std::shared_ptr<detail::entity_meter> meter)
    : replays(replays_max, num_shards, shares_of_shards),
      long_replays(long_replays_max, num_shards, shares_of_long_replays),
      long_replay_line(long_replays_max),
      writes(writes_max, num_shards, shares_of_shards),
      large_snapshots(large_snapshots_max, num_shards, shares_of_shards),
      system_(system),
      chosen_(chosen),
      meter_(std::move(meter)),
      process_(system == nullptr ? 1 : system->platform.random->next() | 1U) {
  if (chosen.waking_max != 0) {
    wake_ups.emplace(chosen.waking_max, num_shards, shares_of_shards);
  }
  if (chosen.running_max != 0) {
    running.emplace(chosen.running_max, num_shards);
  }
}

duration type_limits::now() const noexcept { return system_->now(); }

// A name takes locks, so a flood is sampled.
template <class Name>
void type_limits::note_overload(std::string_view effect, const Name& name) noexcept try {
  const std::int64_t time = now().count();
  if (!sample_limit_.allows(time, trouble_sample_ns)) {
    return;
  }
  detail::entity_trouble trouble{{}, effect, time};
  detail::append_printable(trouble.entity, name());
  meter_->overload.change([&](auto& last) { last = trouble; });
  if (meter_->skipped_asks + meter_->refused_asks >= logged_asks_min &&
      meter_->overload_log.allows(time)) {
    system_->log.write(log_level::warning, "entities are overloaded, and leave out asks",
                       {{"type", meter_->type},
                        {"example", trouble.entity},
                        {"skipped_total", meter_->skipped_asks.load()},
                        {"refused_total", meter_->refused_asks.load()}});
  }
} catch (const std::bad_alloc&) {
  return;  // the metrics have it
}

template <class Name>
bool type_limits::check(const detail::ask_state* ask, const Name& name) noexcept {
  const detail::ask_deadline deadline = detail::deadline_of(ask);
  if (chosen_.skips_late) {
    if (!deadline.is_late() || !late_asks_.skips(deadline, now())) {
      return false;
    }
    ++meter_->skipped_asks;
    detail::fail_with_reason(ask, errc::timeout, {});
    note_overload("skips late asks", name);
    return true;
  }
  if (!deadline.is_expired()) {
    expired_share_.count_timely();
    return false;
  }
  note_overload("works for callers that have timed out (see skips_late)", name);
  if (expired_share_.count_expired(now())) {
    system_->log.write(log_level::warning,
                       "entities have mostly worked for callers that had timed out; with "
                       "sharding_options::skips_late, they would recover by themselves",
                       {{"type", meter_->type}});
  }
  return false;
}

bool type_limits::skips(const detail::ask_state* ask, const detail::cell* entity) noexcept {
  return check(ask, [&] { return id_of_entity(*system_, entity); });
}

bool type_limits::skips(const shard_parcel& parcel) noexcept {
  return chosen_.skips_late && parcel.ask() != nullptr &&
         check(parcel.ask(), [&] { return parcel.entity(); });
}

void type_limits::refuse(const shard_parcel& parcel, overload_cause cause, errc failure) {
  const refusal_text text = text_of_refusal(cause);
  ++meter_->refused_asks;
  ++meter_->refusals.at(static_cast<std::size_t>(cause));
  detail::fail_with_reason(parcel.ask(), failure, text.reason);
  note_overload(text.effect, [&] { return parcel.entity(); });
}

bool type_limits::refuses_for_replay(const shard_parcel& parcel, const detail::ask_queue& asks,
                                     bool is_behind) {
  const duration wait = long_replay_line.expected_wait(asks.replay_ticket()) + asks.replay_work();
  if (wait <= (is_behind ? chosen_.wait_max : detail::replay_line::wait_in_mailbox_max)) {
    return false;
  }
  ++meter_->refused_asks;
  ++meter_->refusals.at(static_cast<std::size_t>(overload_cause::entity));
  detail::fail_for_replay(parcel.ask(), wait);
  note_overload("refuses asks, because it waits for its replay", [&] { return parcel.entity(); });
  return true;
}

// Requests with `exactly_once` have their own limit. The lookup of the peer takes a lock, so it
// happens only while some link is behind.
bool type_limits::is_link_behind(const shard_header& header,
                                 const detail::actor_handle* peer) const {
  const bool applies = chosen_.wait_max != duration() && is_plain_ask(header) && peer != nullptr;
  detail::node_link* const link = applies ? system_->node.load() : nullptr;
  return link != nullptr && link->behind_until_ns != 0 && now().count() < link->behind_until_ns &&
         link->is_behind(*peer);
}

void type_limits::note_slow_starts(const shard_parcel& parcel) {
  note_overload(text_of_refusal(overload_cause::start).effect, [&] { return parcel.entity(); });
}

template <class Message>
bool type_limits::charge(Message& message, std::size_t limit) {
  if (message.counted_in != nullptr) {
    return true;
  }
  const std::size_t bytes = std::max(message.bytes(), parcel_bytes_min);
  if (queued_bytes_ + bytes > limit) {
    if (system_ != nullptr) {
      log_limited(*system_, meter_->overflow_log, log_level::warning,
                  "256 MiB of messages wait for their shards, so another one is dropped",
                  {{"type", meter_->type}, {"id", message.entity()}});
    }
    return false;
  }
  queued_bytes_ += bytes;
  message.counted_in = &queued_bytes_;
  message.counted_bytes = bytes;
  return true;
}

// Repeated calls must not keep out the messages that have only one attempt. A load that fills the
// queues must not keep out the asks that a hand-off waits for.
bool type_limits::may_wait(shard_parcel& parcel, std::size_t queued) {
  if (parcel.is_repeated && queued >= waiting_max / 4) {
    return false;
  }
  return parcel.flush != 0 || charge(parcel, (is_blocking(parcel) ? 2 : 1) * queued_bytes_max);
}

bool type_limits::may_wait(detail::repeated_request& request) {
  return charge(request, (request.is_urgent ? 2 : 1) * queued_bytes_max);
}

}  // namespace casty::sharding
