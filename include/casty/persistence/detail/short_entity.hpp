/// @file
/// The typed shell of `behaviors::entity`: it calls a handler, and sends its result as the reply.
#pragma once

#include <array>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/meta/fields.hpp"
#include "casty/persistence/detail/entity_kind.hpp"
#include "casty/persistence/detail/entity_shell.hpp"
#include "casty/persistence/detail/shared_read.hpp"
#include "casty/persistence/detail/short_rules.hpp"
#include "casty/wire/detail/reply_member.hpp"

namespace casty::detail {

template <class State, class OnEvent, class OnCommand>
struct typed_code : entity_code {
  using commands = typename OnCommand::protocol;
  using events = typename OnEvent::protocol;
  using rules = short_rules<State, events, commands, typename OnCommand::types>;

  State initial_state;
  OnEvent on_event;
  OnCommand on_command;
};

/// Keeps a `reply_to` from the handler, so that no reply bypasses the commit. It returns to the
/// message in the end, where `command_batch` fails it after an exception.
template <class Reply>
class taken_reply {
 public:
  explicit taken_reply(reply_to<Reply>& field) noexcept
      : field_(&field), taken_(std::exchange(field, ignored)) {}
  taken_reply(const taken_reply&) = delete;
  taken_reply& operator=(const taken_reply&) = delete;
  ~taken_reply() { *field_ = std::move(taken_); }

  void tell(Reply&& reply) const { taken_.tell(std::move(reply)); }
  void fail(const error& failure) const { taken_.fail(failure); }

