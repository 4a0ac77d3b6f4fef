/// @file
/// Interfaces between the message templates and a node: writing messages, resolving refs to
/// addresses, and sending bytes.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "casty/core/detail/block.hpp"
#include "casty/core/detail/type_key.hpp"
#include "casty/core/reply_to.hpp"
#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/spelling.hpp"

namespace casty::wire {

class field_plan;
class message_writer;
class ref_resolver;
class ref_codec;
struct protocol_descriptor;

namespace detail {
struct type_names;
}  // namespace detail

/// A local ask that waits for a serialized reply. Destroying it fails the ask.
class pending_reply {
 public:
  static void* operator new(std::size_t bytes) {
    return casty::detail::allocate_block(static_cast<std::uint32_t>(bytes));
  }
  static void operator delete(void* block, std::size_t bytes) noexcept {
    casty::detail::free_block(block, static_cast<std::uint32_t>(bytes));
  }
  virtual ~pending_reply() = default;
  /// @throws  `casty::error` with corrupt.
  virtual void take(byte_view bytes, ref_resolver& refs) = 0;
  virtual void fail(errc error) = 0;
  /// Null if the reply was given.
  [[nodiscard]] virtual const casty::detail::ask_state* ask() const noexcept = 0;
};

/// Sends the reply to an asker on another node.
class reply_route {
 public:
  virtual ~reply_route() = default;
  /// The local ask that stands for the remote one. It outlives the route.
  virtual void opened(casty::detail::ask_state* /*ask*/) {}
  /// Begins the message that contains the reply.
  virtual void begin(message_writer& to) = 0;
  /// @throws  `casty::error` with too_large. Nothing was sent.
  virtual void send(byte_view reply) = 0;
  /// With the reason of the current `reason_scope`.
  virtual void fail(errc error, casty::detail::failure_facts facts) = 0;
};

/// A message for another node, written by one thread. The object can be reused, and keeps its
/// memory.
class message_writer {
 public:
  /// @param refs  The resolver of the sending node.
  /// @param node  The address of the receiving node. It must outlive the message.
  /// @param plan  For a reply: the schema of the asker, if it differs. It must outlive the message.
  void begin(ref_codec& refs, std::string_view node, std::uint64_t incarnation,
             const field_plan* plan = nullptr) {
    refs_ = &refs;
    plan_ = plan;
    bytes_.clear();
    asks_.clear();
    node_ = node;
    incarnation_ = incarnation;
  }
  /// Appends the numbers of the asks in the message, so that every node that drops it can fail
  /// them.
  void end();

  [[nodiscard]] ref_codec& refs() const noexcept { return *refs_; }
  [[nodiscard]] byte_buffer& bytes() noexcept { return bytes_; }
  /// The address of the receiving node.
  [[nodiscard]] std::string_view node() const noexcept { return node_; }
  /// The incarnation of the receiving node, which must reply to the asks in the message.
  [[nodiscard]] std::uint64_t incarnation() const noexcept { return incarnation_; }
  [[nodiscard]] const field_plan* plan() const noexcept { return plan_; }
  void add_ask(std::uint64_t number) { asks_.push_back(number); }

 private:
  ref_codec* refs_ = nullptr;
  const field_plan* plan_ = nullptr;
  byte_buffer bytes_;
  std::string_view node_;
  std::uint64_t incarnation_ = 0;
  std::vector<std::uint64_t> asks_;
};

/// Converts the addresses in received bytes to refs. Outlives the actors of its node.
class ref_resolver {
 public:
  /// @throws  `casty::error`, like the next function.
  [[nodiscard]] virtual casty::detail::actor_handle read_ref(
      byte_reader& from, const protocol_descriptor& descriptor) = 0;
  [[nodiscard]] virtual std::shared_ptr<reply_route> read_reply_to(byte_reader& from) = 0;
  [[nodiscard]] virtual casty::detail::system_services* system() noexcept = 0;

