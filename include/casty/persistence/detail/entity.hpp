/// @file
/// Implements event-sourced actors: recovery, handling one command at a time, and snapshots.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "casty/core/behaviors.hpp"
#include "casty/core/detail/deferred_replies.hpp"
#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/detail/entity_handlers.hpp"
#include "casty/persistence/detail/journal_client.hpp"
#include "casty/persistence/detail/request_records.hpp"
#include "casty/persistence/effect.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/runtime/context.hpp"

namespace casty::detail {

// An entity sends this message to itself; it is handled before all others.
struct recovery {};

template <class Messages>
struct recoverable_protocol;
template <class... Messages>
struct recoverable_protocol<meta::type_list<Messages...>> {
  using type = protocol<Messages..., recovery>;
};

template <class Commands, class Events, class Parts>
class entity {
  using state_type = std::remove_cvref_t<decltype(std::declval<Parts&>().initial_state)>;
  using command_tag = command_state<state_type, Events, Commands>;
  using event_tag = event_state<state_type>;
  using command_plan =
      served_by<Commands, command_tag, typename decltype(Parts::on_command)::types>;
  using event_plan = served_by<Events, event_tag, typename decltype(Parts::on_event)::types>;
  using effect_type = effect<Events, Commands>;

 public:
  using inner = typename recoverable_protocol<messages_of<Commands>>::type;

  entity(const Parts& parts, cell* self)
      : parts_(&parts),
        self_(self),
        ctx_(self),
        token_(detail::fencing_token_of(self)),
        state_(parts.initial_state) {
    if (token_ != nullptr) {
      detail::begin_remembering(self);
    }
  }

  // Restores the state from the newest snapshot and all events after it.
  [[nodiscard]] task<void> recover() {
    is_current_ = false;
    state_ = parts_->initial_state;
    requests_.clear();
    sequence_ = 0;
    if (token_ != nullptr) {
      auto pending_reply = ask<journal_status>([this](reply_to<journal_status> done) {
        parts_->journal->admit(writer(), std::move(done));
      });
      result<journal_status> reply = co_await pending_reply;
      (void)settled(std::move(reply), "becoming its writer");
    }
    if constexpr (wire::serializable<state_type>) {
      auto pending_reply = ask<snapshot_result>([this](reply_to<snapshot_result> done) {
        parts_->journal->load_snapshot(parts_->entity_id, std::move(done));
      });
      result<snapshot_result> reply = co_await pending_reply;
      const snapshot_result found = settled(std::move(reply), "loading a snapshot");
      if (found.newest) {
        auto restoring = restore(*found.newest);
        co_await restoring;
      }
    }
    if (snapshots_.empty() || snapshots_.back() != sequence_) {
      snapshots_.assign(sequence_ != 0 ? 1 : 0, sequence_);
    }
    last_snapshot_ = sequence_;
    for (bool has_more = true; has_more;) {
      auto pending_reply = ask<event_page>([this](reply_to<event_page> done) {
        parts_->journal->load(parts_->entity_id, sequence_, events_a_page, std::move(done));
      });
      result<event_page> reply = co_await pending_reply;
      has_more = replay(settled(std::move(reply), "loading events"));
    }
    is_current_ = true;
  }

  template <class Message>
  [[nodiscard]] task<behavior<inner>> handle(Message& message) {
    const request_scope request(token_ == nullptr ? nullptr : self_);
    if (!is_current_) {
      auto again = recover();  // the last command has failed
      co_await again;
    }
    if (request.has_id() && requests_.settle(request, &message, *token_)) {
      co_return outcome::same;
    }
    const ask_reference asked(request.has_id() ? request.operations().ask_of(&message) : nullptr);
    deferred_replies hold(self_);
    effect_type made(outcome::same);
    if constexpr (is_task<decltype(call(message))>) {
      auto started = call(message);
      auto result = co_await started;
      made = effect_type(std::move(result));
    } else {
      made = effect_type(call(message));
    }
    if (!made.events().empty()) {
      std::vector<stored_value> records = apply_all(made.events());
      if (request.has_id()) {
        const bool has_reply = hold.holds(asked.get());
        records.push_back(
            requests_.add(request.id(), has_reply ? request.operations().reply_in(asked.get())
                                                  : request_records::reply()));
      }
      const std::size_t count = records.size();
      hold.stop_deferring();  // on this thread, the journal may also send replies to other actors
      auto pending_reply = ask_to_persist(records);
      result<journal_status> reply = co_await pending_reply;
      if (!reply || reply->failed()) {
        hold.refuse(errc::persist_failed);
        (void)settled(std::move(reply), "persisting events");
      }
      sequence_ += count;
      is_current_ = true;
    }
    hold.release();
    if constexpr (wire::serializable<state_type>) {
      if (is_snapshot_due()) {
        auto saving = save_snapshot();
        co_await saving;
      }
    }
    behavior<inner> next = behavior_access::retype<inner>(std::move(made).next());
    if (token_ != nullptr && next.operations() != nullptr) {
      detail::end_remembering(self_);  // the actor is not event-sourced any more
    }
    co_return next;
  }