 private:
  reply_to<Reply>* field_;
  reply_to<Reply> taken_;
};

template <class Code>
class short_entity final
    : public entity_shell<typename Code::commands, typename Code::events, Code, short_event> {
  using shell = entity_shell<typename Code::commands, typename Code::events, Code, short_event>;
  using rules = typename Code::rules;
  using context = typename rules::context;
  using messages = messages_of<typename Code::commands>;

 public:
  short_entity(const entity_instance& instance, cell* self)
      : shell(static_cast<const Code&>(*instance.kind->code), self, instance.name,
              instance.kind->journal, instance.kind->commands_per_write),
        instance_(&instance) {}

  [[nodiscard]] static behavior_base start(const entity_instance& instance, cell* self) {
    return detail::serve_entity(short_entity(instance, self), self, messages{});
  }
  [[nodiscard]] static std::shared_ptr<entity_base> make_spare(const entity_instance& instance,
                                                               cell* self) {
    return detail::shared_entity(new short_entity(instance, self), [](entity_base* made) noexcept {
      delete static_cast<short_entity*>(made);
    });
  }

  template <class Message>
  [[nodiscard]] task<behavior<typename shell::inner>> handle(Message& message) {
    static constexpr command_handler handler = handler_of<Message>();
    return shell::as_typed(this->run(__builtin_addressof(message), handler));
  }

 private:
  template <class Message>
  using result_for = typename rules::template form<Message>::result;

  template <class Message>
  [[nodiscard]] static constexpr command_handler handler_of() noexcept {
    constexpr handler_form form = rules::template form<Message>::takes_context
                                      ? handler_form::hosted
                                      : handler_form::hosted_read;
    command_handler made{&decide<Message>, nullptr, true, form, nullptr, meta::type_name<Message>};
    if constexpr (wire::detail::replied_by_entity<Message, result_for<Message>>) {
      made.has_verdict = is_verdict<reply_of<Message>>;
      made.ask_of = [](const void* message) {
        return reply_access::ask_of(
            wire::detail::reply_member(*static_cast<const Message*>(message)));
      };
    }
    return made;
  }
  template <class... Messages>
  [[nodiscard]] static command_table table_of(meta::type_list<Messages...> listed) noexcept {
    static constexpr std::array<command_handler, sizeof...(Messages)> handlers{
        handler_of<Messages>()...};
    return {handlers, detail::reminder_readers(listed)};
  }

  // The context outlives the handler, because a function of `after_commit` may refer to it.
  class open_context {
   public:
    open_context(short_entity& entity, std::vector<stored_value>& records) noexcept
        : ctx_(::new(entity.context_storage()) context(entity, records)) {
      static_assert(sizeof(context) == 2 * sizeof(void*));
    }
    open_context(const open_context&) = delete;
    open_context& operator=(const open_context&) = delete;
    ~open_context() { ctx_->records_ = nullptr; }

    [[nodiscard]] context& get() const noexcept { return *ctx_; }

   private:
    context* ctx_;
  };

  template <class Message>
  static behavior_base decide(entity_base& base, void* command,
                              std::vector<stored_value>& records) {
    auto& self = static_cast<short_entity&>(base);
    Message& message = *static_cast<Message*>(command);
    const open_context opened(self, records);
    context& ctx = opened.get();
    if constexpr (is_watch<Message>) {
      detail::add_watcher(base, message.watcher);
    } else if constexpr (is_outcome<Message>) {
      if (detail::end_call(base, message.key)) {
        self.call(ctx, message);
      }
    } else if constexpr (!wire::detail::replied_by_entity<Message, result_for<Message>>) {
      self.call(ctx, message);
    } else {
      using reply_type = reply_of<Message>;
      // The message is bound as a constant, so that it may have bit fields.
      const auto& field = wire::detail::reply_member(std::as_const(message));
      using declared = std::conditional_t<wire::detail::has_constant_reply<Message>,
                                          const reply_to<reply_type>, reply_to<reply_type>>;
      const taken_reply<reply_type> asker(const_cast<declared&>(field));
      if constexpr (std::is_void_v<result_for<Message>>) {
        self.call(ctx, message);
        asker.tell(done{});
      } else if constexpr (is_result_of<result_for<Message>, reply_type>) {
        result<reply_type> made = self.call(ctx, message);
        if (made) {
          send_reply<reply_type>(asker, *std::move(made), base, records);
        } else {
          detail::fail_command(base, records, made.exception());
          asker.fail(made.exception());
        }
      } else if constexpr (meta::contains<messages, watched<Message>>) {
        const auto read = [&]() -> reply_type { return self.call(ctx, message); };
        asker.tell(detail::read_once(base, meta::index_of<messages, Message>, message, read));
      } else {
        send_reply<reply_type>(asker, self.call(ctx, message), base, records);
      }
    }
    return behavior_base(outcome::same);
  }

  template <class Reply>
  static void send_reply(const taken_reply<Reply>& asker, Reply reply,
                         [[maybe_unused]] entity_base& base,
                         [[maybe_unused]] std::vector<stored_value>& records) {
    if constexpr (is_verdict<Reply>) {
      if (reply.is_rejected()) {
        detail::reject_command(base, records);
      }
    }
    asker.tell(std::move(reply));
  }

  template <class Message>
  auto call(context& ctx, Message& message) const {
    using form = typename rules::template form<Message>;
    const auto& function = detail::handler_at<rules::plan::template position<Message>>(
        this->parts_->on_command.handler_pack);
    if constexpr (copies_entity_state<form, decltype(this->state_)>) {
      command_handler_copies_the_state<Message, decltype(this->state_)>::see();
    }
    if constexpr (std::is_void_v<typename form::parameter>) {
      if constexpr (form::takes_context) {  // `otherwise`
        return function.handler(ctx);
      } else if constexpr (requires { function.handler(); }) {
        return function.handler();
      }
    } else if constexpr (form::takes_context && form::takes_state) {
      return function(ctx, this->state_, std::move(message));
    } else if constexpr (form::takes_context) {
      return function(ctx, std::move(message));
    } else if constexpr (form::takes_state) {
      return function(this->state_, std::move(message));
    } else {
      return function(std::move(message));
    }
  }

  [[nodiscard]] const snapshot_policy& snapshots() const noexcept override {
    return instance_->kind->snapshots;
  }
  [[nodiscard]] command_table commands() const noexcept override { return table_of(messages{}); }
  [[nodiscard]] const entity_instance* instance() const noexcept override { return instance_; }
  void recovered() override {}

  const entity_instance* instance_;
};

}  // namespace casty::detail
