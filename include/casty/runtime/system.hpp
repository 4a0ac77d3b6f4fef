/// @file
/// `actor_system`: owns the actors of a process, and the workers that run them.
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/core/detail/type_key.hpp"
#include "casty/meta/copyable.hpp"
#include "casty/runtime/ask.hpp"
#include "casty/runtime/context.hpp"
#include "casty/runtime/detail/fan_out_entry.hpp"
#include "casty/runtime/events.hpp"
#include "casty/runtime/log.hpp"
#include "casty/runtime/options.hpp"
#include "casty/runtime/platform.hpp"
#include "casty/runtime/termination.hpp"
#include "casty/runtime/timers.hpp"

namespace casty {

class actor_system;

namespace detail {

// These macros of libstdc++ change the layout of standard types, so a program needs the setting of
// the library. Otherwise the linker misses one of these names.
#ifdef _GLIBCXX_DEBUG
#define CASTY_STANDARD_LAYOUT library_built_with_GLIBCXX_DEBUG
#elif defined(_GLIBCXX_USE_CXX11_ABI) && !_GLIBCXX_USE_CXX11_ABI
#define CASTY_STANDARD_LAYOUT library_built_without_GLIBCXX_USE_CXX11_ABI
#else
#define CASTY_STANDARD_LAYOUT library_built_with_CXX11_ABI_and_without_GLIBCXX_DEBUG
#endif
extern const char CASTY_STANDARD_LAYOUT;
[[gnu::used]] inline const char* const required_standard_layout = &CASTY_STANDARD_LAYOUT;

[[nodiscard]] system_services* services_of(actor_system& system) noexcept;
// Spawns an actor of casty itself, on the first worker, which also handles the network. A proxy has
// the path of its remote actor. The configuration does not apply.
[[nodiscard]] actor_handle spawn_internal(system_services* system, behavior_base&& first,
                                          std::string_view path, const spawn_options& options);
[[nodiscard]] actor_handle spawn_top(system_services* system, behavior_base&& first,
                                     std::string_view name, const spawn_options& options);

// Makes an actor available to lookups of other nodes, if the system is a node. `protocol` is the
// identity of its protocol, which does not instantiate the code that sends the messages.
void publish_actor(system_services* system, const actor_handle& actor, const void* protocol);

// `casty/cluster.hpp` declares a better overload, with which other nodes can send messages of the
// protocol. `spawn` finds it in any order of the includes, because overloads are resolved at the
// end of the file.
template <class Protocol>
struct protocol_tag {};
struct any_protocol {
  template <class Protocol>
  any_protocol(protocol_tag<Protocol> /*protocol*/) noexcept {}
};
inline void register_protocol(any_protocol /*protocol*/) noexcept {}

// Warns if the program runs with the address sanitizer, and casty does not annotate its containers.
bool check_container_annotations() noexcept;
#if defined(_GLIBCXX_SANITIZE_VECTOR) || defined(_LIBCPP_VERSION)
inline const bool are_annotations_consistent = check_container_annotations();
#endif

}  // namespace detail

/// Runs actors on worker threads. A process may have several actor systems.
///
/// @thread  All functions may be called from any thread. Blocking functions throw
///          `errc::would_block` on threads that run actors.
class actor_system {
 public:
  /// @throws  `casty::error` with bad_name or bad_argument; std::system_error if a thread cannot be
  ///          created.
  explicit actor_system(const system_options& options = {});
  explicit actor_system(std::string_view name) : actor_system(system_options{.name = name}) {}
  explicit actor_system(const char* name) : actor_system(std::string_view(name)) {}
  /// Creates a system from a configuration: `actor_system system(casty::load_config())`.
  explicit actor_system(shared_configuration from)
      : actor_system(system_options{.config = std::move(from)}) {}
  /// Creates a system on another platform, for tests. `options.workers` must be 0.
  actor_system(const system_options& options, const platform& platform);

  /// Waits until the actors have finished their work, stops them, children first, and waits until
  /// they have stopped. The limit for the whole is `options.shutdown_deadline`. The log names the
  /// actors that have not stopped in time.
  ~actor_system();

  actor_system(const actor_system&) = delete;
  actor_system& operator=(const actor_system&) = delete;

  [[nodiscard]] std::string_view name() const noexcept;