 private:
  template <class Reply, class Begin>
  [[nodiscard]] auto ask(Begin begin) {
    return detail::ask_journal<Reply>(self_, std::move(begin));
  }
  template <class Reply>
  [[nodiscard]] Reply settled(result<Reply>&& reply, std::string_view activity) {
    return detail::settled_reply(std::move(reply), {parts_->entity_id, sequence_, activity});
  }

  [[nodiscard]] auto ask_to_persist(std::vector<stored_value>& records) {
    return ask<journal_status>([&](reply_to<journal_status> done) {
      if (token_ == nullptr) {
        parts_->journal->persist(parts_->entity_id, sequence_, std::move(records), std::move(done));
      } else {
        parts_->journal->persist_as(writer(), parts_->entity_id, sequence_, std::move(records),
                                    std::move(done));
      }
    });
  }
  [[nodiscard]] journal_writer writer() const {
    return {token_->group, token_->epoch.load(std::memory_order_relaxed), token_->may_move};
  }

  template <class Message>
  auto call(Message& message) {
    using handler = typename command_plan::template handler<Message>;
    const handler& function = detail::handler_at<command_plan::template position<Message>>(
        parts_->on_command.handler_pack);
    return detail::call_handler<command_tag>(function, ctx_, std::as_const(state_), message);
  }

  // Until the new events are durable, the state is not current. If persisting fails, the entity
  // recovers from the journal before its next command.
  [[nodiscard]] std::vector<stored_value> apply_all(std::vector<any_event<Events>>& events) {
    std::vector<stored_value> records;
    records.reserve(events.size());
    for (const any_event<Events>& each : events) {
      records.push_back(
          std::visit([](const auto& event) { return stored_value::of(event); }, each));
    }
    is_current_ = false;
    for (any_event<Events>& each : events) {
      std::visit([this](auto& event) { this->apply(event); }, each);
    }
    return records;
  }
  template <class Event>
  void apply(Event& event) {
    using handler = typename event_plan::template handler<Event>;
    using form = typename described<Events, event_tag, handler>::shape;
    const handler& function =
        detail::handler_at<event_plan::template position<Event>>(parts_->on_event.handler_pack);
    if constexpr (form::takes_state) {
      state_ = function(std::move(state_), static_cast<typename form::parameter&&>(event));
    } else {
      state_ = function(static_cast<typename form::parameter&&>(event));
    }
  }

  // Returns false after the last page.
  [[nodiscard]] bool replay(const event_page& page) {
    if (page.events.empty() && page.last != sequence_) {
      detail::throw_gone(parts_->entity_id, sequence_, page.last);
    }
    if (!page.events.empty() && page.first != sequence_ + 1) {
      detail::throw_gap(parts_->entity_id, sequence_ + 1, page.first);
    }
    for (const stored_value& each : page.events) {
      replay(each, messages_of<Events>{});
      ++sequence_;
    }
    return sequence_ != page.last;
  }
  template <class... All>
  void replay(const stored_value& stored, meta::type_list<All...>) {
    if (!(replay_as<All>(stored) || ...) && !requests_.restore(stored)) {
      detail::throw_unknown_event(parts_->entity_id, sequence_ + 1, stored.type.label().name);
    }
  }
  template <class Event>
  [[nodiscard]] bool replay_as(const stored_value& stored) {
    if (!detail::is_stored_as<Event>(stored)) {
      return false;
    }
    Event event = detail::decode_event<Event>(stored, parts_->entity_id, sequence_ + 1);
    apply(event);
    return true;
  }

