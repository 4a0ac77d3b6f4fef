/// @file
/// Lets the message of a `send` keep its receipt while it waits in a shard.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "casty/sharding/detail/shard_parcel.hpp"
#include "runtime/messaging/send_receipts.hpp"

namespace casty::sharding {

class awaited_parcel final : public detail::shard_parcel {
 public:
  awaited_parcel(detail::parcel_ptr inner, detail::send_receipt receipt) noexcept
      : shard_parcel(inner->header), inner_(std::move(inner)), receipt_(std::move(receipt)) {
    is_urgent = inner_->is_urgent;
  }

  [[nodiscard]] const std::string& entity() const noexcept override { return inner_->entity(); }
  void deliver(const detail::actor_handle& entity) override {
    inner_->header = header;
    inner_->is_first = is_first;
    detail::send_with_receipt(std::move(receipt_), entity, detail::send_target::entity,
                              [&] { inner_->deliver(entity); });
  }
  [[nodiscard]] std::size_t bytes() const noexcept override { return inner_->bytes(); }
  void send(const detail::actor_handle& peer) override {
    inner_->header = header;
    detail::send_with_receipt(std::move(receipt_), peer, detail::send_target::shard,
                              [&] { inner_->send(peer); });
  }
  void drop(const detail::actor_handle& shard, dead_letter_reason reason) override {
    inner_->drop(shard, reason);
    receipt_.end(reason == dead_letter_reason::overflow ? errc::mailbox_full : errc::unavailable);
  }

 private:
  detail::parcel_ptr inner_;
  detail::send_receipt receipt_;
};

}  // namespace casty::sharding
