/// @file
/// The actor of a shard on one node: typed messages around the logic in `shard`.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/cluster/system.hpp"
#include "casty/sharding/detail/entity_list.hpp"
#include "casty/sharding/detail/request_reply.hpp"
#include "casty/sharding/detail/shard.hpp"
#include "casty/sharding/detail/shard_messages.hpp"

namespace casty::detail {

/// The data that all shard actors of a type on this node share.
template <class Protocol>
struct shard_type {
  using shard_refs = std::vector<actor_ref<shard_messages<Protocol>>>;

  std::string name = {};
  std::shared_ptr<const shard_refs> shards = {};
  std::function<behavior<Protocol>(const std::string& id,
                                   const std::shared_ptr<const shard_refs>& shards)>
      make_entity = {};
  duration passivate_after = {};  // 0: never
  std::string permanent_entity = {};
  bool has_permanent_entity = false;
  std::optional<journal> remember_in = {};
  bool may_move = true;
  shard_directory* directory = nullptr;
};

[[nodiscard]] inline std::string shard_actor_name(const std::string& type, std::uint32_t number) {
  return type + ":" + std::to_string(number);
}

template <class Protocol>
class shard_actor final : public shard_host {
 public:
  using messages = shard_messages<Protocol>;
  using context = actor_context<messages>;

  shard_actor(context& ctx, std::shared_ptr<const shard_type<Protocol>> type, std::uint32_t number)
      : ctx_(ctx),
        type_(std::move(type)),
        number_(number),
        shard_(
            *this,
            std::string(ctx.system().name()) + '/' + detail::shard_actor_name(type_->name, number_),
            type_->has_permanent_entity ? &type_->permanent_entity : nullptr,
            [directory = type_->directory](std::uint64_t member) {
              return directory->is_member(member);
            },
            type_->may_move),
        list_(ctx) {
    scan_later();
  }
  shard_actor(const shard_actor&) = delete;
  shard_actor& operator=(const shard_actor&) = delete;
  ~shard_actor() = default;

  template <class Message>
  void take(routed<Message>&& message) {
    if (const actor_handle* const entity =
            shard_.entity_for(message.header, message.entity, has_lease())) {
      ref_access::make<Protocol>(*entity).tell(std::move(message.message));
    } else if (const actor_handle* const peer = shard_.peer_for(message.header)) {
      ref_access::make<shard_traffic<Protocol>>(*peer).tell(std::move(message));
    } else {
      shard_.receive(std::make_unique<parcel_of<Protocol, Message>>(std::move(message)));
    }
  }
  /// Asks an entity on behalf of the sender of `request`, who gets the reply.
  template <class Message>
  void attempt(const shard_header& header, const std::string& entity, const Message& request,
               duration timeout) {
    using reply_type = reply_of<Message>;
    ask_state* const block = detail::open_ask_for<reply_type, Message>(self().actor);
    detail::set_timeout(block, timeout);
    auto asked = ask_access::make<pending<reply_type>>(block);
    routed<Message> sent{header, entity, request};
    detail::reply_field(sent.message) = reply_access::make<reply_type>(block);
    ctx_.pipe_to_self(
        std::move(asked),
        [number = header.request, asker = detail::reply_field(request)](result<reply_type> reply) {
          if (reply) {
            asker.tell(std::move(*reply));
          }
          return ended_attempt{number, reply ? errc{} : reply.error()};
        });
    shard_.receive(std::make_unique<parcel_of<Protocol, Message>>(std::move(sent)));
  }
  void take(const shard_flush& m) { shard_.receive(m); }
  void take(const shard_flushed& m) { shard_.flushed(m.number); }
  void take(const self_update& m) { shard_.self_changed(m.self); }
  void take(const lease_update& m) { shard_.lease_changed(m.is_valid); }
  void take(const shard_owner& m) { shard_.owner_changed(m); }
  void take(const members_update& m) { shard_.members_changed(m.members); }
  void take(const removed_peer& m) { shard_.member_removed(m.member); }
  void take(const shard_move_request& m) { shard_.move_requested(m.epoch, m.to); }
  void take(const refused_release& m) { shard_.release_refused(m.epoch); }
  void take(const entity_end& m) { shard_.entity_ended(m.id, m.run); }
  void take(const idle_entity& m) { shard_.entity_idle(m.id, m.run); }
  void take(const busy_entity& m) { shard_.entity_busy(m.id, m.run); }
  void take(const passivation& m) { shard_.passivate(actor_handle(m.entity)); }
  // The link between two members may end without the removal of one. Then the ref ends, too.
  void take(const found_peer& found) {
    if (const actor_handle actor(found.actor); actor.actor != nullptr) {
      ctx_.watch_with(ref_access::make<shard_control>(actor), lost_peer{found.member, found.actor});
    }
    shard_.peer_found(found.member, actor_handle(found.actor));
  }
  void take(const lost_peer& m) { shard_.peer_lost(m.member, actor_handle(m.actor)); }
  void take(const shard_wakeup& m) {
    shard_.woken(m.timer);
    if (m.timer == shard_timer::passivation_scan) {
      scan_later();
    }
  }
  void take(const listed_entities& m) {
    if (!list_.is_current(m.request)) {
      return;
    }
    if (!m.ids) {  // the journal is not available
      list_.ask(m.request);
    } else if (m.request.kind == list_request::all) {
      shard_.list_opened(*m.ids);
    } else if (m.request.kind == list_request::addition) {
      shard_.entity_listed(m.request.id);
    } else {
      shard_.entity_unlisted(m.request.id);
    }
  }
  void take(new_request&& m) { shard_.repeat(std::move(m.request)); }
  void take(const ended_attempt& m) { shard_.attempt_ended(m.request, m.failure); }

