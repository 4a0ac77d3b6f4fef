/// @file
/// Implements `reply_capture`: it stands in for the node that would have sent the request.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "casty/remote/detail/ref_resolver.hpp"
#include "persistence/messages/reply_capture.hpp"

namespace casty::sharding {

/// The ask owns its route, and so keeps its resolver alive, too.
class captured_reply final : public detail::reply_capture,
                             public wire::ref_codec,
                             public wire::reply_route,
                             public std::enable_shared_from_this<captured_reply> {
 public:
  explicit captured_reply(detail::system_services* services) noexcept : system_(services) {}

  [[nodiscard]] wire::ref_resolver& resolver() noexcept override { return *this; }
  [[nodiscard]] std::optional<std::string> take() override {
    const std::lock_guard lock(mutex_);
    return std::exchange(bytes_, std::nullopt);
  }

  // Decoding the request.
  [[nodiscard]] detail::actor_handle read_ref(
      wire::byte_reader& from, const wire::protocol_descriptor& /*descriptor*/) override {
    from.throw_bad("a ref in the message of an operator");
  }
  [[nodiscard]] std::shared_ptr<wire::reply_route> read_reply_to(
      wire::byte_reader& /*from*/) override {
    return shared_from_this();
  }
  [[nodiscard]] detail::system_services* system() noexcept override { return system_; }

  // Encoding the reply. An operator has no use for its addresses.
  void write_ref(wire::byte_buffer& /*to*/, const detail::actor_handle& /*actor*/,
                 const wire::protocol_descriptor& /*descriptor*/) override {}
  void write_reply_to(wire::message_writer& /*to*/,
                      std::unique_ptr<wire::pending_reply> /*asker*/) override {}
  void drop_message(byte_view /*message*/, errc /*error*/) noexcept override {}

  void begin(wire::message_writer& to) override { to.begin(*this, {}, 0); }
  void send(byte_view reply) override {
    const std::lock_guard lock(mutex_);
    bytes_ = std::string_view(reinterpret_cast<const char*>(reply.data()), reply.size());
  }
  // The entity reports its own failures.
  void fail(errc /*error*/, detail::failure_facts /*facts*/) override {}

 private:
  detail::system_services* system_;
  std::mutex mutex_;
  std::optional<std::string> bytes_;
};

}  // namespace casty::sharding