 protected:
  ~ref_resolver() = default;
};

/// Identifies the sender of a received message, and the actor to which it was sent.
struct message_origin {
  std::uint64_t sender = 0;
  std::uint64_t actor = 0;
};

/// The node that delivers the messages of other nodes.
class message_source : public ref_resolver {
 public:
  /// The origin of the message that is being delivered.
  [[nodiscard]] virtual message_origin origin() const noexcept = 0;
  /// The full mailbox of an actor has dropped a message.
  /// @thread  Any.
  virtual void dropped(const message_origin& origin, std::uint64_t fingerprint) noexcept = 0;

 protected:
  ~message_source() = default;
};

/// Converts refs to addresses, and back.
///
/// @thread  Any.
class ref_codec : public ref_resolver {
 public:
  virtual void write_ref(byte_buffer& to, const casty::detail::actor_handle& actor,
                         const protocol_descriptor& descriptor) = 0;
  virtual void write_reply_to(message_writer& to, std::unique_ptr<pending_reply> asker) = 0;
  /// Fails the asks in a message that this node does not send.
  virtual void drop_message(byte_view message, errc error) noexcept = 0;

 protected:
  ~ref_codec() = default;
};

/// Everything that a node needs to send and to receive a message type.
struct message_descriptor {
  std::string_view name;
  std::string_view description;
  std::uint64_t fingerprint;
  /// Different types can have the same fingerprint, for example a list and a vector.
  casty::detail::type_key* type;
  /// Decodes a message, and sends it to a local actor. `plan` is null for the same schema.
  void (*deliver)(const casty::detail::actor_handle& to, unsigned position, byte_view bytes,
                  message_source& source, const field_plan* plan);
  /// Appends a message of this type, like `write_message`.
  void (*write)(message_writer& to, const void* message);
  bool is_exact;
  detail::spelling spelled = {};
  /// Decodes a message whose missing fields get their defaults, and writes it again.
  void (*rewrite)(message_writer& to, byte_view bytes, ref_resolver& refs) = nullptr;
  /// Null if the message has no names that nodes compare.
  const detail::type_names* names = nullptr;
};

/// The result of sending a message to another node.
enum class send_result : std::uint8_t {
  accepted,
  would_block,  ///< the queue is full; `when_writable` reports when to try again
  unreachable,  ///< the node is lost; the asks in the message have failed
};

/// An actor on another node, with the connection to it.
class remote_actor {
 public:
  virtual ~remote_actor() = default;
  /// Begins a message of this type. Returns false if the other node has refused the type; the
  /// message must then not be sent.
  [[nodiscard]] virtual bool begin(message_writer& to, const message_descriptor& descriptor) = 0;
  /// @throws  `casty::error` with too_large. The message was not sent, and the asks in it have
  ///          failed.
  [[nodiscard]] virtual send_result send(byte_view message) = 0;
  virtual void when_writable(reply_to<bool> waiter) = 0;
  /// Comes after `begin`, if the running proxy may have the receipt of a send for this payload.
  virtual void add_receipt(message_writer& /*to*/, const void* /*payload*/) {}
  /// For the type of the last `begin`. Null unless the other node is known to lack some fields.
  [[nodiscard]] virtual const field_plan* lossy_plan() const noexcept { return nullptr; }
};

/// The code of the current exception; `no_reply` if it is not a `casty::error`.
[[nodiscard]] errc code_of_caught() noexcept;

struct protocol_descriptor {
  std::string_view name;
  /// Each shared object may have its own descriptor of a protocol.
  casty::detail::type_key* type;
  const message_descriptor* messages;
  unsigned count;
  /// Spawns a proxy for an actor on another node, which forwards all messages to it. `path` is
  /// shown as the path of the proxy.
  casty::detail::actor_handle (*spawn_proxy)(ref_codec& refs,
                                             std::shared_ptr<remote_actor> receiver,
                                             std::string_view path);
  detail::spelling spelled = {};
  bool has_twins = false;  ///< see casty/wire/detail/twins.hpp
};

}  // namespace casty::wire