  // shard_host
  [[nodiscard]] actor_handle start_entity(const std::string& id, std::uint64_t run) override {
    const actor_ref<Protocol> started = spawn_entity(id);
    ctx_.watch_with(started, entity_end{id, run});
    return ref_access::get(started);
  }
  void stop_when_idle(const actor_handle& entity, const std::string& id,
                      std::uint64_t run) override {
    detail::stop_when_idle(
        entity, ref_access::seal<busy_entity>(self_as<busy_entity>(), busy_entity{id, run}),
        ref_access::seal<idle_entity>(self_as<idle_entity>(), idle_entity{id, run}));
  }
  void stop_now(const actor_handle& entity) override { detail::request_stop(entity); }
  [[nodiscard]] bool keeps_list() const noexcept override { return type_->remember_in.has_value(); }
  void open_list() override {
    // With another number of shards, the entities are in other shards.
    const std::string name = shard_.token()->group + " of " + std::to_string(type_->shards->size());
    list_.open(with_token<entity_list>(
        [type = type_, name] { return detail::stored_entity_list(name, *type->remember_in); }));
  }
  void close_list() override { list_.close(); }
  void add_to_list(const std::string& id) override { list_.ask(list_request::addition, id); }
  void remove_from_list(const std::string& id) override { list_.ask(list_request::removal, id); }
  void find_peer(std::uint64_t member, const std::string& address) override {
    auto found = node_of(ctx_.system())
                     .template lookup<shard_traffic<Protocol>>(
                         "/user/" + detail::shard_actor_name(type_->name, number_), address);
    ctx_.pipe_to_self(std::move(found), [member](result<actor_ref<shard_traffic<Protocol>>> peer) {
      return found_peer{member, peer ? any_ref(*peer) : any_ref(actor_handle())};
    });
  }
  void send(const actor_handle& peer, const shard_flush& flush) override {
    ref_access::make<shard_control>(peer).tell(flush);
  }
  void send(const actor_handle& peer, const shard_flushed& flushed) override {
    ref_access::make<shard_control>(peer).tell(flushed);
  }
  void release(std::uint64_t epoch, std::uint64_t to) override {
    type_->directory->release(type_->name, number_, epoch, to);
  }
  [[nodiscard]] bool has_lease() const noexcept override { return type_->directory->has_lease(); }
  void wake_after(shard_timer timer, duration delay) override {
    ctx_.timers().once(std::to_string(static_cast<int>(timer)), shard_wakeup{timer}, delay);
  }
  [[nodiscard]] actor_handle self() const noexcept override { return ref_access::get(ctx_.self()); }
  [[nodiscard]] const std::string& address() const override {
    return node_of(ctx_.system()).address();
  }

 private:
  // `make` runs in the new actor, so a failure does not affect other actors. `make` may fail for a
  // while, for example because the journal is not available.
  template <class Spawned, class Make>
  [[nodiscard]] behavior<Spawned> with_token(Make make) const {
    return behaviors::supervise(
        behaviors::setup<Spawned>(
            [make = std::move(make), token = shard_.token()](actor_context<Spawned>& ctx) {
              detail::set_fencing_token(ref_access::get(ctx.self()).actor, token);
              return make();
            }),
        one_for_one_strategy{.max_restarts = UINT32_MAX,
                             .backoff = {.min = duration::milliseconds(100)}});
  }
  [[nodiscard]] actor_ref<Protocol> spawn_entity(const std::string& id) {
    const auto make = [&] {
      return with_token<Protocol>(
          [type = type_, id] { return type->make_entity(id, type->shards); });
    };
    try {
      return ctx_.spawn(make(), id);
    } catch (const error&) {  // not every id is a name, and the former entity may still be stopping
      return ctx_.spawn(make());
    }
  }
  template <class Message>
  [[nodiscard]] actor_handle self_as() const {
    return ref_access::get(actor_ref<Message>(ctx_.self()));
  }
  void scan_later() {
    if (type_->passivate_after != duration()) {
      wake_after(shard_timer::passivation_scan, type_->passivate_after);
    }
  }

  context& ctx_;
  std::shared_ptr<const shard_type<Protocol>> type_;
  std::uint32_t number_;
  shard shard_;
  entity_list_client<messages, listed_entities> list_;
};

template <class Actor, class Message>
struct pass_to_shard {
  outcome operator()(std::unique_ptr<Actor>& self, Message&& message) const {
    self->take(std::move(message));
    return outcome::same;
  }
};

template <class Protocol, class... Messages>
[[nodiscard]] behavior<shard_messages<Protocol>> shard_behavior(
    const std::shared_ptr<const shard_type<Protocol>>& type, std::uint32_t number,
    meta::type_list<Messages...> /*all*/) {
  using actor = shard_actor<Protocol>;
  return behaviors::setup<shard_messages<Protocol>>([type, number](typename actor::context& ctx) {
    return behaviors::with_state<shard_messages<Protocol>>(
        std::make_unique<actor>(ctx, type, number), pass_to_shard<actor, Messages>{}...);
  });
}

}  // namespace casty::detail