  /// Starts an actor without a parent. New actors start on the workers in turn, or in blocks if one
  /// handler spawns many, and may migrate later. If the system is a node, other nodes can look up
  /// the actor by its name: see `clustered_actor_system`.
  ///
  /// @param name  Unique among running actors without a parent; see `actor_context::spawn`.
  /// @throws      `casty::error` with name_taken or system_terminated. With bad_behavior
  ///              if `first` is `same`, `unhandled` or `restart`. With unavailable if the thread of
  ///              a blocking actor cannot be started.
  template <class Protocol>
  actor_ref<Protocol> spawn(behavior<Protocol> first, std::string_view name,
                            const spawn_options& options = {}) {
    register_protocol(detail::protocol_tag<Protocol>{});
    const detail::actor_handle made = detail::spawn_top(services_, std::move(first), name, options);
    if (!name.empty()) {
      detail::publish_actor(services_, made, detail::identity_of<Protocol>());
    }
    return detail::ref_access::make<Protocol>(made);
  }
  /// The same without a name. No other node can look up the actor, so casty does not examine
  /// whether its messages can be serialized.
  template <class Protocol>
  actor_ref<Protocol> spawn(behavior<Protocol> first, const char (& /*no_name*/)[1] = "",
                            const spawn_options& options = {}) {
    return detail::ref_access::make<Protocol>(
        detail::spawn_top(services_, std::move(first), {}, options));
  }

  /// The same with options: `spawn(first, {.mailbox = {.capacity = 100}})`.
  template <class Protocol>
  actor_ref<Protocol> spawn(behavior<Protocol> first, const spawn_options& options) {
    return spawn(std::move(first), "", options);
  }

  /// Completes when the actor has stopped, like a watch: `system.when_stopped(job).get()`. The
  /// future has no timeout, unless `within` sets one.
  [[nodiscard]] future<terminated> when_stopped(const any_ref& actor);

  /// Stops an actor, like `actor_context::stop`.
  template <class Protocol>
  void stop(const actor_ref<Protocol>& actor) {
    detail::request_stop(detail::ref_access::get(actor));
  }

  /// Sends a request to `ref`, and returns the pending reply. The request is a `Message`,
  /// constructed from `fields` and from a `reply_to`, which is inserted at its position.
  /// `ref` is an `actor_ref` or an `entity_ref`.
  template <class Message, template <class> class Ref, class Protocol, class... Fields,
            detail::if_can_ask<Message, Protocol> = 0>
  auto ask(const Ref<Protocol>& ref, Fields&&... fields) {
    return detail::ask_with_fields<future, Message>(services_, ref,
                                                    std::forward<Fields>(fields)...);
  }
  /// Sends the request that `make` returns. `make` receives the `reply_to` as its argument.
  template <class Protocol, class Make, detail::if_takes_reply<Make> = 0>
  auto ask(const actor_ref<Protocol>& ref, Make make) {
    return detail::ask_with_lambda<future>(services_, ref, make);
  }
  /// The same for an `entity_ref`. For a `sharded_ref`, `make` returns a `shard_envelope`.
  template <class Ref, class Make, class = detail::entity_protocol_of<Ref>,
            detail::if_takes_reply<Make> = 0>
  auto ask(const Ref& ref, Make make) {
    return ref.template ask_with_lambda_from<future>(services_, make);
  }
  template <class MessageNeedsExactlyOneReplyTo, template <class> class Ref, class Protocol,
            class... Fields, detail::if_no_request<MessageNeedsExactlyOneReplyTo, Protocol> = 0>
  future<detail::no_reply_type> ask(const Ref<Protocol>& ref, Fields&&...) = delete;
  template <class RequestNotInProtocol, template <class> class Ref, class Protocol, class... Fields,
            detail::if_foreign<RequestNotInProtocol, Protocol> = 0>
  detail::refused<future, RequestNotInProtocol> ask(const Ref<Protocol>& ref, Fields&&...) = delete;
  template <template <class> class Ref, class Other, class Request,
            detail::if_whole_request<Request, Other> = 0>
  detail::refused<future, Request> ask(const Ref<Other>&, Request) = delete;  // ask<Request>(ref)

