#include "sharding/shard_runner.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"

namespace casty::sharding {

namespace {

using detail::behavior_access;
using detail::common_shard_messages;
using detail::ref_access;
using detail::shard_control;
using detail::shard_event;

// Stands for the protocol of an entity. The runtime takes the handlers from the behavior, and the
// runner sends no message through a ref of this type.
struct any_entity {};

// `make` runs in the new actor, so a failure does not affect other actors. `make` may fail for a
// while, for example because the journal is not available.
template <class Spawned, class Make>
behavior<Spawned> with_token(const std::shared_ptr<shard_token>& token, Make make) {
  return behaviors::supervise(
      behaviors::setup<Spawned>([make = std::move(make), token](actor_context<Spawned>& ctx) {
        detail::set_fencing_token(ref_access::get(ctx.self()).actor, token);
        return behavior_access::retype<Spawned>(make());
      }),
      one_for_one_strategy{.max_restarts = UINT32_MAX,
                           .backoff = {.min = duration::milliseconds(100)}});
}

}  // namespace

std::string shard_actor_name(const std::string& type, std::uint32_t number) {
  return type + ":" + std::to_string(number);
}

detail::behavior_base shard_behavior(std::shared_ptr<const shard_type> type, std::uint32_t number) {
  return behaviors::setup<common_shard_messages>(
      [type = std::move(type), number](shard_runner::context& ctx) {
        return behavior_access::make<common_shard_messages, shard_runner*>(
            *type->protocol.operations, new shard_runner(ctx, type, number));
      });
}

void tell(const actor_handle& shard_actor, shard_event event) {
  ref_access::make<common_shard_messages>(shard_actor).tell(std::move(event));
}

shard_runner::shard_runner(const context& ctx, std::shared_ptr<const shard_type> type,
                           std::uint32_t number)
    : ctx_(ctx),
      type_(std::move(type)),
      directory_(*type_->directory),
      number_(number),
      shard_(
          *this, std::string(ctx.system().name()) + '/' + shard_actor_name(type_->name, number),
          type_->is_singleton ? &type_->name : nullptr,
          [directory = &directory_](std::uint64_t member) { return directory->is_member(member); },
          type_->may_move) {
  scan_later();
}

actor_handle shard_runner::start_entity(const std::string& id, std::uint64_t run) {
  const auto make = [&] {
    return with_token<any_entity>(
        shard_.token(), [type = type_, id] { return type->make_entity(id, type->shards); });
  };
  const auto spawn = [&] {
    try {
      return ctx_.spawn(make(), id);
    } catch (const error&) {  // not every id is a name, and the former entity may still be stopping
      return ctx_.spawn(make());
    }
  };
  const actor_ref<any_entity> started = spawn();
  // With the pointer that `event_for` stores, the call would need a second block for each entity.
  ctx_.watch_with(started, runner_event([id, run](shard_runner& runner) {
                    runner.shard_.entity_ended(id, run);
                  }));
  return ref_access::get(started);
}

void shard_runner::stop_when_idle(const actor_handle& entity, const std::string& id,
                                  std::uint64_t run) {
  const actor_handle events = ref_access::get(actor_ref<shard_event>(ctx_.self()));
  shard_event busy = event_for(&shard::entity_busy, id, run);
  shard_event idle = event_for(&shard::entity_idle, id, run);
  detail::stop_when_idle(entity, ref_access::seal<shard_event>(events, std::move(busy)),
                         ref_access::seal<shard_event>(events, std::move(idle)));
}

void shard_runner::stop_now(const actor_handle& entity) { detail::request_stop(entity); }

bool shard_runner::keeps_list() const noexcept { return type_->remember_in.has_value(); }

void shard_runner::open_list() {
  const std::optional<journal>& store = type_->remember_in;
  if (!store) {
    return;
  }
  close_list();
  ++opened_lists_;
  // With another number of shards, the entities are in other shards.
  std::string name = shard_.token()->group + " of " + std::to_string(type_->shards->size());
  list_ = ctx_.spawn(with_token<entity_list>(
      shard_.token(),
      [name = std::move(name), journal = *store] { return stored_entity_list(name, journal); }));
  ask_list({list_request::all, {}, opened_lists_});
}

void shard_runner::close_list() {
  if (list_) {
    ctx_.stop(*list_);
    list_.reset();
  }
}

void shard_runner::add_to_list(const std::string& id) {
  ask_list({list_request::addition, id, opened_lists_});
}

void shard_runner::remove_from_list(const std::string& id) {
  ask_list({list_request::removal, id, opened_lists_});
}

void shard_runner::ask_list(const list_request& request) {
  if (!list_) {
    return;
  }
  auto reply = request.kind == list_request::all ? ctx_.ask<get_entities>(*list_)
               : request.kind == list_request::addition
                   ? ctx_.ask<add_entity>(*list_, request.id)
                   : ctx_.ask<remove_entity>(*list_, request.id);
  ctx_.pipe_to_self(std::move(reply), [request](result<std::vector<std::string>> ids) {
    return runner_event([request, ids = std::move(ids)](shard_runner& runner) {
      runner.list_replied(request, ids);
    });
  });
}

void shard_runner::list_replied(const list_request& request,
                                const result<std::vector<std::string>>& ids) {
  if (!list_ || request.list != opened_lists_) {  // that list was closed since
    return;
  }
  if (!ids) {  // the journal is not available
    ask_list(request);
  } else if (request.kind == list_request::all) {
    shard_.list_opened(*ids);
  } else if (request.kind == list_request::addition) {
    shard_.entity_listed(request.id);
  } else {
    shard_.entity_unlisted(request.id);
  }
}

void shard_runner::find_peer(std::uint64_t member, const std::string& address) {
  const std::string path = "/user/" + shard_actor_name(type_->name, number_);
  auto lookup =
      node_of(ctx_.system()).lookup_as<shard_control>(path, address, *type_->protocol.traffic);
  ctx_.pipe_to_self(std::move(lookup), [member](result<actor_ref<shard_control>> found) {
    const actor_handle peer = found ? ref_access::get(*found) : actor_handle();
    return runner_event([member, peer](shard_runner& runner) { runner.peer_found(member, peer); });
  });
}

// The link between two members may end without the removal of one. Then the ref ends, too.
void shard_runner::peer_found(std::uint64_t member, const actor_handle& peer) {
  if (peer.actor != nullptr) {
    ctx_.watch_with(ref_access::make<shard_control>(peer),
                    event_for(&shard::peer_lost, member, peer));
  }
  shard_.peer_found(member, peer);
}

void shard_runner::send(const actor_handle& peer, const shard_flush& flush) {
  ref_access::make<shard_control>(peer).tell(flush);
}

void shard_runner::send(const actor_handle& peer, const shard_flushed& flushed) {
  ref_access::make<shard_control>(peer).tell(flushed);
}

void shard_runner::release(std::uint64_t epoch, std::uint64_t to) {
  directory_.release(type_->name, number_, epoch, to);
}

void shard_runner::wake_after(shard_timer timer, duration delay) {
  ctx_.timers().once(std::to_string(static_cast<int>(timer)),
                     runner_event([timer](shard_runner& runner) { runner.woken(timer); }), delay);
}

void shard_runner::woken(shard_timer timer) {
  shard_.woken(timer);
  if (timer == shard_timer::passivation_scan) {
    scan_later();
  }
}

void shard_runner::scan_later() {
  if (type_->passivate_after != duration()) {
    wake_after(shard_timer::passivation_scan, type_->passivate_after);
  }
}

actor_handle shard_runner::self() const noexcept { return ref_access::get(ctx_.self()); }

const std::string& shard_runner::address() const { return node_of(ctx_.system()).address(); }

}  // namespace casty::sharding

