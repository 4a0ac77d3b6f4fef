/// @file
/// `http_gateway`: lets programs in other languages send requests to entities.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/read_only.hpp"  // IWYU pragma: export
#include "casty/http/caller.hpp"     // IWYU pragma: export
#include "casty/http/detail/typed_route.hpp"
#include "casty/sharding/entity_type.hpp"

namespace casty {

// diagnostic
/// Diagnostic for `expose` with a message that the entities do not accept.
template <class Message, class Protocol>
struct exposed_message_is_not_in_the_protocol : detail::diagnostic {
  static_assert(detail::is_free_of<exposed_message_is_not_in_the_protocol>,
                "casty::expose: the entities do not accept this message; add it to their "
                "protocol, or do not expose it");
};

// diagnostic
/// Diagnostic for `expose` with a message that has no reply. Give it a `reply_to<casty::done>`.
template <class Message>
struct exposed_message_needs_a_reply_to : detail::diagnostic {
  static_assert(detail::is_free_of<exposed_message_needs_a_reply_to>,
                "casty::expose: the message is not a request; give it exactly one reply_to, such "
                "as reply_to<casty::done>");
};

struct http_options {
  std::uint16_t port = 0;          ///< 0 selects a free one
  std::string host = "127.0.0.1";  ///< the IP address at which the gateway listens
  /// A file with the token that requests must contain: 16 or more random characters. Needed unless
  /// `host` is a loopback address.
  std::string token_file = {};
  bool int64_as_text = false;            ///< see `json_options`
  std::uint32_t connections_max = 1024;  ///< but at most a quarter of `ulimit -n`
  /// Without `token_file`, the header `Host` must name the loopback or one of these hosts. List the
  /// names that a reverse proxy passes on, without ports.
  std::vector<std::string> allowed_hosts = {};
  /// The header in which a proxy names the user, such as "X-User". The gateway fills each
  /// `casty::caller` from it, and keeps the idempotency keys of different users apart. The proxy
  /// must replace a header of this name that a client has sent.
  std::string caller_header = {};
};

/// The HTTP status for one reason of a `verdict`.
struct rejection_status {
  std::string reason;  ///< an enumerator, or an alternative of a variant, as the JSON names it
  int status = 409;    ///< 400, 402, 403, 404, 409, 410 or 422
};

struct expose_options {
  bool requires_key = false;  ///< refuses requests without the header `Idempotency-Key`
  /// With false, a request is a plain ask, which is not repeated and cannot have a key. Such a
  /// type is exposed by its `sharded_ref`. If it has neither a journal nor replicas, an export on
  /// this node leaves it out.
  bool is_event_sourced = true;
  duration deadline = duration::seconds(15);  ///< of each ask
  /// A request may also omit the fields after its `reply_to`. These fields, and omitted optionals
  /// of nested structs, get their default member initializers. So a message can gain a last field
  /// without breaking its callers. With false, only optionals may be omitted, and are then empty.
  bool applies_defaults = false;
  /// The statuses of rejections, such as `{{"not_found", 404}}`. All other reasons get 409. Each
  /// listed reason must belong to at least one of the exposed requests.
  std::vector<rejection_status> statuses = {};
};

/// An HTTP server with one thread. It serves `POST /TYPE/ID/Message` with the fields of the message
/// as JSON, and `GET /openapi.json`. A `read_only` message also has GET, with its fields in the
/// query. docs/reference/http.md has the replies and the limits.
///
///     casty::http_gateway api(node, {.port = 8080});
///     api.expose<Deposit, GetBalance>(accounts);
///
/// While the program starts, an unknown route gets 503 instead of 404. After the last `expose`,
/// call `run_until_signal`, or `started` on a node, to end that phase at once.
///
/// When the system terminates, and at its own end, it answers its open requests first. Destroy it
/// before its system.
///
/// @thread  Any.
class http_gateway {
 public:
  /// @param system  A node, or a `cluster_client`.
  /// @throws  `casty::error` with bad_argument if an option is invalid, or if the system runs on a
  ///          platform of the caller. With unavailable if the port or the token cannot be used.
  explicit http_gateway(actor_system& system, const http_options& options = {});
  http_gateway(const http_gateway&) = delete;
  http_gateway& operator=(const http_gateway&) = delete;
  ~http_gateway();

  /// Makes these requests reachable, and no other message of the protocol. A route has the name of
  /// its message without namespaces.
  ///
  /// @throws  `casty::error` with name_taken if a route exists already, or with bad_argument for a
  ///          wrong option. Also with bad_argument for a `casty::caller` within another field, or
  ///          in a gateway that lacks `caller_header` or `token_file`. Then it has added no route.
  template <class... Requests, class Protocol>
  void expose(entity_type<Protocol> type, const expose_options& options = {}) {
    const detail::named_type named = detail::named<Protocol>(type.name());
    add(type.name(), {route_of<Protocol, Requests>()...}, {.type = named}, options);
  }
  template <class... Requests, class Protocol>
  void expose(const sharded_ref<Protocol>& type, const expose_options& options = {}) {
    const detail::shard_actors shards = type.shards_;
    add(detail::type_of_shard(shards->front()), {route_of<Protocol, Requests, true>()...},
        {.shards = shards}, options);
  }

  [[nodiscard]] std::uint16_t port() const noexcept;
  /// The text of `/openapi.json`, in version 3.1. Commit it, because a new name of a field changes
  /// the API.
  [[nodiscard]] std::string openapi() const;

 private:
  struct parts;

  template <class Protocol, class Message, bool HasPlainAsk = false>
  [[nodiscard]] static detail::http_route route_of() {
    if constexpr (!accepts<Protocol, Message>) {
      exposed_message_is_not_in_the_protocol<Message, Protocol>::see();
    } else if constexpr (!request<Message>) {
      exposed_message_needs_a_reply_to<Message>::see();
    } else if constexpr (!std::is_void_v<detail::route_complaint<Message>>) {
      detail::route_complaint<Message>::see();
    } else if constexpr (detail::omits_reply<Message>) {
      reply_to_is_not_adapted<Message>::see();
    } else {
      return detail::typed_route<Protocol, Message>::template make<HasPlainAsk>();
    }
  }
  void add(std::string_view type, const std::vector<detail::http_route>& routes,
           const detail::http_target& target, const expose_options& given);

  std::unique_ptr<parts> parts_;
};

}  // namespace casty
