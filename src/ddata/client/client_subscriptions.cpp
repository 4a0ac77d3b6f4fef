#include "ddata/client/client_subscriptions.hpp"

#include <algorithm>

namespace casty::ddata {

// These operations always have terms: see `op_code`.
operation client_subscriptions::operation_for(const subscription& source, op_code code) {
  return {.target = source.target,
          .code = code,
          .is_late = true,
          .shard = source.shard,
          .bytes = terms_fields().bytes() +
                   encoded({code_of(code), source.claim, 0,
                            flags_of(source.state == step::renewing), source.key}),
          .claim = code == op_code::subscribe ? source.claim : 0};
}

std::vector<client_subscriptions::subscription*> client_subscriptions::find(
    const detail::actor_handle& actor, const channel_name& name) const {
  std::vector<subscription*> found;
  if (const auto known = actors_.find(detail::actor_key_of(actor)); known != actors_.end()) {
    for (auto [each, end] = known->second.equal_range(name); each != end; ++each) {
      found.push_back(each->second);
    }
  }
  return found;
}

void client_subscriptions::submit(operation&& request, const detail::data_subscriber& subscriber) {
  const channel_name name(request.target->id, request.bytes);
  const auto with_reply = [&request](operation made) {
    made.reply = std::move(request.reply);
    made.deadline = request.deadline;
    return made;
  };
  if (request.code == op_code::unsubscribe) {
    for (subscription* const each : find(subscriber.actor, name)) {
      lanes_->add(with_reply(remove(*each)));
    }
    request.reply.give({});
    return;
  }
  subscription& added =
      subscriptions_
          .emplace(request.claim, subscription{request.claim, request.target, name.second,
                                               request.shard, subscriber, request.deadline})
          .first->second;
  inactive_[added.claim] = &added;
  auto& of_actor = actors_[detail::actor_key_of(subscriber.actor)];
  added.window =
      of_actor.empty() ? std::make_shared<mailbox_window>() : of_actor.begin()->second->window;
  of_actor.emplace(name, &added);
  meter_->actors = subscriptions_.size();
  detail::watch(client_.actor, subscriber.actor,
                detail::ref_access::seal(client_, subscriber_stopped{subscriber.actor}), nullptr);
  operation first = with_reply(operation_for(added, op_code::subscribe));
  added.target->keys == nullptr ? lanes_->add(std::move(first)) : gates_->pass(std::move(first));
}

void client_subscriptions::receive(operation& sent, const record& reply, duration now) {
  const auto found = subscriptions_.find(sent.claim);
  const auto has_begun = [](const subscription* each) { return each->state != step::beginning; };
  if (reply.code == code_of(reply_code::failed)) {
    sent.fail(failure_in(reply.number), reply.value);
    if (found != subscriptions_.end() && has_begun(&found->second)) {
      interrupt(found->second, reply.value);
      found->second.due = now + duration::seconds(1);
    } else if (found != subscriptions_.end()) {
      remove(found->second);
    }
    return;
  }
  if (found == subscriptions_.end()) {  // its `unsubscribe` may have overtaken it at the gates
    lanes_->add(
        operation_for({sent.claim, sent.target, {}, sent.shard, {}, {}}, op_code::unsubscribe));
    sent.reply.give({.number = 1});
    return;
  }
  subscription& begun = found->second;
  if (std::exchange(begun.is_doubtful, false)) {
    lanes_->add_first(std::move(sent));
  } else if (!has_begun(&begun) &&
             (!sent.reply.is_open() ||
              std::ranges::any_of(find(begun.subscriber.actor, begun.name()), has_begun))) {
    lanes_->add_first(remove(begun));
    sent.reply.give({});
  } else {
    activate(begun, reply);
    sent.reply.give({.number = 1});
  }
}

// If the reply to a `follow` has overtaken this one, the client requests those entries again.
void client_subscriptions::activate(subscription& begun, const record& reply) {
  shard_follower& follower = shards_[begun.shard];
  begun.seen = reply.number;
  if (follower.active.empty() || begun.seen < follower.revision) {
    follower.revision = begun.seen;
    follower.attempt = 0;
    lanes_->mark_changed(begun.shard);
  }
  follower.active[begun.name()].insert(inactive_.extract(begun.claim));
  if (std::exchange(begun.state, step::active) == step::renewing) {
    report_gap(begun);
  }
  if (begun.target->keys != nullptr) {
    wire::type_label label;
    deliver(begun, outcome_of(*begun.target, reply, label).label, reply.value);
  }
}

void client_subscriptions::deactivate(subscription& ended) {
  if (std::exchange(ended.state, step::interrupted) == step::active) {
    auto& active = shards_[ended.shard].active;
    const auto channel = active.find(ended.name());
    inactive_.insert(channel->second.extract(ended.claim));
    if (channel->second.empty()) {
      active.erase(channel);
    }
  }
}

void client_subscriptions::interrupt(subscription& broken, std::string_view reason) {
  log_gap(broken, reason);
  deactivate(broken);
  broken.due = {};
}

void client_subscriptions::interrupt_shard(std::uint32_t shard, std::string_view reason) {
  while (!shards_[shard].active.empty()) {
    interrupt(*shards_[shard].active.begin()->second.begin()->second, reason);
  }
}

operation client_subscriptions::remove(subscription& ended) {
  deactivate(ended);
  inactive_.erase(ended.claim);
  const auto actor = actors_.find(detail::actor_key_of(ended.subscriber.actor));
  actor->second.erase(std::find_if(actor->second.lower_bound(ended.name()), actor->second.end(),
                                   [&](const auto& each) { return each.second == &ended; }));
  if (actor->second.empty()) {
    actors_.erase(actor);
    detail::unwatch(client_.actor, ended.subscriber.actor);
  }
  const auto removed = subscriptions_.extract(ended.claim);
  meter_->actors = subscriptions_.size();
  return operation_for(removed.mapped(), op_code::unsubscribe);
}

void client_subscriptions::receive(const subscriber_stopped& stopped) {
  for (const auto key = detail::actor_key_of(stopped.actor); actors_.contains(key);) {
    lanes_->add(remove(*actors_.at(key).begin()->second));
  }
}

void client_subscriptions::review(duration now) {
  for (auto next = inactive_.begin(); next != inactive_.end();) {
    subscription& each = *(next++)->second;
    if (now >= each.due && each.state == step::beginning) {
      lanes_->add(remove(each));
    } else if (now >= each.due && each.state == step::interrupted && each.window->is_half_empty()) {
      each.state = step::renewing;
      each.is_doubtful = false;
      lanes_->add(operation_for(each, op_code::subscribe));
    }
  }
  for (std::uint32_t shard = 0; shard < shards_.size(); ++shard) {
    if (!shards_[shard].active.empty() && shards_[shard].attempt == 0) {
      lanes_->mark_changed(shard);
    }
  }
}

void client_subscriptions::set_loss(std::uint32_t shard, std::uint64_t loss) {
  if (loss > shards_[shard].loss) {
    shards_[shard].loss = loss;
    interrupt_shard(shard, "its shard has lost all in-sync copies");
    for (const auto& [claim, each] : inactive_) {
      each->is_doubtful = each->is_doubtful || each->shard == shard;
    }
  }
}

void client_subscriptions::lose_all(bool has_left) {
  for (auto next = subscriptions_.begin(); next != subscriptions_.end();) {
    if (subscription& each = (next++)->second; has_left || each.state == step::beginning) {
      remove(each);
    } else {
      interrupt(each, "this node was removed from its cluster");
    }
  }
  std::ranges::fill(shards_, shard_follower());
}

}  // namespace casty::ddata
