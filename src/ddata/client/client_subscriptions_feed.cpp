// `client_subscriptions` follows the feeds of the shards, and delivers their entries.
#include <exception>

#include "ddata/client/client_subscriptions.hpp"

namespace casty::ddata {

std::optional<client_subscriptions::follow_request> client_subscriptions::begin_follow(
    std::uint32_t shard, duration now) {
  shard_follower& follower = shards_[shard];
  if (follower.active.empty() || follower.attempt != 0 || now < follower.retry_at) {
    return std::nullopt;
  }
  follower.attempt = ++last_attempt_;
  return follow_request{shard, follower.attempt, follower.revision};
}

void client_subscriptions::end_follow(const follow_request& sent, const result<data_replies>& reply,
                                      duration now) {
  shard_follower& follower = shards_[sent.shard];
  if (sent.attempt != follower.attempt) {
    return;
  }
  follower.attempt = 0;
  if (!reply || reply->refusal != 0) {
    follower.retry_at = now + duration::milliseconds(10);
    return;
  }
  try {
    read_entries(sent.shard, reply->bytes);
  } catch (const error& damaged) {
    interrupt_shard(sent.shard, damaged.what());
  }
}

void client_subscriptions::read_entries(std::uint32_t shard, std::string_view entries) {
  shard_follower& follower = shards_[shard];
  std::vector<subscription*> receivers;
  wire::type_label label;
  for (record_reader reader(entries); !reader.is_at_end();) {
    const record next = reader.next();
    const auto code = static_cast<feed_code>(next.code);
    const auto lacks_it = [&next](const subscription& each) {
      return each.state == step::active && each.seen < next.number;
    };
    if (code == feed_code::value || code == feed_code::erased) {
      for (subscription* const each : receivers) {
        if (lacks_it(*each)) {
          each->seen = next.number;
          deliver(*each,
                  code == feed_code::erased && each->target->keys != nullptr ? nullptr : &label,
                  next.value);
        }
      }
    } else if (code == feed_code::channel) {
      label = next.other.empty() ? wire::type_label() : label_in(next.other);
      receivers.clear();
      if (const auto found = follower.active.find(channel_view(next.key, next.value));
          found != follower.active.end()) {
        for (const auto& [claim, each] : found->second) {
          receivers.push_back(each);
        }
      }
    } else if (code == feed_code::gap) {
      if (const auto found = subscriptions_.find(next.count);
          found != subscriptions_.end() && lacks_it(found->second)) {
        interrupt(found->second, "this node is over 4 MiB or a minute behind the shard");
      }
    } else if (code == feed_code::end) {
      follower.revision = next.number;
    } else {
      interrupt_shard(shard, "its shard does not have the subscription any more");
    }
  }
}

void client_subscriptions::deliver(subscription& to, const wire::type_label* label,
                                   std::string_view value) {
  if (to.window->is_full()) {
    interrupt(to, "8 MiB of them wait in its mailbox");
    return;
  }
  const detail::actor_handle& actor = to.subscriber.actor;
  detail::data_change change{
      bytes_of(to.key), {.label = label, .value = bytes_of(value)}, to.follows_gap};
  try {
    to.window->post(actor, to.subscriber.seal(actor, change), to.key.size() + value.size());
    to.follows_gap = false;
    meter_->delivered.fetch_add(1, std::memory_order_relaxed);
    return;
  } catch (const std::exception& failed) {
    log_gap(to, failed.what());
  } catch (...) {
    log_gap(to, "decoding has thrown an unknown exception");
  }
  report_gap(to);
}

void client_subscriptions::log_gap(const subscription& broken, std::string_view reason) {
  meter_->log_gap(*system_, broken.target->id, any_ref(broken.subscriber.actor).path(), reason);
}

void client_subscriptions::report_gap(subscription& to) {
  const std::string& id = to.target->id;
  to.follows_gap = true;
  meter_->count_gap(*system_, id);
  if (to.subscriber.gaps_to) {
    const detail::actor_handle& actor = detail::ref_access::get(*to.subscriber.gaps_to);
    to.window->post(actor, detail::ref_access::seal(actor, messages_missed{id.substr(1)}),
                    id.size());
  }
}

}  // namespace casty::ddata
