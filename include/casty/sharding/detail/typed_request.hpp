/// @file
/// A request that is sent again until it has a reply, with its type.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "casty/sharding/detail/repeated_request.hpp"
#include "casty/sharding/detail/shard_messages.hpp"

namespace casty::detail {

/// @param failure  `errc{}`: there was a reply.
[[nodiscard]] shard_event end_of_attempt(std::uint64_t request, errc failure,
                                         const ask_state* attempt);
/// Fails the ask of a request, with the reason of the attempt whose end is being handled.
void fail_request(const ask_state* ask, errc failure) noexcept;

template <class Protocol, class Message>
class typed_request final : public repeated_request {
 public:
  typed_request(std::string entity, Message&& request, duration time)
      : repeated_request(time), entity_(std::move(entity)), request_(std::move(request)) {}

  [[nodiscard]] const std::string& entity() const noexcept override { return entity_; }
  [[nodiscard]] parcel_ptr attempt(const actor_handle& shard, const shard_header& header) override {
    using reply_type = reply_of<Message>;
    begin_attempt();
    ask_state* const block = detail::open_ask_for<reply_type, Message>(shard.actor);
    auto asked = ask_access::make<pending<reply_type>>(block);
    routed<Message> sent{header, entity_, request_};
    detail::reply_field(sent.message) = reply_access::make<reply_type>(block);
    auto pass_on = [number = header.request, block,
                    asker = detail::reply_field(request_)](result<reply_type> reply) {
      if (reply) {
        asker.tell(std::move(*reply));
      }
      return detail::end_of_attempt(number, reply ? errc{} : reply.error(), block);
    };
    actor_context<common_shard_messages>(shard.actor)
        .pipe_to_self(std::move(asked), std::move(pass_on));
    return parcel_ptr(new parcel_of<Protocol, Message>(std::move(sent)));
  }
  [[nodiscard]] const ask_state* ask() const noexcept override {
    return reply_access::ask_of(detail::reply_field(request_));
  }
  void fail(errc failure) override { detail::fail_request(ask(), failure); }

 private:
  std::string entity_;
  Message request_;
};

}  // namespace casty::detail
