/// @file
/// The typed shell of event-sourced actors: it calls their handlers, and encodes their events.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <new>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "casty/core/behaviors.hpp"
#include "casty/core/detail/deferred_replies.hpp"
#include "casty/persistence/detail/entity_base.hpp"
#include "casty/persistence/detail/event_spelling.hpp"
#include "casty/persistence/detail/entity_handlers.hpp"
#include "casty/persistence/detail/journal_client.hpp"
#include "casty/persistence/detail/request_records.hpp"
#include "casty/persistence/detail/spare_records.hpp"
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
  using type = protocol<Messages..., recovery, end_of_batch, entity_call>;
};

template <class Commands, class Events, class Parts>
class entity final : public entity_base {
  using state_type = std::remove_cvref_t<decltype(std::declval<Parts&>().initial_state)>;
  using command_tag = command_state<state_type, Events, Commands>;
  using event_tag = event_state<state_type>;
  using command_plan =
      served_by<Commands, command_tag, typename decltype(Parts::on_command)::types>;
  using event_plan = served_by<Events, event_tag, typename decltype(Parts::on_event)::types>;
  using effect_type = effect<Events, Commands>;
  template <class Message>
  static constexpr bool has_draft =
      takes_command_context<Commands, command_tag,
                            typename command_plan::template handler<Message>>;

 public:
  using inner = typename recoverable_protocol<messages_of<Commands>>::type;

  entity(const Parts& parts, cell* self)
      : entity_base(self), parts_(&parts), ctx_(self), state_(parts.initial_state) {
    if (is_sharded()) {
      detail::begin_remembering(self);
    }
    if (parts.commands_per_write > 1) {
      use_batches(parts.commands_per_write, tag_in_protocol<end_of_batch>);
    }
  }
  entity(entity&&) = default;
  entity& operator=(entity&&) = default;
  ~entity() override {
    if (has_batches()) {
      write_last_batch();
    }
  }

  // All plain handlers share one coroutine, because each coroutine takes long to compile.
  template <class Message>
  [[nodiscard]] task<behavior<inner>> handle(Message& message) {
    using called = decltype(call(message));
    if constexpr (has_draft<Message>) {
      (void)messages();
    }
    if (has_batches()) [[unlikely]] {
      if constexpr (!is_task<called>) {
        return run_in_batch(&message, handler_of<Message>());
      } else if (has_open_batch()) {
        write_batch_before(detail::seal_with<Message>(
            detail::self_of(self()), tag_in_protocol<Message>,
            [&message](void* storage) { ::new (storage) Message(std::move(message)); }));
        return task_access::without_frame<behavior<inner>>();
      }
    }
    if constexpr (has_draft<Message>) {
      return run_in_batch(&message, handler_of<Message>());
    } else {
      return run(&message, &entity::start<Message>);
    }
  }

  // The one coroutine for all work that is compiled in the library.
  [[nodiscard]] task<behavior<inner>> conclude(task<void> started) {
    co_await started;
    co_return behavior_access::retype<inner>(take_next());
  }

 private:
  template <class Message>
  static constexpr auto tag_in_protocol =
      static_cast<std::uint16_t>(meta::index_of<messages_of<inner>, Message>);

  // Returns the task of a handler that is a coroutine. For another one, see `apply_all`.
  template <class Message>
  static auto start(entity_base& base, void* command, std::vector<stored_value>& records) {
    auto& self = static_cast<entity&>(base);
    Message& message = *static_cast<Message*>(command);
    if constexpr (is_task<decltype(self.call(message))>) {
      return self.call(message);
    } else if constexpr (has_draft<Message>) {
      auto result = self.call(message);
      self.check_draft();
      return self.apply_all(std::move(result), records);
    } else {
      return self.apply_all(self.call(message), records);
    }
  }
  template <class Message>
  static task<void> start_and_apply(entity_base& base, void* command,
                                    std::vector<stored_value>& records, behavior_base& next) {
    return static_cast<entity&>(base).apply_later(start<Message>(base, command, records), records,
                                                  next);
  }
  template <class Made>
  [[nodiscard]] task<void> apply_later(Made started, std::vector<stored_value>& records,
                                       behavior_base& next) {
    auto result = co_await started;
    check_draft();
    next = apply_all(std::move(result), records);
  }
  template <class Message>
  [[nodiscard]] static constexpr command_handler handler_of() noexcept {
    if constexpr (is_task<decltype(std::declval<entity&>().call(std::declval<Message&>()))>) {
      return {nullptr, &entity::start_and_apply<Message>};
    } else {
      return {&entity::start<Message>, nullptr};
    }
  }
  template <class... All>
  [[nodiscard]] static command_table table_of(meta::type_list<All...> messages) noexcept {
    static constexpr std::array<command_handler, sizeof...(All)> handlers{handler_of<All>()...};
    if constexpr (command_plan::has_command_context) {
      return {handlers, detail::reminder_readers(messages)};
    } else {
      return {handlers};
    }
  }

