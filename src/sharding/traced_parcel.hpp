/// @file
/// Lets a message keep its trace while it waits in a shard.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "casty/sharding/detail/shard_parcel.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::sharding {

class traced_parcel final : public detail::shard_parcel {
 public:
  traced_parcel(detail::parcel_ptr inner, const detail::trace_context& trace) noexcept
      : shard_parcel(inner->header), inner_(std::move(inner)), trace_(trace) {
    is_urgent = inner_->is_urgent;
  }

  [[nodiscard]] const std::string& entity() const noexcept override { return inner_->entity(); }
  void deliver(const detail::actor_handle& entity) override {
    const detail::trace_switch traced(trace_);
    inner_->header = header;
    inner_->is_first = is_first;
    inner_->deliver(entity);
  }
  [[nodiscard]] const detail::ask_state* ask() const noexcept override { return inner_->ask(); }
  void deliver_ask(const detail::actor_handle& entity,
                   const std::shared_ptr<detail::ask_queue>& queue) override {
    const detail::trace_switch traced(trace_);
    inner_->header = header;
    inner_->is_first = is_first;
    inner_->deliver_ask(entity, queue);
  }
  [[nodiscard]] std::size_t bytes() const noexcept override { return inner_->bytes(); }
  void send(const detail::actor_handle& peer) override {
    const detail::trace_switch traced(trace_);
    inner_->header = header;
    inner_->send(peer);
  }
  void drop(const detail::actor_handle& shard, dead_letter_reason reason) override {
    inner_->drop(shard, reason);
  }

 private:
  detail::parcel_ptr inner_;
  detail::trace_context trace_;
};

}  // namespace casty::sharding
