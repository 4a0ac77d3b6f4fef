#include "persistence/messages/entity_waker.hpp"

#include <algorithm>
#include <new>

#include "casty/persistence/detail/entity_base.hpp"
#include "casty/runtime/context.hpp"
#include "persistence/messages/stored_trace.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

void fail_task(const void* message, errc failure) {
  static_cast<const entity_call*>(message)->call->fail(failure);
}

class list_waker final : public entity_waker {
 public:
  list_waker(const entity_log& log, message_records& records, const wake_host& list) noexcept
      : entity_waker(log, records), list_(&list) {}

  [[nodiscard]] const wake_host* shard() const noexcept override { return list_; }
  [[nodiscard]] wall_ms next_work() const noexcept override {
    return std::min(entity_waker::next_work(), records().next_attempt());
  }
  // A message may be old because its cluster was down. Its first attempts fail easily, while nodes
  // start and shards move, so only the failures since the last such change count.
  [[nodiscard]] wall_ms earliest_failure() const noexcept override {
    return list_->backoff_since();
  }

  void check_wake_ups() const override { list_->check_journal(log().named_journal()); }
  void check_erasure() const override {
    check_wake_ups();
    list_->check_projections();
  }
  void check_outbox() const override {
    check_wake_ups();
    if (may_lose_commits()) {
      throw error(errc::bad_argument, "an outbox needs replication.min_acks of at least 1");
    }
  }
  [[nodiscard]] bool may_lose_commits() const noexcept override {
    return list_->may_lose_commits();
  }

  void recovered() override {
    if (next_work() != never_due) {
      list_->found_work(self());
    }
  }
  void committed() override { continue_work(); }
  void continue_work() override {
    if (records().deliveries().empty() || is_paused()) {
      return;
    }
    for (const stored_delivery* const each : records().take_attempts(now(), earliest_failure())) {
      if (each->message.trace_bytes() != 0 && now() - each->added_at > traced_lateness_max) {
        stored_delivery late = *each;
        drop_trace(late.message);
        list_->send(self(), late);
      } else {
        list_->send(self(), *each);
      }
    }
  }
  void erased() const override { list_->erased(self()); }

 private:
  [[nodiscard]] actor_handle self() const noexcept { return self_of(log().actor()); }

  const wake_host* list_;
};

class timer_waker final : public entity_waker {
 public:
  timer_waker(const entity_log& log, message_records& records, std::size_t commands) noexcept
      : entity_waker(log, records), commands_(commands) {}
  // A later behavior of the actor has no handler for the timer.
  ~timer_waker() override {
    (void)cancel_timer(log().actor(), own_timer_key);
    if (records().erased_at() != 0) {
      logger(system_of(log().actor()), log().actor())
          .warning("an erased actor ends before its data is deleted; its next start does that");
    }
  }

  void check_outbox() const override {
    throw error(errc::bad_argument, "only a sharded entity or a singleton has an outbox");
  }

  [[nodiscard]] wall_ms earliest_failure() const noexcept override { return backoff_since_; }

  // If this process has not seen a failure, it may be a new program that can handle the reminder.
  void recovered() override {
    const stuck_reasons& seen = system_of(log().actor())->measures.stuck_work;
    const bool retries = std::ranges::any_of(records().reminders(), [&](const auto& each) {
      return each.second.retry_at != 0 &&
             seen.find({log().id(), item_of_reminder(each.first)}).empty();
    });
    backoff_since_ = retries ? now() : backoff_since_;
    wake_by(retries ? now() : next_work());
  }
  void work_begins() override { wake_by(now() + retry_pause_min); }
  void committed() override { wake_by(next_work()); }
  void continue_work() override {
    wake_by(never_due);
    wake_by(next_work());
  }

 private:
  // An earlier timer stays. Otherwise each write of a busy actor would cancel an expired one.
  void wake_by(wall_ms due) {
    cell* const actor = log().actor();
    if (due == never_due) {
      (void)cancel_timer(actor, own_timer_key);
      return;
    }
    const duration delay_min = duration::milliseconds(is_paused() ? retry_pause_min : 0);
    const duration delay = std::max(duration::milliseconds(due) - wall_time_of(actor), delay_min);
    const duration deadline = system_of(actor)->now() + delay;
    if (has_timer(actor, own_timer_key) && expires_at_ <= deadline) {
      return;
    }
    expires_at_ = deadline;
    const actor_handle self = self_of(actor);
    set_timer(actor, {own_timer_key, self, seal_task(self, commands_, {}), nullptr, delay});
  }

  std::size_t commands_;
  wall_ms backoff_since_ = 0;
  duration expires_at_;
};

}  // namespace

envelope* seal_task(const actor_handle& entity, std::size_t commands,
                    std::shared_ptr<const open_task> posted) {
  return seal_with<entity_call>(
      entity, tag_of(own_message::entity_call, commands),
      [&](void* storage) { ::new (storage) entity_call{std::move(posted)}; });
}

void post_task(const actor_handle& entity, std::shared_ptr<const open_task> posted,
               bool is_urgent) {
  static constexpr request_operations operations{&operations_of<entity_call>, &fail_task};
  const std::size_t commands = posted->readers.size();
  // A sender has one open delivery at a time. Behind a backlog, it would not get its share.
  // Likewise, an attempt would keep its slot while it waits.
  const auto post = is_urgent || posted->is_queued_work() || posted->is<attempt_task>()
                        ? post_identified_first
                        : post_identified;
  post({{}, &operations}, seal_task(entity, commands, std::move(posted)));
}

duration wall_time_of(cell* actor) noexcept { return system_of(actor)->shared_wall_time(); }

std::unique_ptr<entity_waker> entity_waker::of(const entity_log& log, message_records& records,
                                               std::size_t commands) {
  if (const auto& token = fencing_token_of(log.actor())) {
    return std::make_unique<list_waker>(log, records, storage_of(*token).wakes());
  }
  return std::make_unique<timer_waker>(log, records, commands);
}

const message_limits& entity_waker::limits() const noexcept {
  static constexpr message_limits defaults;
  return shard() == nullptr ? defaults : shard()->limits();
}

wall_ms entity_waker::next_work() const noexcept {
  const wall_ms due = records_->earliest_reminder();
  const bool waits = log_->is_frozen() || !erasure_obstacle_.empty();
  return records_->can_finish_erasure() ? std::min(due, now() + (waits ? retry_pause_min : 0))
                                        : due;
}

}  // namespace casty::detail
