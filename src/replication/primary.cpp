#include "replication/primary.hpp"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>
#include <variant>

#include "core/check.hpp"
#include "persistence/storage_host.hpp"
#include "replication/host_rules.hpp"

namespace casty::replication {

namespace {

// The first set of a shard waits for this time until the wanted stores have their copies.
constexpr duration first_set_timeout = duration::seconds(1);

// The marks of a loss are stored together with the record of the epoch.
stream_tail first_records(const stream_context& context, local_copy& own, shard_epoch stream) {
  const cluster::copy_row& row = context.view->shards[stream.shard].copies;
  const bool has_records = !is_blank(own.state());
  const bool is_partial = !is_complete(own.state()) || own.has_gaps();
  stream_tail tail(own.begin_epoch(stream.epoch));
  const auto add_mark = [&](std::string_view name) {
    streams::stream_record mark{streams::record_kind::snapshot, tail.end() + 1, stream.epoch, 1,
                                std::string(name)};
    mark.values.push_back({stored_type({"casty.mark", 1, "casty.mark/1*"}), {std::byte{0}}});
    tail.push(std::make_shared<const streams::stream_record>(std::move(mark)));
  };
  if (has_records && is_partial) {
    add_mark(detail::gaps_mark);
  }
  if (has_records && row.in_sync.empty() && row.lost_at != 0) {
    add_mark(detail::loss_mark);
  }
  return tail;
}

}  // namespace

primary::primary(stream_context& context, local_copy& own, shard_epoch stream)
    : context_(&context),
      own_(&own),
      stream_(stream),
      began_at_(context.tick),
      tail_(first_records(context, own, stream)),
      first_index_(tail_.end()),
      writes_(context, stream, tail_) {
  store_tail();
  review();
}

primary::~primary() {
  context_->host->set_ready(stream_.shard, 0);
  context_->host->refuse_reads(stream_.shard);
}

bool primary::has_caught_up(const follower& copy) const noexcept {
  return copy.is_streaming() &&
         copy.acknowledged() >= std::max(first_index_, own_->state().confirmed.index);
}

bool primary::may_add(store_id store) const {
  return context_->copies_min() < 2 ||
         may_enter_set(context_->hosts, context_->find(store)->address);
}

// For example a plain singleton under `[defaults.replication]`, on too few nodes.
bool primary::needs_no_copies() const {
  const auto is_present = [](const cluster::store_row& each) { return each.member != 0; };
  return !context_->names_journal && is_blank(own_->state()) &&
         (is_ready_ || static_cast<std::size_t>(std::ranges::count_if(
                           context_->view->stores, is_present)) < context_->copies_min());
}

set_facts primary::facts() {
  if (std::exchange(ranks_version_, context_->choice.version()) != context_->choice.version()) {
    ranks_ = context_->choice.ranks_for(context_->type, stream_.shard);
  }
  set_facts found{.self = context_->store,
                  .copies_wanted = std::size_t{context_->view->rules.replicas} + 1,
                  .copies_min = context_->copies_min(),
                  .ranks = ranks_,
                  .in_sync = context_->in_sync(stream_.shard),
                  .current = {context_->store}};
  for (const store_id each : found.in_sync) {
    const auto copy = followers_.find(each);
    if (context_->member_of(each) == 0) {
      found.absent.push_back(each);
    } else if (each != context_->store &&
               (copy == followers_.end() || !copy->second.is_lagging())) {
      found.current.push_back(each);
    }
  }
  for (const auto& [store, copy] : followers_) {
    if (copy.is_silent()) {
      found.silent.push_back(store);
    } else if (!has(found.in_sync, store) && has_caught_up(copy) && may_add(store)) {
      found.current.push_back(store);
    }
    if (context_->is_slow(copy.member())) {
      found.slow.push_back(store);
    }
  }
  std::ranges::sort(found.in_sync, std::greater(), [&](store_id each) {
    const auto copy = followers_.find(each);
    return std::tuple(!has(found.slow, each),
                      copy == followers_.end() ? 0 : copy->second.acknowledged(), each);
  });
  return found;
}

void primary::review() {
  std::erase_if(followers_, [this](const auto& each) {
    return context_->member_of(each.first) != each.second.member();
  });
  update_required();
  const set_facts found = facts();
  const set_plan plan = plan_set(found);
  if (should_propose(plan)) {
    propose(plan.in_sync);
  }
  has_all_copies_ = proposal_.empty() && plan.has_all_targets &&
                    found.current.size() == found.in_sync.size() &&
                    found.in_sync.size() >= found.copies_wanted;
  update_followers(plan.targets);
  const auto stays = [&](store_id each) {
    return has(found.ranks.eligible, each) && (each == found.self || has(found.in_sync, each));
  };
  const auto staying = static_cast<std::size_t>(std::ranges::count_if(found.current, stays));
  for (auto& [store, copy] : followers_) {
    copy.set_needed(staying < found.copies_min);
  }
  confirm();
  update_readiness();
  context_->host->schedule(stream_.shard);
}

bool primary::should_propose(const set_plan& plan) const {
  const std::vector<store_id>& in_sync = context_->in_sync(stream_.shard);
  // A smaller first set would make the shard depend on one store, although others have its records.
  if (in_sync.empty() && plan.in_sync.size() < context_->copies_min() && !needs_no_copies()) {
    return false;
  }
  // When all hosts leave, the set stays, so that any two of its files can continue.
  const auto stays = [this](const cluster::store_row& each) {
    return each.member != 0 && !has(context_->view->leaving, each.member);
  };
  if (context_->is_durable && context_->copies_min() > 1 && plan.in_sync.size() < in_sync.size() &&
      std::ranges::none_of(context_->view->stores, stays)) {
    return false;
  }
  return proposal_.empty() && plan.in_sync != in_sync &&
         (!in_sync.empty() || plan.has_all_targets ||
          context_->tick > began_at_ + ticks_in(first_set_timeout));
}

// The proposal follows a write, because the store list must be durable before it.
void primary::propose(const std::vector<store_id>& stores) {
  cluster::in_sync_change change{.shard = stream_.shard,
                                 .epoch = stream_.epoch,
                                 .version = context_->view->shards[stream_.shard].copies.version};
  for (const store_id each : stores) {
    change.stores.push_back({each, context_->member_of(each)});
  }
  context_->out.when_written.proposals.push_back(std::move(change));
  proposal_ = stores;
}

void primary::proposal_ended() {
  proposal_.clear();
  review();
}

bool primary::is_required(store_id store) const {
  return has(context_->in_sync(stream_.shard), store) || has(proposal_, store);
}

void primary::update_required() {
  for (auto& [store, copy] : followers_) {
    copy.set_required(is_required(store));
  }
}

void primary::update_followers(const std::vector<store_id>& targets) {
  std::erase_if(followers_, [&](const auto& each) {
    return !is_required(each.first) && !has(targets, each.first);
  });
  std::vector<store_id> stores = context_->in_sync(stream_.shard);
  can_confirm_ = stores.size() >= context_->copies_min();
  stores.insert(stores.end(), targets.begin(), targets.end());
  stores.insert(stores.end(), proposal_.begin(), proposal_.end());
  for (const store_id each : stores) {
    const member_id member = context_->member_of(each);
    can_confirm_ = can_confirm_ && member != 0;
    if (member != 0 && each != context_->store) {
      followers_.try_emplace(each, *context_, stream_, member);
    }
  }
  update_required();
}

void primary::confirm() {
  std::uint64_t reached = can_confirm_ ? durable_ : 0;
  for (const auto& [store, copy] : followers_) {
    reached = copy.is_awaited() ? std::min(reached, copy.acknowledged()) : reached;
  }
  if (reached < first_index_ || reached <= tail_.previous()) {
    return;
  }
  CASTY_CHECK(own_->state().confirmed.index < reached && reached <= tail_.end(),
              "the confirmed position grows, and stays within the stream");
  own_->confirm({stream_.epoch, reached});
  const std::size_t former_bytes = tail_.bytes();
  tail_.remove_to(reached);
  context_->written_bytes += former_bytes - tail_.bytes();
  const std::uint64_t former_end = tail_.end();
  writes_.confirmed(reached);
  if (!is_ready_ || tail_.end() != former_end) {
    update_readiness();
    context_->host->schedule(stream_.shard);
  }
}

void primary::update_readiness() {
  const bool has_copies =
      is_established() && context_->in_sync(stream_.shard).size() >= context_->copies_min();
  const bool is_ready = !is_stopped_ && (has_copies || needs_no_copies());
  if (std::exchange(is_ready_, is_ready) != is_ready) {
    context_->host->set_ready(stream_.shard, is_ready ? stream_.epoch : 0);
  }
}

void primary::written(std::uint64_t end) {
  durable_ = end;
  writes_.durable(end);
  confirm();
}

void primary::receive(store_id from, const note& received) {
  if (std::holds_alternative<copy_offer>(received.body)) {
    reply_to_offer(from);
    return;
  }
  const auto found = followers_.find(from);
  if (found == followers_.end() || found->second.round() != received.round) {
    return;
  }
  follower& copy = found->second;
  if (const auto* const ack = std::get_if<appended>(&received.body)) {
    copy.receive(*ack, tail_.end());
    confirm();
    if (proposal_.empty() && !is_required(from) && has_caught_up(copy) && may_add(from)) {
      review();
    } else if (!copy.is_streaming()) {
      context_->host->schedule(stream_.shard);
    }
  } else if (std::holds_alternative<out_of_step>(received.body)) {
    copy.interrupt();
    context_->host->schedule(stream_.shard);
  }
}

void primary::reply_to_offer(store_id from) {
  const bool are_all_current = std::ranges::all_of(
      followers_, [this](const auto& each) { return has_caught_up(each.second); });
  if (is_ready_ && has_all_copies_ && are_all_current && !followers_.contains(from)) {
    context_->out.send({context_->member_of(from),
                        {stream_.shard, stream_.epoch, ++last_round_, erase_copy{own_->state()}}});
  }
}

void primary::peer_lost(member_id member) {
  for (auto& [store, copy] : followers_) {
    if (copy.member() == member) {
      copy.interrupt();
      context_->host->schedule(stream_.shard);
    }
  }
}

void primary::take_page(std::uint64_t round, streams::stream_page&& page) {
  const auto found = std::ranges::find_if(
      followers_, [round](const auto& each) { return each.second.round() == round; });
  if (found != followers_.end()) {
    found->second.take_page(std::move(page), own_->state().confirmed);
    context_->host->schedule(stream_.shard);
  }
}

void primary::store_tail() {
  context_->out.when_written.marks.push_back({stream_, tail_.end()});
  own_->store(tail_.records_above(own_->state().end), tail_.end());
}

void primary::flush() {
  if (own_->state().end != tail_.end()) {
    store_tail();
  } else if (stores_confirmation_) {
    own_->store({}, tail_.end());
  }
  for (auto& [store, copy] : followers_) {
    if (copy.needs_round()) {
      copy.begin(++last_round_, own_->state());
    }
    copy.send(tail_, own_->state().confirmed, sends_confirmation_);
  }
  stores_confirmation_ = false;
  sends_confirmation_ = false;
}

bool primary::is_steady() const {
  const auto keeps_up = [this](const auto& each) {
    const auto& [store, copy] = each;
    return is_required(store) && copy.is_streaming() && !copy.is_lagging() &&
           !context_->is_slow(copy.member());
  };
  return is_ready_ && is_established() && ranks_version_ == context_->choice.version() &&
         std::ranges::all_of(followers_, keeps_up);
}

bool primary::is_idle() const {
  const auto has_all = [this](const auto& each) {
    return each.second.is_idle(own_->state().confirmed);
  };
  return writes_.empty() && own_->has_stored_confirmation() &&
         std::ranges::all_of(followers_, has_all) && was_steady_ && is_steady();
}

void primary::tick() {
  for (auto& [store, copy] : followers_) {
    copy.tick(durable_);
  }
  writes_.tick([this] {
    cluster::forget_advice advice;
    const std::string known = obstacle(advice);
    return known.empty() ? "a store is slow" : known + advice.text();
  });
  // A copy that has recovered between two ticks changes the plan, too.
  if (!std::exchange(was_steady_, is_steady()) || !was_steady_) {
    review();
  }
  stores_confirmation_ = true;
  sends_confirmation_ = true;
  context_->host->schedule(stream_.shard);
}

std::string primary::obstacle(cluster::forget_advice& advice) const {
  const std::vector<store_id>& in_sync = context_->in_sync(stream_.shard);
  std::vector<store_id> late;
  for (const store_id each : in_sync) {
    const auto copy = followers_.find(each);
    if (each != context_->store && (copy == followers_.end() || copy->second.is_lagging())) {
      late.push_back(each);
    }
  }
  const std::size_t serving = std::max<std::size_t>(in_sync.size() - late.size(), 1);
  if (serving >= context_->copies_min()) {
    return late.empty() ? "" : "the primary waits for " + context_->names_of(late);
  }
  if (context_->copies_min() == 2 && context_->hosts.has_floor() && !context_->has_min_acks) {
    const auto catches_up = [&](const auto& each) {
      return !has(in_sync, each.first) && !each.second.is_silent() && may_add(each.first);
    };
    const std::string reason = "a write needs two copies, but only the primary's is in sync; ";
    if (const auto next = std::ranges::find_if(followers_, catches_up); next != followers_.end()) {
      return reason + context_->names_of({next->first}) + " catches up";
    }
    const std::string remedy = absent_hosts_text(context_->hosts, *context_->view, advice);
    return reason + (late.empty() ? "" : "it lacks " + context_->names_of(late) + "; ") +
           (remedy.empty() ? "check the links and disks of the other hosts" : remedy);
  }
  const auto is_unlisted = [this](const auto& each) { return !may_add(each.first); };
  if (std::ranges::any_of(followers_, is_unlisted)) {
    return "a new host gets copies only when two earlier ones know it; " +
           absent_hosts_text(context_->hosts, *context_->view, advice);
  }
  return "min_acks is " + std::to_string(context_->copies_min() - 1) + ", but the shard has " +
         std::to_string(serving - 1) + " replicas in sync; " +
         (late.empty() ? "further nodes must host the type"
                       : "it lacks " + context_->names_of(late));
}

cluster::shard_report primary::report() const {
  cluster::shard_report current{.shard = stream_.shard};
  current.waits_for = obstacle(current.advice);
  if (current.waits_for.empty() && !is_ready_) {
    current.waits_for = "the primary begins its epoch";
  }
  for (const auto& [store, copy] : followers_) {
    const std::uint64_t known_end = copy.last_known_end().value_or(tail_.end());
    if ((!copy.is_streaming() || copy.is_lagging()) && known_end < tail_.end()) {
      current.lag[store] = tail_.end() - known_end;
    }
  }
  return current;
}

}  // namespace casty::replication
