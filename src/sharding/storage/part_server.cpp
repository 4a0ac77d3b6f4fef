#include "sharding/storage/part_server.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/error_detail.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/part_operations.hpp"
#include "sharding/storage/projection_marks.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/taken_by.hpp"
#include "sharding/storage/type_projections.hpp"

namespace casty::sharding {

namespace {

struct hold_expired {};
struct server_messages : protocol<part_request, hold_expired> {};

// With the lease, and without a hand-off, no other member can have written to such a shard.
std::uint64_t count_steady(const std::vector<token_ptr>& tokens) {
  return static_cast<std::uint64_t>(std::ranges::count_if(tokens, [](const token_ptr& each) {
    return !each->is_retired && !each->is_closing && each->host->has_lease();
  }));
}

task<part_values> refresh_shards(detail::cell* self, std::shared_ptr<type_storage> type) {
  auto reading = checked_call<journal_status>(
      self, [&](reply_to<journal_status> done) { type->read_status(nullptr, std::move(done)); });
  (void)co_await reading;
  co_return part_values{count_steady(type->tokens())};
}

task<void> order_data(detail::cell* self, std::shared_ptr<type_storage> type,
                      cluster::data_order order) {
  const auto object = type->services().data.find(type->layout().type);
  if (object == nullptr) {
    throw error(errc::unavailable, "the node has not opened the data yet");
  }
  auto ordering = checked_call<journal_status>(self, [&](const reply_to<journal_status>& done) {
    object->order(std::move(order), [done](const journal_status& ended) { done.tell(ended); });
  });
  (void)co_await ordering;
}

task<behavior<part_traffic>> serve_and_stop(detail::cell* self, std::shared_ptr<type_storage> type,
                                            part_request request) {
  const part_operation operation{request.operation};
  part_reply reply;
  try {
    if (operation == part_operation::refresh) {
      auto refreshing = refresh_shards(self, type);
      reply.values = co_await refreshing;
    } else if (operation == part_operation::end_subscriptions ||
               operation == part_operation::drop_history) {
      auto ordering = order_data(
          self, type, {operation == part_operation::drop_history, std::move(request.values.names)});
      co_await ordering;
    } else if (operation == part_operation::add_marker) {
      const projection_marks marks(self, part_operations(self, *type, request.part).store(),
                                   type->layout(), request.part);
      reply.values.number = co_await marks.add_marker();
      type->projections().wake(request.part);
    } else {
      part_operations part(self, *type, request.part);
      auto running = part.run(operation, std::move(request.values));
      reply.values = co_await running;
    }
  } catch (const error& failed) {
    reply = {static_cast<std::uint8_t>(failed.code()), std::string(detail::detail_of(failed))};
  }
  request.reply_to.tell(std::move(reply));
  co_return behaviors::stopped;
}

// Children wait for the journal, so that nothing delays the end of a hold.
class part_server {
 public:
  part_server(const actor_context<server_messages>& ctx, std::shared_ptr<type_storage> type)
      : ctx_(ctx), type_(std::move(type)) {}

  void take(part_request&& request) {
    part_values results;
    switch (part_operation{request.operation}) {
      case part_operation::describe: {
        record_packer records;
        records.add(streams::record_kind::snapshot, "", 0, stored_value::of(type_->describe()));
        results.records = records.text();
        break;
      }
      case part_operation::identify:
        for (const std::shared_ptr<type_storage>& each : type_->neighbours()) {
          results.names.push_back(each->layout().type);
        }
        break;
      case part_operation::hold:
        begin_hold(request.values.number);
        results.number = count_steady(held_);
        break;
      case part_operation::release:
        if (request.values.number == hold_) {
          results.number = count_steady(held_);
          end_hold();
        }
        break;
      default:
        spawn_child().tell(std::move(request));
        return;
    }
    request.reply_to.tell({.values = std::move(results)});
  }

  void take(hold_expired /*expired*/) { end_hold(); }

 private:
  void end_hold() {
    for (const token_ptr& each : std::exchange(held_, {})) {
      access_of(*each).hold(false);
    }
  }

  void begin_hold(std::uint64_t number) {
    end_hold();
    hold_ = number;
    held_ = type_->tokens();
    for (const token_ptr& each : held_) {
      access_of(*each).hold(true);
    }
    ctx_.timers().once("hold", hold_expired{}, hold_timeout);
  }

  [[nodiscard]] actor_ref<part_traffic> spawn_child() const {
    auto serve = [type = type_](actor_context<part_traffic>& ctx, part_request&& request) {
      return serve_and_stop(detail::ref_access::get(ctx.self()).actor, type, std::move(request));
    };
    return detail::ref_access::make<part_traffic>(
        detail::spawn_own_child(detail::ref_access::get(ctx_.self()).actor,
                                behaviors::receive<part_traffic>(std::move(serve))));
  }

  actor_context<server_messages> ctx_;
  std::shared_ptr<type_storage> type_;
  std::uint64_t hold_ = 0;
  std::vector<token_ptr> held_;
};

}  // namespace

detail::actor_handle spawn_part_server(actor_system& system, std::shared_ptr<type_storage> type) {
  const std::string name = part_server_name(type->layout().type);
  auto start = [type = std::move(type)](actor_context<server_messages>& ctx) {
    const auto server = std::make_shared<part_server>(ctx, type);
    return behaviors::receive<server_messages>(taken_by<part_request>(server),
                                               taken_by<hold_expired>(server));
  };
  const detail::actor_handle server = detail::spawn_own(
      detail::services_of(system), behaviors::setup<server_messages>(std::move(start)), name,
      {.home = detail::own_home::beside_network});
  const actor_ref<part_traffic> remote(detail::ref_access::make<server_messages>(server));
  detail::register_protocol(detail::protocol_tag<part_traffic>{});
  detail::publish_actor(detail::services_of(system), detail::ref_access::get(remote),
                        detail::identity_of<part_traffic>());
  return server;
}

}  // namespace casty::sharding
