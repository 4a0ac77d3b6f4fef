// The actor that asks an entity to erase itself, until the entity has deleted its data.
#include <algorithm>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive/explained_future.hpp"
#include "archive/part_client.hpp"
#include "casty/sharding/entity_type.hpp"
#include "cluster/services/entity_erasure.hpp"
#include "core/errc_traits.hpp"
#include "core/error_detail.hpp"
#include "core/reject_if.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/storage/erasure_review.hpp"
#include "sharding/wake/task_parcel.hpp"

namespace casty {

namespace archive {
namespace {

using cluster::erasure_order;

constexpr duration erasure_attempt_timeout = duration::seconds(5);  // a failover may lose a call
constexpr detail::retry_pauses erasure_pauses{.first = duration::milliseconds(5),
                                              .longest = duration::milliseconds(200)};
// A caller cannot know how long a history is. So the default timeout, and any longer one, begins
// again whenever the deletion has advanced. A caller with a shorter one needs a prompt reply.
constexpr duration renewed_timeout_min = duration::seconds(30);
// A handler may erase its entity, and tell its children to do the same.
constexpr duration descendant_review_delay = duration::seconds(5);

storage_layout erasable_layout(const part_client& client, const std::string& type) {
  const auto storage = sharding::find_storage(client.services().shards, type);
  reject_if(storage == nullptr, "this node has not spawned the type '" + type + "'");
  reject_if(storage->layout().is_data || storage->layout().is_singleton,
            "'" + type + "' is a singleton or distributed data, so it has no ids");
  return storage->layout();
}

class eraser {
 public:
  eraser(detail::cell* self, const erasure_order& order)
      : self_(self),
        order_(&order),
        client_(self),
        layout_(erasable_layout(client_, order.type)),
        deadline_(client_.now() + order.timeout) {}

  task<bool> run() {
    detail::check_entity_id(order_->id);
    auto checking = check_descendants("nothing was erased, because");
    co_await checking;
    const bool has_existed = co_await call_entity();
    // A descendant may have written meanwhile.
    auto rechecking = check_descendants("the entity is erased, but");
    co_await rechecking;
    check_histories();
    co_return has_existed;
  }

  // One long pause would delay the termination of the node.
  task<bool> review() {
    const duration begins_at = client_.now() + descendant_review_delay;
    while (client_.now() < begins_at && !detail::system_of(self_)->has_run_hooks) {
      auto pausing = client_.pause(erasure_pauses.longest);
      co_await pausing;
    }
    auto checking = check_descendants("the entity is erased, but");
    co_await checking;
    co_return true;
  }

 private:
  [[nodiscard]] duration attempt_timeout() const noexcept {
    return std::clamp(deadline_ - client_.now(), duration::milliseconds(1),
                      erasure_attempt_timeout);
  }

  void throw_if_terminating() const {
    if (detail::system_of(self_)->has_run_hooks) {
      throw error(errc::system_terminated, "the node terminates; repeat the erasure on another");
    }
  }

  task<void> pause_or_give_up(std::string reason) {
    auto pausing = client_.pause(std::min(attempt_timeout(), retries_.next_pause()));
    co_await pausing;
    if (client_.now() >= deadline_) {
      throw error(errc::timeout, reason);
    }
  }

  [[nodiscard]] pending<detail::call_result> send(std::uint64_t erasure_id) const {
    const detail::actor_handle shard =
        sharding::find_shard_actor(client_.services().shards, order_->type, order_->id);
    if (shard.actor == nullptr) {
      throw error(errc::system_terminated, "the node terminates; repeat the erasure on another");
    }
    actor_context<erasure_order> ctx(self_);
    return ctx.await<detail::call_result>([&](reply_to<detail::call_result> done) {
      sharding::send_task(shard, order_->id,
                          {detail::erasure_task{erasure_id}, {}, std::move(done)});
    });
  }

  // The owner may not have spawned the type yet.
  static void throw_if_lasting(errc failure) {
    if (detail::traits_of(failure).is_lasting && failure != errc::unknown_type) {
      throw error(failure,
                  failure == errc::not_event_sourced ? "only an event-sourced entity can be erased"
                  : failure == errc::bad_argument
                      ? "a client may not erase; erase on a member, or set clients_may_erase there"
                  : failure == errc::start_failed
                      ? "the entity cannot start; see the log of its owner"
                      : "the owner cannot read the request; see its log");
    }
  }

  void note_progress(std::uint64_t records_left) {
    if (order_->timeout >= renewed_timeout_min && records_left != 0 &&
        std::exchange(records_left_, records_left) != records_left) {
      deadline_ = client_.now() + order_->timeout;
    }
  }

  // All attempts have one id, so that a repetition does not erase what the entity has stored since.
  task<bool> call_entity() {
    const std::uint64_t erasure_id = client_.random_id();
    std::string reason = "the entity has not replied, and may still be erased; see: casty top";
    for (;;) {
      throw_if_terminating();
      auto asking = send(erasure_id).within(attempt_timeout()).outcome();
      const result<detail::call_result> reply = co_await asking;
      if (!reply) {
        throw_if_lasting(reply.error());
      } else if (reply->failure == errc{}) {
        co_return reply->has_existed;
      } else if (reply->failure == errc::would_block) {
        reason = "the entity is reset, and deletes its data later, because " + reply->reason;
        note_progress(reply->records_left);
      } else {
        throw error(reply->failure, reply->reason);
      }
      co_await pause_or_give_up(reason);
    }
  }

