/// @file
/// `testkit::entity_kit`: tests sharded entities, with their reminders, outboxes and erasure, on
/// one simulated node. It is a part of the library casty-cluster.
///
/// Includes cereal.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "casty/sharding/entity_type.hpp"
#include "casty/sharding/hosting.hpp"
#include "casty/sharding/sharded.hpp"
#include "casty/testkit/reminders.hpp"   // IWYU pragma: export
#include "casty/testkit/unexpected.hpp"  // IWYU pragma: export

namespace casty::testkit {

/// A message in an outbox.
struct delivery {
  std::string type;  ///< of the receiver
  std::string id;
  casty::detail::stored_message stored;

  template <class Message>
  [[nodiscard]] bool is() const noexcept {
    return wire::is_titled<Message>(stored.name);
  }
  /// @throws  `casty::error` with unknown_type if the message has another type.
  template <class Message>
  [[nodiscard]] Message message() const {
    if (!is<Message>()) {
      detail::throw_other_message(stored.name, wire::label_of<Message>.name);
    }
    const std::unique_ptr<Message> decoded(
        static_cast<Message*>(casty::detail::read_delivery<Message>(stored)));
    return std::move(*decoded);
  }
};

/// A node with a journal in memory, which runs in the thread of the test. Its wall clock begins
/// with the year 2026, and moves only in `advance`.
///
/// The functions that are not `const` begin with `run`, so earlier `tell`s have taken effect.
///
/// @thread  One.
class entity_kit {
 public:
  explicit entity_kit(std::uint64_t seed = 1, log_level log = log_level::error);
  entity_kit(const entity_kit&) = delete;
  entity_kit& operator=(const entity_kit&) = delete;
  ~entity_kit();

  /// For the `event_sourcing` of the entities. It outlives `restart`.
  [[nodiscard]] casty::journal journal() const;
  /// For `host`, which follows the rules of `spawn`, for other actors, and for the event stream.
  /// Valid until `restart`.
  [[nodiscard]] clustered_actor_system& system() const;
  [[nodiscard]] std::chrono::sys_time<std::chrono::milliseconds> wall_time() const noexcept;

  /// Starts a type with the kit's journal, in one shard. The options `num_shards`, `role`,
  /// `strategy`, `pinned_to` and `replication` are ignored.
  ///
  /// @throws  `casty::error` with bad_argument if the options name another journal.
  template <class Protocol>
  sharded_ref<Protocol> spawn(sharded_behavior<Protocol> entities, std::string_view name) {
    run();
    adapt(entities.options);
    sharded_ref<Protocol> spawned = system().spawn(std::move(entities), name);
    wait_for_shard(std::string(name));
    return spawned;
  }
  template <class Protocol>
  sharded_ref<Protocol> spawn(sharded_behavior<Protocol> entities, entity_type<Protocol> type) {
    return spawn(std::move(entities), type.name());
  }

  /// Returns the `result` of a request, after the actors have done all work that follows from it.
  template <class Message, class Ref, class... Fields>
  auto ask(const Ref& to, Fields&&... fields) {
    run();
    auto reply = system().ask<Message>(to, std::forward<Fields>(fields)...).wait();
    run();
    return reply;
  }

  /// Runs until nothing is left to do at the current time.
  ///
  /// @throws  `unexpected` after a million turns.
  void run();
  /// Lets time pass. Each reminder of a spawned type fires exactly at its time.
  ///
  /// After the first 5 minutes of a call, the wall clock jumps from one reminder to the next. For
  /// `ctx.timers()` and passivation, each jump lasts up to 1 s. Failed messages are tried at most
  /// once for each jump.
  ///
  /// @throws  `casty::error` with bad_argument unless `span` is from 0 to 100 years.
  void advance(duration span);
  /// Kills the node, and starts another one with the same journal. Earlier refs are dead: spawn the
  /// types again. An `advance` before that is their downtime.
  void restart();

  /// The state of an entity. This starts the entity, like the next function.
  ///
  /// @throws  `casty::error` with schema_mismatch if the state has another type.
  template <class State, class Protocol>
  [[nodiscard]] State state(const entity_name<Protocol>& entity) {
    const casty::detail::stored_message stored = stored_values(entity.type(), entity.id()).front();
    if (!wire::is_titled<State>(stored.name)) {
      wire::detail::throw_unreadable(stored.label(), wire::label_of<State>);
    }
    return wire::decode_stored<State>(stored.label(), stored.view());
  }
  /// The stored events of one type, the oldest first. For a protocol of several events, each
  /// element is a `std::variant` of these.
  template <class Events, class Protocol>
  [[nodiscard]] auto events(const entity_name<Protocol>& entity) {
    return events_among(stored_values(entity.type(), entity.id()), messages_of<Events>{});
  }

  /// See `reminders_of`.
  [[nodiscard]] std::vector<reminder> reminders(std::string_view entity_id);
  /// The messages in an outbox that their receivers have not applied, the oldest first. Messages
  /// stay there while the type of their receiver is not spawned.
  ///
  /// @throws  Like `reminders_of`.
  [[nodiscard]] std::vector<delivery> deliveries(std::string_view entity_id);

 private:
  struct parts;

  /// The state, and then the events.
  [[nodiscard]] std::vector<casty::detail::stored_message> stored_values(std::string_view type,
                                                                         const std::string& id);
  template <class First, class... Rest>
  [[nodiscard]] static auto events_among(const std::vector<casty::detail::stored_message>& values,
                                         meta::type_list<First, Rest...> /*events*/) {
    std::vector<std::conditional_t<sizeof...(Rest) == 0, First, std::variant<First, Rest...>>>
        found;
    for (const casty::detail::stored_message& each : std::span(values).subspan(1)) {
      const auto add = [&]<class Event>(std::type_identity<Event> /*type*/) {
        if (wire::is_titled<Event>(each.name)) {
          found.emplace_back(wire::decode_stored<Event>(each.label(), each.view()));
        }
      };
      (add(std::type_identity<First>{}), ..., add(std::type_identity<Rest>{}));
    }
    return found;
  }
  void prepare_hosting();
  void adapt(sharding_options& options) const;
  void wait_for_shard(const std::string& type);

  std::unique_ptr<parts> parts_;
};

}  // namespace casty::testkit
