#include "replication/write_queue.hpp"

#include <algorithm>
#include <utility>

#include "persistence/numbers.hpp"

namespace casty::replication {

namespace {

constexpr std::uint64_t no_deadline = UINT64_MAX;
// The default time after which entities are passivated.
constexpr std::uint64_t idle_entity_ticks = ticks_in(duration::seconds(120));

bool needs_sequence(const write_request& request) noexcept {
  return request.record != nullptr && request.record->kind != streams::record_kind::snapshot;
}

}  // namespace

journal_status not_primary(shard_epoch stream) {
  return {errc::unavailable, "this node is not the primary of shard " +
                                 std::to_string(stream.shard) + " in epoch " +
                                 std::to_string(stream.epoch)};
}

write_queue::~write_queue() {
  for (const std::deque<open_reply>* const open : {&early_replies_, &replies_}) {
    for (const open_reply& each : *open) {
      each.reply_to.tell(not_primary(stream_));
    }
  }
  for (const waiting_write& each : waiting_) {
    each.request.reply_to.tell(not_primary(stream_));
  }
}

void write_queue::add(write_request&& request) {
  const std::uint64_t deadline =
      request.record == nullptr ? no_deadline : context_->tick + ticks_in(context_->ack_timeout);
  if (waiting_.empty() && try_append(request, deadline)) {
    return;
  }
  if (needs_sequence(request)) {
    (void)last_of(request.record->entity);  // the store reads the numbers of all waiting writes
  }
  waiting_.push_back({std::move(request), deadline});
}

std::optional<std::uint64_t>& write_queue::last_of(const std::string& entity) {
  const auto [known, is_new] = entities_.try_emplace(entity);
  if (is_new) {
    context_->out.lookups.push_back({stream_, entity});
  }
  known->second.is_used = true;
  return known->second.last;
}

bool write_queue::try_append(write_request& request, std::uint64_t deadline) {
  if (request.record != nullptr && !tail_->has_space_for(*request.record)) {
    return false;
  }
  std::uint64_t indexes = request.record == nullptr ? 0 : 1;
  if (needs_sequence(request)) {
    streams::stream_record& record = *request.record;
    std::optional<std::uint64_t>& last = last_of(record.entity);
    if (!last) {
      return false;
    }
    if (record.kind == streams::record_kind::deletion) {
      last = std::max(*last, request.may_skip ? record.number : 0);
      record.number = std::min(record.number, *last);
      indexes = record.number == 0 ? 0 : 1;
    } else if (record.number != *last) {
      request.reply_to.tell(
          detail::conflict_after(record.number, std::to_string(*last + 1) + " is the next"));
      return true;
    } else {
      indexes = record.values.size();
      *last += indexes;
    }
  }
  const bool is_paced = indexes != 0 && streams::may_be_large_deletion(*request.record) &&
                        !request.may_skip && context_->pace_deletion;
  if (indexes != 0) {
    request.record->index = tail_->end() + indexes;
    tail_->push(std::move(request.record));
  }
  if (tail_->empty() || request.needs_only_place) {
    request.reply_to.tell({});
  } else {
    const bool is_early = indexes != 0 && context_->view->rules.min_acks == 0U;
    (is_early ? early_replies_ : replies_)
        .push_back({tail_->end(), deadline, std::move(request.reply_to), is_paced});
  }
  return true;
}

void write_queue::advance() {
  while (!waiting_.empty() && try_append(waiting_.front().request, waiting_.front().deadline)) {
    waiting_.pop_front();
  }
}

void write_queue::reply_to_all(std::deque<open_reply>& replies, std::uint64_t index) {
  for (; !replies.empty() && replies.front().index <= index; replies.pop_front()) {
    if (replies.front().is_paced) {
      context_->pace_deletion(stream_.shard, replies.front().reply_to);
    } else {
      replies.front().reply_to.tell({});
    }
  }
}

void write_queue::confirmed(std::uint64_t index) {
  reply_to_all(replies_, index);
  advance();
}

// An entity that is not known has no unconfirmed record, so the store has its last number.
void write_queue::loaded(const std::string& entity, const event_page& page) {
  --open_loads_;
  std::optional<std::uint64_t>& last = entities_[entity].last;
  if (last) {
    return;
  }
  if (page.status.failed()) {
    entities_.erase(entity);
    std::erase_if(waiting_, [&](const waiting_write& each) {
      const bool fails = needs_sequence(each.request) && each.request.record->entity == entity;
      if (fails) {
        each.request.reply_to.tell(page.status);
      }
      return fails;
    });
  } else {
    last = page.last;
  }
  advance();
}

bool write_queue::has_expired() const noexcept {
  const auto is_due = [this](const auto& each) { return each.deadline < context_->tick; };
  return std::ranges::any_of(replies_, is_due) || std::ranges::any_of(early_replies_, is_due) ||
         std::ranges::any_of(waiting_, is_due);
}

void write_queue::expire(const std::string& obstacle) {
  const journal_status timeout{errc::unavailable,
                               "the write was not confirmed within ack_timeout: " + obstacle};
  const auto fails = [&](std::uint64_t deadline, const casty::reply_to<journal_status>& done) {
    if (deadline < context_->tick) {
      done.tell(timeout);
    }
    return deadline < context_->tick;
  };
  for (std::deque<open_reply>* const open : {&early_replies_, &replies_}) {
    std::erase_if(*open,
                  [&](const open_reply& each) { return fails(each.deadline, each.reply_to); });
  }
  std::erase_if(waiting_, [&](const waiting_write& each) {
    return fails(each.deadline, each.request.reply_to);
  });
  advance();
}

// An entity that was not used since the last scan has no record behind the end of that time.
void write_queue::forget_idle_entities() {
  if (context_->tick < scanned_at_ + idle_entity_ticks || open_loads_ != 0 ||
      tail_->previous() < scanned_end_) {
    return;
  }
  scanned_at_ = context_->tick;
  scanned_end_ = tail_->end();
  for (auto each = entities_.begin(); each != entities_.end();) {
    each = std::exchange(each->second.is_used, false) ? std::next(each) : entities_.erase(each);
  }
}

}  // namespace casty::replication
