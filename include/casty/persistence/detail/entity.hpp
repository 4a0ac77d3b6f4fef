/// @file
/// The typed shell of `event_sourced`: it calls the handlers of commands, and encodes their events.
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
#include "casty/core/request.hpp"
#include "casty/meta/fields.hpp"
#include "casty/persistence/detail/entity_handlers.hpp"
#include "casty/persistence/detail/entity_shell.hpp"
#include "casty/persistence/detail/spare_records.hpp"
#include "casty/persistence/effect.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/runtime/context.hpp"
#include "casty/wire/detail/reply_member.hpp"

namespace casty::detail {

// Returns `command_handler::ask_of`. The message is constant, so that it may have bit fields.
template <class Message>
[[nodiscard]] constexpr decltype(command_handler::ask_of) ask_finder() noexcept {
  if constexpr (request<Message>) {
    if constexpr (wire::derived_layout<Message> && wire::detail::has_reply_member<Message>) {
      return [](const void* message) {
        return reply_access::ask_of(
            wire::detail::reply_member(*static_cast<const Message*>(message)));
      };
    }
  }
  return nullptr;
}

template <class Commands, class Events, class Parts>
class entity final : public entity_shell<Commands, Events, Parts, event_state> {
  using shell = entity_shell<Commands, Events, Parts, event_state>;
  using shell::begin_change, shell::check_draft, shell::parts_, shell::state_;
  using state_type = typename shell::state_type;
  using command_tag = command_state<state_type, Events, Commands>;
  using command_plan =
      served_by<Commands, command_tag, typename decltype(Parts::on_command)::types>;
  using effect_type = effect<Events, Commands>;
  template <class Message>
  static constexpr bool has_draft =
      std::is_same_v<typename command_plan::template form<Message>::first,
                     command_context<Commands>&>;

 public:
  using inner = typename shell::inner;

  entity(const Parts& parts, cell* self)
      : shell(parts, self, parts.entity_id, parts.journal, parts.commands_per_write), ctx_(self) {
    constexpr std::size_t count = messages_of<Commands>::size;
    static_assert(tag_in_protocol<end_of_batch> == tag_of(own_message::end_of_batch, count) &&
                  tag_in_protocol<entity_call> == tag_of(own_message::entity_call, count));
  }
  entity(entity&&) = default;
  entity& operator=(entity&&) = default;
  ~entity() override = default;

  template <class Message>
  [[nodiscard]] task<behavior<inner>> handle(Message& message) {
    static constexpr command_handler handler = handler_of<Message>();
    if constexpr (is_task<decltype(call(message))>) {
      if (this->has_open_batch()) {
        this->write_batch_before(detail::seal_with<Message>(
            ref_access::get(ctx_.self()), tag_in_protocol<Message>,
            [&message](void* storage) { ::new (storage) Message(std::move(message)); }));
        return task_access::without_frame<behavior<inner>>();
      }
    }
    return shell::as_typed(this->run(&message, handler));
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
    using made = decltype(std::declval<entity&>().call(std::declval<Message&>()));
    if constexpr (is_task<made>) {
      return {nullptr, &entity::start_and_apply<Message>, has_draft<Message>, handler_form::older,
              detail::ask_finder<Message>()};
    } else if constexpr (!has_draft<Message> && std::is_convertible_v<made, behavior<Commands>>) {
      return {&entity::start<Message>, nullptr, false};
    } else {
      return {&entity::start<Message>, nullptr, has_draft<Message>, handler_form::older,
              detail::ask_finder<Message>()};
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

  template <class Message>
  auto call(Message& message) {
    using handler = typename command_plan::template handler<Message>;
    const handler& function = detail::handler_at<command_plan::template position<Message>>(
        parts_->on_command.handler_pack);
    if constexpr (has_draft<Message>) {
      ctx_.entity_ = this;
    }
    using form = typename command_plan::template form<Message>;
    actor_context<Commands>& ctx = has_draft<Message> || !form::takes_context ? ctx_ : lasting();
    if constexpr (copies_entity_state<form, decltype(state_)>) {
      command_handler_copies_the_state<Message, decltype(state_)>::see();
    }
    if constexpr (is_ignore<handler>) {
      return outcome::same;
    } else if constexpr (!is_result<typename form::result, Commands, command_tag>) {
      return detail::call_and_reply<form, outcome>(function, ctx, std::as_const(state_), message);
    } else {
      return detail::call_as<form>(function, ctx, std::as_const(state_), message);
    }
  }

  // Encodes the events of a handler's result into `records`, applies them, and returns the next
  // behavior.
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
  [[nodiscard]] const snapshot_policy& snapshots() const noexcept override {
    return parts_->snapshots;
  }
  [[nodiscard]] command_table commands() const noexcept override {
    return table_of(messages_of<Commands>{});
  }
  [[nodiscard]] std::uint32_t replay_version() const noexcept override {
    return parts_->replay_version;
  }
  void recovered() override {
    if (parts_->after_recovery) {
      parts_->after_recovery(lasting(), state_);
    }
  }

  // A later behavior may keep this context, but `ctx_` ends with the entity.
  [[nodiscard]] actor_context<Commands>& lasting() const {
    return detail::context_in_extension<Commands>(ref_access::get(ctx_.self()).actor);
  }

  command_context<Commands> ctx_;
};

template <class Commands, class Events, class Parts>
[[nodiscard]] behavior<Commands> make_entity(const Parts& parts, actor_context<Commands>& ctx) {
  cell* const self = ref_access::get(ctx.self()).actor;
  return behavior_access::retype<Commands>(
      detail::serve_entity(entity<Commands, Events, Parts>(parts, self), self,
                           messages_of<Commands>{}));
}

}  // namespace casty::detail
