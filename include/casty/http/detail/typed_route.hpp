/// @file
/// The typed part of a route: its names, and a function from the bytes of a request to the bytes
/// of its reply. The rest is compiled once.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/read_only.hpp"
#include "casty/http/detail/typed_watch.hpp"
#include "casty/persistence/verdict.hpp"
#include "casty/runtime/system.hpp"
#include "casty/sharding/detail/shard_region.hpp"
#include "casty/wire/detail/reply_member.hpp"
#include "casty/wire/detail/sorted_tables.hpp"
#include "casty/wire/json.hpp"

namespace casty {

// diagnostic
/// Diagnostic for an exposed request whose adaptation for Boost.Hana does not list its `reply_to`.
template <class Request>
struct reply_to_is_not_adapted : detail::diagnostic {
  static_assert(detail::is_free_of<reply_to_is_not_adapted>,
                "casty::http_gateway: the adaptation for Boost.Hana leaves out the request's "
                "reply_to, so the request gets no route; add that field to the list");
};

}  // namespace casty

namespace casty::detail {

/// One field is set.
struct http_target {
  named_type type = {};
  shard_actors shards = {};
};

class http_outcomes;

/// Takes the end of an ask to the thread of its gateway, which may have ended.
///
/// @thread  Any.
struct http_answer {
  void succeed(byte_view reply) const;
  /// Call it in a handler of the exception.
  void fail() const;

  std::shared_ptr<http_outcomes> outcomes;
  std::uint64_t connection;
};

struct http_call {
  system_services* system;
  request_route route;
  request_key key;
  http_answer answer;
};

struct named_schema {
  std::string_view description;
  const wire::detail::type_names* names;
};

struct http_route {
  using sender = void (*)(wire::input_archive& fields, const http_call& call);