  // With a plain handler, the frame fits into a pooled block.
  template <class Made>
  [[nodiscard]] task<behavior<inner>> run(void* command,
                                          Made (*handler)(entity_base&, void*,
                                                          std::vector<stored_value>&)) {
    const request_scope request(is_sharded() ? self() : nullptr);
    if (!is_current()) {
      auto again = recover();  // the last command has failed
      co_await again;
    }
    if (request.has_id() && settle(request, command)) {
      co_return outcome::same;
    }
    const ask_reference asked(request.has_id() ? request.operations().ask_of(command) : nullptr);
    deferred_replies hold(self());
    behavior_base next(outcome::same);
    std::vector<stored_value> records;
    if constexpr (is_task<Made>) {
      auto started = handler(*this, command, records);
      auto result = co_await started;
      next = apply_all(std::move(result), records);
    } else {
      next = handler(*this, command, records);
    }
    if (!records.empty()) {
      auto pending_reply = begin_write(records, request, asked.get(), hold).outcome();
      result<journal_status> reply = co_await pending_reply;
      end_write(std::move(reply), hold);
    }
    hold.release();
    if (is_snapshot_due(parts_->snapshots.events)) {
      auto saving = save_snapshot();
      co_await saving;
    }
    if (next.operations() == nullptr) {
      co_return next.as_outcome();
    }
    if (is_sharded()) {
      detail::end_remembering(self());  // the actor is not event-sourced any more
    }
    co_return behavior_access::retype<inner>(std::move(next));
  }

  // Not inlined: the path without batches needs fewer registers.
  [[nodiscard, gnu::noinline]] task<behavior<inner>> run_in_batch(void* command,
                                                                  command_handler handler) {
    return conclude(add_to_batch(command, handler));
  }

  template <class Message>
  auto call(Message& message) {
    using handler = typename command_plan::template handler<Message>;
    const handler& function = detail::handler_at<command_plan::template position<Message>>(
        parts_->on_command.handler_pack);
    if constexpr (has_draft<Message>) {
      ctx_.entity_ = this;
    }
    return detail::call_handler<command_tag>(function, ctx_, std::as_const(state_), message);
  }

  // Encodes the events of a handler's result into `records`, applies them, and returns the next
  // behavior. Until the new events are durable, the state is not current. If persisting fails, the
  // entity recovers from the journal before its next command.
  template <class Then, class... Persisted>
  [[nodiscard]] behavior_base apply_all(persisted_events<Then, Persisted...> made,
                                        std::vector<stored_value>& records) {
    detail::reserve_records(records, sizeof...(Persisted));
    std::apply(
        [&](Persisted&... each) {
          (detail::add_record(records, each), ...);
          begin_change();
          (this->apply(each), ...);
        },
        made.events_);
    return behavior_base(std::move(made.next_.next));
  }
  template <class Result>
  [[nodiscard]] behavior_base apply_all(Result result, std::vector<stored_value>& records) {
    effect_type made(std::move(result));
    if (!made.events().empty()) {
      apply_events(made.events(), records);
    }
    return std::move(made).next();
  }
  void apply_events(std::vector<any_event<Events>>& events, std::vector<stored_value>& records) {
    detail::reserve_records(records, events.size());
    for (const any_event<Events>& each : events) {
      std::visit([&records](const auto& event) { detail::add_record(records, event); }, each);
    }
    begin_change();
    for (any_event<Events>& each : events) {
      std::visit([this](auto& event) { this->apply(event); }, each);
    }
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

  template <class... All>
  [[nodiscard]] bool replay_any(const stored_value& stored, std::uint64_t sequence,
                                meta::type_list<All...>) {
    if ((replay_as<All>(stored, sequence) || ...)) {
      return true;
    }
    const auto renamed =
        detail::respell_event(stored, spelled_events<All...>, unknown_events::fail);
    return renamed && replay_any(*renamed, sequence, meta::type_list<All...>{});
  }
  template <class Event>
  [[nodiscard]] bool replay_as(const stored_value& stored, std::uint64_t sequence) {
    if (!detail::is_stored_as<Event>(stored)) {
      return false;
    }
    bool has_skipped = false;
    Event event = detail::decode_event<Event>(stored, parts_->entity_id, sequence, &has_skipped);
    if (has_skipped) [[unlikely]] {
      become_partial(stored.type);
    }
    apply(event);
    return true;
  }

  [[nodiscard]] entity_settings settings() const noexcept override {
    return {parts_->entity_id, parts_->journal, parts_->snapshots};
  }
  [[nodiscard]] command_table commands() const noexcept override {
    return table_of(messages_of<Commands>{});
  }
  void recovered() override {
    if (parts_->after_recovery) {
      parts_->after_recovery(ctx_, state_);
    }
  }
  void reset_state() override { state_ = parts_->initial_state; }
  [[nodiscard]] bool replay(const stored_value& event, std::uint64_t sequence) override {
    return replay_any(event, sequence, messages_of<Events>{});
  }
  [[nodiscard]] const state_codec* codec() const noexcept override {
    if constexpr (wire::detail::storable<state_type>) {
      return &codec_of_state<state_type>;
    } else {
      return nullptr;
    }
  }
  [[nodiscard]] void* state() noexcept override { return std::addressof(state_); }

  const Parts* parts_;
  command_context<Commands> ctx_;
  state_type state_;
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
    return self.conclude(self.recover());
  }
};
template <class Entity>
struct serve_end_of_batch {
  task<behavior<typename Entity::inner>> operator()(actor_context<typename Entity::inner>&,
                                                    Entity& self, end_of_batch) const {
    return self.conclude(self.write_batch());
  }
};
template <class Entity>
struct serve_call {
  task<behavior<typename Entity::inner>> operator()(actor_context<typename Entity::inner>&,
                                                    Entity& self, const entity_call& call) const {
    return self.conclude(self.serve(call));
  }
};

template <class Entity, class... Messages>
[[nodiscard]] behavior<typename Entity::inner> serve_entity(Entity made,
                                                            meta::type_list<Messages...>) {
  return behaviors::with_state<typename Entity::inner>(
      std::move(made), serve_command<Entity, Messages>{}..., serve_recovery<Entity>{},
      serve_end_of_batch<Entity>{}, serve_call<Entity>{});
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