  /// Asks each of `refs` with a copy of `fields`, and with one deadline. The future has a
  /// `std::vector` with one `result` for each target, in their order. At the deadline, the targets
  /// that have not replied get `errc::timeout`. Needs `casty/runtime/ask_many.hpp`.
  ///
  /// @param refs  A range or a braced list of actor refs or entity refs.
  /// @throws      Exceptions from copying a field. Earlier requests have then been sent.
  template <class Message, class Refs = detail::narrowed_refs<Message>, class... Fields>
  auto ask_all(Refs&& refs, Fields&&... fields) {
    return detail::ask_many<future, Message, detail::gather::all>::send(
        services_, std::forward<Refs>(refs), std::forward<Fields>(fields)...);
  }
  template <class Message, class Ref, class... Fields>
  auto ask_all(std::initializer_list<Ref>&& refs, Fields&&... fields) {
    return ask_all<Message>(refs, std::forward<Fields>(fields)...);
  }
  /// Like `ask_all`, but the future has the first reply, and later replies are discarded. It fails
  /// at the deadline, or when all targets have failed: with their common code, or with no_reply if
  /// the codes differ. Without targets, it fails with dead_target.
  template <class Message, class Refs = detail::narrowed_refs<Message>, class... Fields>
  auto ask_any(Refs&& refs, Fields&&... fields) {
    return detail::ask_many<future, Message, detail::gather::any>::send(
        services_, std::forward<Refs>(refs), std::forward<Fields>(fields)...);
  }
  template <class Message, class Ref, class... Fields>
  auto ask_any(std::initializer_list<Ref>&& refs, Fields&&... fields) {
    return ask_any<Message>(refs, std::forward<Fields>(fields)...);
  }

  /// Sends `message` to `to` after `delay`. Replaces an earlier `schedule` or `tick` with the same
  /// key; messages already sent still arrive.
  template <class Protocol, class Message>
    requires accepts<Protocol, std::remove_cvref_t<Message>>
  void schedule(std::string_view key, const actor_ref<Protocol>& to, Message&& message,
                duration delay) {
    detail::set_timer_once(services_, key, to, std::forward<Message>(message), delay);
  }
  /// The same for an entity. The timer is in the memory of this node, and is lost with it.
  template <class Protocol, class Message>
    requires accepts<Protocol, std::remove_cvref_t<Message>>
  void schedule(std::string_view key, const entity_ref<Protocol>& to, Message&& message,
                duration delay) {
    to.schedule_from(services_, key, std::forward<Message>(message), delay);
  }
  template <template <class> class Ref, class Protocol, class NotInProtocol>
    requires(!accepts<Protocol, std::remove_cvref_t<NotInProtocol>>)
  void schedule(std::string_view key, const Ref<Protocol>& to, NotInProtocol,
                duration delay) = delete;
  /// Sends a copy of `message` to `to` after each `interval`, at a fixed rate, until
  /// `cancel_schedule` or until the actor stops. Messages that could not be sent in time are
  /// skipped.
  ///
  /// @throws  `casty::error` with bad_argument if `interval` is under a microsecond.
  template <class Protocol, class Message>
    requires accepts<Protocol, Message> && meta::is_copyable<Message>
  void tick(std::string_view key, const actor_ref<Protocol>& to, const Message& message,
            duration interval) {
    detail::set_timer_again(services_, key, to, message, interval);
  }
  /// The same for an entity. Each message starts the entity if it does not run.
  template <class Protocol, class Message>
    requires accepts<Protocol, Message> && meta::is_copyable<Message>
  void tick(std::string_view key, const entity_ref<Protocol>& to, const Message& message,
            duration interval) {
    to.tick_from(services_, key, message, interval);
  }
  template <template <class> class Ref, class Protocol, class NotACopyableMessageOfProtocol>
    requires(!accepts<Protocol, NotACopyableMessageOfProtocol> ||
             !meta::is_copyable<NotACopyableMessageOfProtocol>)
  void tick(std::string_view key, const Ref<Protocol>& to, const NotACopyableMessageOfProtocol&,
            duration interval) = delete;
  /// Cancels a `schedule` or `tick`. Does nothing if there is none with this key.
  void cancel_schedule(std::string_view key) { detail::cancel_timer(services_, key); }

  /// Waits until all mailboxes are empty and no handler is running or suspended, but no longer than
  /// `deadline`. Pending timers do not count.
  ///
  /// @returns  False if there was work left at the deadline. The actors continue with it. The log
  ///           names those with a running or suspended handler.
  bool drain(duration deadline = duration::seconds(5));