// The functions that the templates of the public headers call.
namespace casty::detail {

using sharding::shard_runner;

void destroy_runner(void* slot) noexcept { delete runner_slot::stored_in(slot); }

step handle_shard_flush(cell* /*self*/, void* slot, envelope* message) {
  const shard_flush& flush = payload_of<shard_flush>(message);
  runner_slot::stored_in(slot)->logic().receive(flush);
  flush.~shard_flush();
  return step::same;
}

step handle_shard_flushed(cell* /*self*/, void* slot, envelope* message) {
  runner_slot::stored_in(slot)->logic().flushed(payload_of<shard_flushed>(message).number);
  return step::same;
}

step handle_shard_event(cell* /*self*/, void* slot, envelope* message) {
  const shard_event& event = payload_of<shard_event>(message);
  event.call(*runner_slot::stored_in(slot));
  event.~shard_event();
  return step::same;
}

const actor_handle* entity_for(shard_runner& runner, const shard_header& header,
                               const std::string& id) {
  return runner.logic().entity_for(header, id, runner.has_lease());
}

const actor_handle* peer_for(shard_runner& runner, shard_header& header) {
  return runner.logic().peer_for(header);
}

void receive_parcel(shard_runner& runner, parcel_ptr parcel) {
  runner.logic().receive(std::move(parcel));
}

void start_request(const actor_handle& shard, std::unique_ptr<repeated_request> request) {
  // The call of an event is const, but runs only once.
  struct start {
    mutable std::unique_ptr<repeated_request> request;
    void operator()(shard_runner& runner) const { runner.logic().repeat(std::move(request)); }
  };
  sharding::tell(shard, sharding::runner_event(start{std::move(request)}));
}

shard_event end_of_attempt(std::uint64_t request, errc failure) {
  return sharding::event_for(&sharding::shard::attempt_ended, request, failure);
}

}  // namespace casty::detail