  named_schema request;  // its `reply_to` has the names of the reply
  bool has_verdict;
  sender ask_once;     // null if the request gets no route
  sender ask_plainly;  // may be null
  bool is_read = false;
  http_watch watch = nullptr;  // only for a read that the protocol lists as `watched`
  /// Only for a write that begins with its `reply_to`. Returns the position of the first field
  /// whose default is zero or empty, or the number of fields.
  std::size_t (*first_zero_field)() = nullptr;
};

[[nodiscard]] inline byte_view only_ignored_reply() noexcept {
  static constexpr std::array<std::byte, 2> bytes = {std::byte{1}, std::byte{0}};
  return bytes;
}

template <class Message>
[[nodiscard]] std::size_t first_zero_field_of() {
  wire::input_archive from;
  from.begin(detail::only_ignored_reply(), wire::missing_fields::defaulted);
  const Message blank = wire::detail::maker<Message>::make(from);
  std::size_t position = 0;
  bool is_found = false;
  wire::for_each_member(blank, [&]<class Field>(const Field& field) {
    if constexpr (std::is_arithmetic_v<Field> || std::is_enum_v<Field>) {
      is_found = is_found || std::equal_to<Field>()(field, Field{});
    } else if constexpr (requires { field.empty() && true; }) {
      is_found = is_found || field.empty();
    }
    position += is_found ? 0 : 1;
  });
  return position;
}

template <class Fields>
inline constexpr bool begins_with_reply = false;
template <class Reply, class Second, class... Others>
inline constexpr bool begins_with_reply<meta::type_list<reply_to<Reply>, Second, Others...>> = true;

template <class Field>
struct exposed_part {
  using type = Field;
};
template <class Reply>
struct exposed_part<reply_to<Reply>> {
  using type = Reply;
};
template <class... Fields>
meta::type_list<typename exposed_part<Fields>::type...> exposed_parts(meta::type_list<Fields...>);

// The gateway takes the schema of the reply from the schema of the request.
template <class Message>
concept omits_reply = wire::adapted_for_hana<Message> && request<Message> &&
                      wire::sendable<Message> && !wire::detail::lists_reply<Message>;

template <class Message>
auto find_route_complaint() {
  if constexpr (wire::sendable<Message> && wire::derived_layout<Message>) {
    return wire::detail::find_json_complaint<Message, decltype(detail::exposed_parts(
                                                          wire::members<Message>{}))>();
  } else {
    return wire::detail::find_json_complaint<Message, meta::type_list<Message>>();
  }
}
template <class Message>
using route_complaint = typename decltype(detail::find_route_complaint<Message>())::type;

// Equal replies to a read need equal bytes on all gateways, because their hash is the ETag.
template <bool IsRead, class Reply>
void answer_with(future<Reply> asked, const http_answer& answer) {
  std::move(asked).then([answer](result<Reply> reply) {
    try {
      wire::byte_buffer bytes;
      if constexpr (IsRead) {
        // NOLINTNEXTLINE(misc-const-correctness): the encoder changes it
        wire::detail::sorted_tables sorted;
        wire::encode_stored(bytes, reply.value());
      } else {
        wire::encode_stored(bytes, reply.value());
      }
      answer.succeed(bytes.view());
    } catch (...) {
      answer.fail();
    }
  });
}

/// Describes a request that the gateway sends until it has a reply.
struct repeated_route {
  const retry_descriptor* retry;
  const reply_operations* reply;
  void (*decode)(void* to, wire::input_archive& fields);
  void (*answer)(ask_state* ask, const http_answer& answer);  // takes over the ask
};
void ask_decoded(wire::input_archive& fields, const http_call& call, const repeated_route& type);

template <bool IsRead, class Reply>
void answer_ask(ask_state* ask, const http_answer& answer) {
  detail::answer_with<IsRead>(ask_access::make<future<Reply>>(ask), answer);
}

template <class Protocol, class Message>
class typed_route {
 public:
  template <bool HasPlainAsk>
  [[nodiscard]] static http_route make() {
    http_route made{{wire::description_of<Message>, &wire::detail::names_of<Message>::value},
                    is_verdict<reply_of<Message>>,
                    &ask_once,
                    nullptr};
    if constexpr (HasPlainAsk) {
      made.ask_plainly = &ask_plainly;
    }
    if constexpr (declared_read_only<Message>) {
      made.is_read = true;
      made.watch = detail::watch_of<Protocol, Message>();
    } else if constexpr (begins_with_reply<wire::members<Message>> &&
                         wire::detail::required_fields_of<Message> <= 1) {
      made.first_zero_field = &first_zero_field_of<Message>;
    }
    return made;
  }

 private:
  struct addressed {
    Message operator()(any_reply reply) {
      wire::detail::reply_member(message) = reply_to<reply_of<Message>>(reply);
      return std::move(message);
    }

    Message message;
  };

  static void decode(void* to, wire::input_archive& fields) {
    ::new (to) Message(detail::decode_shared<Message>(fields));
  }

  static void ask_once([[maybe_unused]] wire::input_archive& fields, const http_call& call) {
    if constexpr (can_be_repeated<Message>) {
      static constexpr repeated_route type{
          &retry_descriptor_of<Protocol, Message>,
          &entity_reply_operations_of<reply_of<Message>, Message>, &decode,
          &answer_ask<declared_read_only<Message>, reply_of<Message>>};
      detail::ask_decoded(fields, call, type);
    } else {  // for its diagnostic
      (void)detail::ask_repeated<future, Protocol, Message>(call.system, call.route, {});
    }
  }

  static void ask_plainly(wire::input_archive& fields, const http_call& call) {
    addressed request{detail::decode_shared<Message>(fields)};
    detail::check_fields_are_read(fields);
    const auto entity = entity_access::in_shard<Protocol>(call.route.shard, call.route.id);
    detail::answer_with<declared_read_only<Message>>(
        entity.template ask_from<future, Message>(call.system, request_lambda<addressed>{request})
            .within(call.route.deadline),
        call.answer);
  }
};

}  // namespace casty::detail