  /// Calls `hook` at the beginning of the termination, while the system still works as usual. A
  /// server stops accepting requests there, and keeps the hold until it has answered the open ones:
  ///
  ///     const auto hook = system.before_termination("http", [&](casty::termination_hold hold) {
  ///       server.close_and_drain(std::move(hold));
  ///     });
  ///
  /// Hooks run on the thread that terminates the system, the last registered one first. The
  /// termination continues when all holds have ended, or after `system_options::drain_timeout`. The
  /// log names a hook that is late or throws.
  ///
  /// @param hook  Takes a `termination_hold`, or nothing.
  /// @throws      `casty::error` with system_terminated if the termination has begun.
  template <class Hook>
    requires std::is_invocable_v<Hook&, termination_hold> || std::is_invocable_v<Hook&>
  termination_hook before_termination(std::string_view name, Hook hook) {
    return detail::add_termination_hook(
        services_, name,
        detail::termination_call(detail::termination_call_of<Hook>{std::move(hook)}));
  }
  /// True from the beginning of the termination on, before the first hook runs.
  [[nodiscard]] bool is_terminating() const noexcept;

  /// Runs the hooks of `before_termination`. Then it lets the actors handle their messages, and
  /// those that these cause, stops all actors and ends the workers, within `deadline`. Later
  /// messages become dead letters, and pending asks fail. Other nodes notify the watchers of this
  /// system's actors. A second call waits for the first one, and returns its result.
  ///
  /// Actors with an exit action or lifecycle hooks stop one after the other, the youngest sibling
  /// first, so that older ones handle their last messages.
  ///
  /// Suspended handlers may finish during the first half of this time, because a reply can come
  /// from any thread. After 1 s the log names their actors, and what they await. Handlers that
  /// sleep beyond the first half are stopped at once.
  ///
  /// @returns  False if messages were lost, or an actor did not stop in time. The log has their
  ///           number, and names that actor. The destructor waits for its handler.
  bool terminate(duration deadline);
  /// The same within the `shutdown_deadline` of the options or the configuration.
  bool terminate();

  /// Waits for SIGINT or SIGTERM, then terminates the system within its shutdown deadline. For
  /// servers. Also returns after `request_termination`, or if another thread terminates the system.
  ///
  /// During the termination, SIGTERM has no effect, and SIGINT ends the process. A signal that is
  /// repeated within 100 ms counts once.
  ///
  /// @returns  The result of `terminate`, except that a hung performer does not count: its call is
  ///           stored. Also false if a node has left with the last copy of replicated data in
  ///           memory, which the other nodes have failed to take.
  /// @throws   `casty::error` with bad_argument if the system runs on a platform of the caller.
  bool run_until_signal();
  /// Has the effect of SIGTERM on `run_until_signal`, also if that call comes later. It does not
  /// wait, so a handler can end its program: `ctx.system().request_termination()`.
  void request_termination() noexcept;

  [[nodiscard]] casty::event_stream event_stream() noexcept {
    return casty::event_stream(services_);
  }
  [[nodiscard]] logger log() const noexcept { return logger(services_); }

  /// Message counts since the start of the system: each sent message was handled, became a dead
  /// letter, or is waiting. The counts are exact after `drain` has returned true, while nothing
  /// sends.
  struct message_counts {
    std::uint64_t sent = 0;
    std::uint64_t handled = 0;
    std::uint64_t dead = 0;
    std::uint64_t waiting = 0;
    std::uint64_t dead_by_reason[dead_letter_reasons] = {};

    [[nodiscard]] std::uint64_t dead_of(dead_letter_reason reason) const noexcept {
      return dead_by_reason[static_cast<unsigned>(reason)];
    }
  };
  [[nodiscard]] message_counts counts() const noexcept;

 protected:
  // For systems that provide more functions, such as the one of the test kit.
  [[nodiscard]] detail::system_services* inside() const noexcept { return services_; }
  // A second facade of the same system, for actors. It is never destroyed.
  explicit actor_system(detail::system_services* inside) noexcept : services_(inside) {}

 private:
  friend detail::system_services* detail::services_of(actor_system& system) noexcept;

  detail::system_services* services_;
};

}  // namespace casty