  task<void> check_descendants(std::string outcome) {
    if (layout_.descendant_separator.empty() || !layout_.stores_events()) {
      co_return;
    }
    const part_ref home{&layout_, layout_.part_of(order_->id)};
    const std::string prefix =
        layout_.name_prefix.value_or("") + order_->id + layout_.descendant_separator;
    const std::vector calls(1, home.call(part_operation::find_unerased, {.names = {prefix}}));
    for (;;) {
      throw_if_terminating();
      co_await client_.survey();
      auto asking = client_.try_all(calls, attempt_timeout());
      const std::vector<part_reply> replies = co_await asking;
      const part_reply& reply = replies.front();
      if (!reply.values.names.empty()) {
        throw error(errc::conflict, outcome + " its descendant '" + reply.values.names.front() +
                                        "' has data; call ctx.erase() in the descendant");
      }
      if (reply.failure == 0) {
        co_return;
      }
      const std::string reason = outcome + " its descendants cannot be checked: " + reply.detail;
      if (errc{reply.failure} != errc::unavailable) {
        throw error(errc{reply.failure}, reason);
      }
      co_await pause_or_give_up(reason);
    }
  }

  void check_histories() const {
    const journal_status status =
        sharding::check_side_histories(client_.services(), layout_, order_->id);
    if (status.failed()) {
      throw error(status.failure, status.detail);
    }
  }

  detail::cell* self_;
  const erasure_order* order_;
  part_client client_;
  storage_layout layout_;
  duration deadline_;
  detail::retry_schedule retries_{erasure_pauses};
  std::uint64_t records_left_ = 0;
};

template <task<bool> (eraser::*Job)()>
task<behavior<erasure_order>> run_eraser(detail::cell* self, erasure_order order) {
  journal_status status;
  bool has_existed = false;
  try {
    eraser steps(self, order);
    auto running = (steps.*Job)();
    has_existed = co_await running;
  } catch (const error& failed) {
    status = {failed.code(), std::string(detail::detail_of(failed))};
  }
  order.done(status, has_existed);
  co_return behaviors::stopped;
}

task<behavior<cluster::subscribers_order>> unsubscribe_and_stop(detail::cell* self,
                                                                cluster::subscribers_order order) {
  journal_status status;
  try {
    part_client client(self);
    co_await client.survey();
    order.ids.insert(order.ids.begin(), order.type);
    auto asking = client.try_all(client.data_calls(part_operation::end_subscriptions, order.ids),
                                 erasure_attempt_timeout);
    const std::vector<part_reply> replies = co_await asking;
    for (const part_reply& each : replies) {
      if (each.failure != 0) {
        status = {errc::unavailable, each.detail};
      }
    }
  } catch (const error& failed) {
    status = {failed.code(), std::string(detail::detail_of(failed))};
  }
  order.done(status);
  co_return behaviors::stopped;
}

future<bool> erase_on(detail::system_services* node, std::string type, const std::string& id,
                      duration timeout) {
  constexpr std::size_t shown_bytes_max = 64;  // the text must have space for the reason
  const explained_reply<bool> reply(node, " erasure of '" + id.substr(0, shown_bytes_max) +
                                              "' of " + type.substr(0, shown_bytes_max));
  future<bool> erased = reply.take_future();
  const auto done = [reply](const journal_status& status, bool has_existed) {
    reply.complete(status, has_existed);
  };
  cluster::start_erasure(node, {std::move(type), id, timeout, done});
  return erased;
}

}  // namespace
}  // namespace archive

void cluster::start_erasure(detail::system_services* node, erasure_order order) {
  archive::spawn_for_order(node, archive::run_eraser<&archive::eraser::run>).tell(std::move(order));
}

void cluster::review_descendants(detail::system_services* node, erasure_order order) {
  try {
    archive::spawn_for_order(node, archive::run_eraser<&archive::eraser::review>)
        .tell(std::move(order));
  } catch (const error&) {
    return;  // the node terminates
  }
}

void cluster::end_subscriptions(detail::system_services* node, subscribers_order order) {
  try {
    archive::spawn_for_order(node, archive::unsubscribe_and_stop).tell(std::move(order));
  } catch (const error&) {
    return;  // the node terminates
  }
}

// The ref may outlive its node, and another system may use the cell of its shard actor by then.
future<bool> detail::erase_entity(const actor_handle& shard, const std::string& id,
                                  duration deadline) {
  reject_if(deadline <= duration(), "the deadline of erase must be positive");
  std::optional<future<bool>> erased;
  std::exception_ptr failure;
  use_system_of(*home_of(shard.actor), [&](system_services& node) {
    try {
      std::string type = type_of_shard(shard);
      if (any_ref(shard).path().view() != "/dead") {
        erased.emplace(archive::erase_on(&node, std::move(type), id, deadline));
      }
    } catch (...) {
      failure = std::current_exception();
    }
  });
  if (failure) {
    std::rethrow_exception(failure);
  }
  if (!erased) {
    throw error(errc::system_terminated, "the node of this entity_ref has terminated");
  }
  return std::move(*erased);
}

}  // namespace casty
