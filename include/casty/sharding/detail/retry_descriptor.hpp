/// @file
/// Describes a request that is sent again until it has a reply.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <utility>

#include "casty/core/duration.hpp"
#include "casty/sharding/detail/parcel_descriptor.hpp"

namespace casty::detail {

/// Long enough for a failover.
inline constexpr duration default_request_deadline = duration::seconds(15);

/// It is apart from `parcel_descriptor`, because the copy of some messages does not compile.
struct retry_descriptor {
  const parcel_descriptor* parcel;
  const reply_operations* attempt;  // for the ask of an attempt
  std::uint64_t fingerprint;
  /// The copy gets no `reply_to` yet.
  void (*copy)(void* to, void* request);
  /// Takes over one reference of the ask.
  void (*set_ask)(void* request, ask_state* ask) noexcept;
  /// Moves the reply to an attempt to the `reply_to` of the request.
  void (*pass_reply_on)(void* request, ask_state* attempt);
};

/// Keeps a `reply_to` out of its message for a while, so that a copy counts no reference.
template <class Reply>
class reply_set_aside {
 public:
  explicit reply_set_aside(reply_to<Reply>& field) noexcept
      : field_(&field), kept_(std::move(field)) {}
  reply_set_aside(const reply_set_aside&) = delete;
  reply_set_aside(reply_set_aside&&) = delete;
  reply_set_aside& operator=(const reply_set_aside&) = delete;
  reply_set_aside& operator=(reply_set_aside&&) = delete;
  ~reply_set_aside() { *field_ = std::move(kept_); }

 private:
  reply_to<Reply>* field_;
  reply_to<Reply> kept_;
};

template <class Message>
struct retry_functions {
  using reply_type = reply_of<Message>;

  [[nodiscard]] static reply_to<reply_type>& reply_to_in(void* request) noexcept {
    return detail::reply_field(*static_cast<Message*>(request));
  }
  static void copy(void* to, void* request) {
    const reply_set_aside<reply_type> caller(reply_to_in(request));
    ::new (to) Message(*static_cast<const Message*>(request));
  }
  static void set_ask(void* request, ask_state* ask) noexcept {
    reply_to_in(request) = reply_access::make<reply_type>(ask);
  }
  static void pass_reply_on(void* request, ask_state* attempt) {
    reply_to_in(request).tell(std::move(detail::stored_reply<reply_type>(attempt)));
  }
};

template <class Protocol, class Message>
inline constexpr retry_descriptor retry_descriptor_of{
    .parcel = &parcel_descriptor_of<Protocol, Message>,
    .attempt = &reply_operations_of<reply_of<Message>, Message>,
    .fingerprint = wire::fingerprint_of<Message>,
    .copy = &retry_functions<Message>::copy,
    .set_ask = &retry_functions<Message>::set_ask,
    .pass_reply_on = &retry_functions<Message>::pass_reply_on};

}  // namespace casty::detail