  // A snapshot with an outdated schema is ignored if all events still exist.
  [[nodiscard]] task<void> restore(const stored_snapshot& snapshot) {
    const bool is_outdated = !detail::holds_whole_state<state_type>(snapshot.state.type);
    if (is_outdated) {
      auto pending_reply = ask<event_page>([this](reply_to<event_page> done) {
        parts_->journal->load(parts_->entity_id, 0, 1, std::move(done));
      });
      result<event_page> reply = co_await pending_reply;
      const event_page page = settled(std::move(reply), "loading the first event");
      if (page.first == 1 && !page.events.empty() && page.last >= snapshot.sequence) {
        detail::log_ignored(ctx_.log(), outdated(snapshot));
        co_return;
      }
    }
    take_snapshot(snapshot, is_outdated);
  }
  void take_snapshot(const stored_snapshot& snapshot, bool is_outdated) {
    try {
      state_ =
          detail::decode_event<state_type>(snapshot.state, parts_->entity_id, snapshot.sequence);
    } catch (const error& failed) {
      if (failed.code() == errc::schema_mismatch) {
        detail::throw_without_events(outdated(snapshot));
      }
      throw;
    }
    sequence_ = snapshot.sequence;
    if (is_outdated) {
      detail::log_defaulted(ctx_.log(), outdated(snapshot));
    }
  }
  [[nodiscard]] outdated_snapshot outdated(const stored_snapshot& snapshot) const {
    return {parts_->entity_id, snapshot.sequence, snapshot.state.type.label(),
            wire::label_of<state_type>};
  }
  [[nodiscard]] bool is_snapshot_due() const noexcept {
    const std::uint64_t events = parts_->snapshots.events;
    return events != 0 && sequence_ - last_snapshot_ >= events;
  }
  // Recovery does not read records of requests before the snapshot, so they are stored again.
  [[nodiscard]] task<void> save_snapshot() {
    const std::uint64_t sequence = sequence_;
    std::vector<stored_value> records =
        token_ == nullptr ? std::vector<stored_value>() : requests_.stored(*token_);
    if (const std::size_t count = records.size(); count != 0) {
      auto pending_reply = ask_to_persist(records);
      result<journal_status> reply = co_await pending_reply;
      if (!reply || reply->failed()) {
        is_current_ = false;  // some records may have been written
        after_snapshot(reply, sequence);
        co_return;
      }
      sequence_ += count;
    }
    auto pending_reply = ask<journal_status>([this, sequence](reply_to<journal_status> done) {
      parts_->journal->save_snapshot(parts_->entity_id, {sequence, stored_value::of(state_)},
                                     std::max(parts_->snapshots.keep, 1U), std::move(done));
    });
    result<journal_status> reply = co_await pending_reply;
    after_snapshot(reply, sequence);
  }
  // If saving fails, the entity continues: all its events are in the journal.
  void after_snapshot(const result<journal_status>& reply, std::uint64_t sequence) {
    last_snapshot_ = sequence_;
    if (!reply || reply->failed()) {
      detail::log_snapshot_failure(ctx_.log(), {parts_->entity_id, sequence_, "saving a snapshot"},
                                   reply ? reply->detail : to_string(reply.error()));
      return;
    }
    // Other processes may have saved older snapshots, whose number is unknown. So only the newest
    // snapshot at the start, and later ones, are counted.
    const std::size_t keep = std::max(parts_->snapshots.keep, 1U);
    snapshots_.push_back(sequence);
    if (snapshots_.size() > keep) {
      snapshots_.erase(snapshots_.begin());
    }
    if (parts_->snapshots.deletes_events && snapshots_.size() == keep) {
      parts_->journal->delete_to(parts_->entity_id, snapshots_.front(), ignored);
    }
  }

  const Parts* parts_;
  cell* self_;
  actor_context<Commands> ctx_;
  std::shared_ptr<const fencing_token> token_;  // null: not an entity of a shard
  state_type state_;
  request_records requests_;
  std::uint64_t sequence_ = 0;
  std::uint64_t last_snapshot_ = 0;       // last snapshot that was saved, or failed to save
  std::vector<std::uint64_t> snapshots_;  // sequence numbers of the newest ones, at most `keep`
  bool is_current_ = false;               // the state matches the journal
};

template <class Entity, class Message>
struct serve_command {
  task<behavior<typename Entity::inner>> operator()(actor_context<typename Entity::inner>&,
                                                    Entity& self, Message&& message) const {
    return self.template handle<Message>(message);
  }
};
template <class Entity>
struct serve_recovery {
  task<behavior<typename Entity::inner>> operator()(actor_context<typename Entity::inner>&,
                                                    Entity& self, recovery) const {
    auto recovering = self.recover();
    co_await recovering;
    co_return outcome::same;
  }
};

template <class Entity, class... Messages>
[[nodiscard]] behavior<typename Entity::inner> serve_entity(Entity made,
                                                            meta::type_list<Messages...>) {
  return behaviors::with_state<typename Entity::inner>(
      std::move(made), serve_command<Entity, Messages>{}..., serve_recovery<Entity>{});
}

// Puts the recovery message at the front of the mailbox.
void recover_first(cell* self, std::uint16_t tag);

template <class Commands, class Events, class Parts>
[[nodiscard]] behavior<Commands> make_entity(const Parts& parts, actor_context<Commands>& ctx) {
  using made = entity<Commands, Events, Parts>;
  cell* self = ref_access::get(ctx.self()).actor;
  behavior<typename made::inner> serving =
      detail::serve_entity(made(parts, self), messages_of<Commands>{});
  recover_first(self, static_cast<std::uint16_t>(messages_of<Commands>::size));
  return behavior_access::retype<Commands>(std::move(serving));
}

}  // namespace casty::detail
