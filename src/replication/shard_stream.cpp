#include "replication/shard_stream.hpp"

#include <string>
#include <utility>
#include <variant>

#include "replication/fork_rules.hpp"

namespace casty::replication {

namespace {

constexpr duration request_interval = duration::seconds(1);

bool is_from_owner(const note_body& body) noexcept {
  return std::holds_alternative<append_records>(body) ||
         std::holds_alternative<begin_round>(body) || std::holds_alternative<state_request>(body) ||
         std::holds_alternative<erase_copy>(body) || std::holds_alternative<history_request>(body);
}

}  // namespace

std::uint64_t shard_stream::owned_epoch() const {
  if (!context_->is_open()) {
    return 0;
  }
  const cluster::shard_copies& row = context_->view->shards[shard_];
  const bool is_in_sync = row.copies.in_sync.empty() || has(row.copies.in_sync, context_->store);
  const bool is_owner = row.owner == context_->view->self && row.epoch >= copy_.promise();
  return is_owner && is_in_sync ? row.epoch : 0;
}

void shard_stream::end_ownership() {
  primary_.reset();
  promotion_.reset();
  epoch_ = 0;
  requested_at_ = 0;
  last_step_ = {};
  rival_ = 0;
  context_->host->schedule(shard_);
}

void shard_stream::review() {
  if (const std::uint64_t epoch = owned_epoch(); epoch != epoch_) {
    owned_at_ = promotion_ == nullptr ? context_->tick : owned_at_;
    end_ownership();
    epoch_ = epoch;
  }
  copy_.review();
  if (primary_ != nullptr) {
    review_rival();
    primary_->review();
  } else if (epoch_ != 0) {
    promote();
  }
  pass_early_admits();
}

bool shard_stream::may_request() {
  if (requested_at_ != 0 && context_->tick < requested_at_ + ticks_in(request_interval)) {
    return false;
  }
  requested_at_ = context_->tick;
  return true;
}

void shard_stream::request_recovery() {
  if (may_request()) {
    context_->out.recoveries.push_back({shard_, context_->view->shards[shard_].copies.version});
  }
}

// A recovery empties the set, and the next promotion takes the chosen history.
void shard_stream::review_rival() {
  const rival_history rival = rival_of(*context_, shard_);
  rival_ = rival.number;
  primary_->set_stopped(rival_ != 0);
  if (rival_ != 0 && (rival.is_ordered || is_blank(copy_.state()))) {
    copy_.choose({rival_, context_->view->shards[shard_].copies.version, copy_.state()});
    request_recovery();
  }
}

bool shard_stream::step_back() {
  const std::vector<store_id>& in_sync = context_->in_sync(shard_);
  for (std::size_t at = 0; context_->steps_back && at < in_sync.size(); ++at) {
    const member_id member = context_->member_of(in_sync[(at + shard_) % in_sync.size()]);
    if (member != 0 && member != context_->view->self && !context_->is_slow(member) &&
        !has(context_->view->leaving, member)) {
      primary_.reset();
      pass_early_admits();
      last_step_ = {.reason = "the store of its owner is slow, and another copy takes over"};
      if (may_request()) {
        context_->host->hand_off({shard_, epoch_}, member);
      }
      return true;
    }
  }
  return false;
}

void shard_stream::promote() {
  using enum promotion_step::action;
  const shard_epoch stream{shard_, epoch_};
  if (step_back()) {
    return;
  }
  // Other copies may have records of that epoch which the own store has failed to write.
  if (epoch_ == begun_epoch_) {
    last_step_ = {.reason = "a new epoch"};
    if (may_request()) {
      context_->host->release(stream, context_->view->self);
    }
    return;
  }
  if (promotion_ == nullptr) {
    if (context_->in_sync(shard_).empty()) {
      copy_.follow_choice();
    }
    promotion_ = std::make_unique<promotion>(*context_, copy_, stream, owned_at_);
  }
  last_step_ = promotion_->decide();
  if (last_step_.next == begin && copy_.salvage()) {
    last_step_ = promotion_->decide();
  }
  context_->host->schedule(shard_);
  if (last_step_.next == begin) {
    promotion_.reset();
    begun_epoch_ = epoch_;
    primary_ = std::make_unique<primary>(*context_, copy_, stream);
    review_rival();
  } else if (last_step_.next == accept_loss) {
    request_recovery();
  } else if (last_step_.next == hand_off && may_request()) {
    context_->host->hand_off(stream, last_step_.value);
  } else if (last_step_.next == raise_epochs && may_request()) {
    context_->host->raise_epochs(last_step_.value);
  }
}

void shard_stream::write(write_request&& request) {
  if (primary* const current = established();
      current != nullptr && current->epoch() == request.stream.epoch) {
    if (request.needs_only_place) {  // it shares the commit of the next write, or of the next tick
      context_->host->activate(shard_);
    } else {
      context_->host->schedule(shard_);
    }
    current->writes().add(std::move(request));
  } else if (request.record == nullptr) {
    early_admits_.push_back(std::move(request));
    pass_early_admits();
  } else {
    request.reply_to.tell(not_primary(request.stream));
  }
}

// The view is never behind an entity, because the replicator gets each change before the shards.
void shard_stream::pass_early_admits() {
  for (write_request& each : std::exchange(early_admits_, {})) {
    if (each.stream.epoch != epoch_ || (primary_ == nullptr && epoch_ == begun_epoch_)) {
      each.reply_to.tell(not_primary(each.stream));
    } else if (primary* const current = established()) {
      current->writes().add(std::move(each));
    } else {
      early_admits_.push_back(std::move(each));
    }
  }
}

void shard_stream::release(std::uint64_t epoch, member_id to) {
  release_ = {epoch, to, context_->tick + ticks_in(context_->ack_timeout)};
  continue_release();
}

// Only with `min_acks = 0` do entities have replies to writes that are not confirmed.
void shard_stream::continue_release() {
  if (!release_) {
    return;
  }
  primary* const current = established();
  if (current == nullptr || current->writes().empty() || context_->view->rules.min_acks != 0U ||
      context_->tick > release_->deadline) {
    context_->host->release({shard_, release_->epoch}, release_->to);
    release_.reset();
  }
}

void shard_stream::receive(member_id member, store_id from, note&& received) {
  if (is_from_owner(received.body)) {
    if (!copy_.accepts(received)) {
      return;
    }
    if (epoch_ != 0) {
      end_ownership();
      pass_early_admits();
    }
    copy_.receive(member, std::move(received));
  } else if (received.epoch != epoch_) {
    return;
  } else if (primary_ != nullptr) {
    primary_->receive(from, received);
    continue_release();
  } else if (auto* const reported = std::get_if<state_report>(&received.body);
             reported != nullptr && promotion_ != nullptr) {
    promotion_->receive(from, std::move(*reported));
    promote();
  }
}

void shard_stream::peer_lost(member_id member) {
  if (primary_ != nullptr) {
    primary_->peer_lost(member);
  }
}

void shard_stream::flush() {
  pass_early_admits();
  if (primary_ != nullptr) {
    primary_->flush();
  }
}

void shard_stream::tick() {
  if (primary_ != nullptr && !step_back()) {
    if (rival_ != 0) {
      review_rival();
    }
    primary_->tick();
  } else if (epoch_ != 0) {
    promote();
  } else if (context_->is_open() && context_->tick % idle_ticks == 0) {
    copy_.offer();
  }
  continue_release();
}

bool shard_stream::is_idle() const {
  return !release_ && early_admits_.empty() &&
         (epoch_ == 0 || (primary_ != nullptr && primary_->is_idle() && !report()));
}

std::optional<cluster::shard_report> shard_stream::report() const {
  if (epoch_ == 0) {
    return std::nullopt;
  }
  if (primary_ == nullptr) {
    return cluster::shard_report{
        shard_, last_step_.reason, last_step_.needs_recover, {}, last_step_.advice};
  }
  if (rival_ != 0) {
    return cluster::shard_report{
        shard_,
        "it has begun empty, but a node has its earlier events; both histories are kept. To return "
        "to the earlier one, run: casty cluster recover " +
            context_->type + " --keep " + std::to_string(rival_) + " (or --keep running)"};
  }
  if (primary_->is_ready() && !primary_->is_established() && early_admits_.empty()) {
    return std::nullopt;
  }
  cluster::shard_report current = primary_->report();
  if (current.waits_for.empty() && current.lag.empty()) {
    return std::nullopt;
  }
  return current;
}

}  // namespace casty::replication
