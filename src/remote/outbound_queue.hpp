/// @file
/// The queue of messages to one node. Any thread adds messages, and the network's thread sends
/// them.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/core/reply_to.hpp"
#include "casty/remote/detail/ref_resolver.hpp"
#include "casty/wire/bytes.hpp"
#include "net/peer/endpoint.hpp"

namespace casty::remote {

/// Messages are sent in the order in which they were added.
///
/// @thread  Any, unless a function says otherwise.
class outbound_queue : public std::enable_shared_from_this<outbound_queue> {
 public:
  /// The most bytes that wait here. The endpoint stores more.
  static constexpr std::size_t bytes_max = 1U << 20;

  /// The bytes that wait in all queues, without the first `bytes_max` of each.
  struct shared_limit {
    std::size_t limit;
    std::function<void()>
        on_overflow;  // called on the network's thread: gives up the largest queue
    std::atomic<std::size_t> bytes{0};
    std::atomic<bool> is_exceeded{false};
    std::uint64_t sent_bytes = 0;  // of all queues; only the network's thread uses it
  };

  /// @param waiting_max  If more bytes wait here, the other node does not accept them.
  ///                     `on_overflow` is then called on the network's thread, and must call
  ///                     `forget`. Further messages are lost.
  outbound_queue(net::endpoint& endpoint, std::string address, std::size_t waiting_max,
                 shared_limit& shared, std::function<void()> on_overflow);

  [[nodiscard]] const std::string& address() const noexcept { return address_; }

  /// The incarnation of the node for which messages are meant. A later incarnation does not receive
  /// them.
  struct addressee {
    std::uint64_t incarnation = 0;
    std::uint64_t losses = 0;
  };
  [[nodiscard]] addressee addressee_for(std::uint64_t incarnation);

  /// An empty queue accepts one message of any size. The message takes the trace of this thread
  /// along.
  ///
  /// @throws  `casty::error` with too_large, if the message exceeds the limit of frames.
  [[nodiscard]] wire::send_result enqueue(byte_view message, const addressee& recipient);
  /// For short messages that must not wait for capacity.
  ///
  /// @throws  Like `enqueue`.
  void enqueue_unbounded(byte_view message);
  /// Sends a short message now if the two nodes have been connected since the last loss. Otherwise
  /// the message waits, and is sent before the next message to the node. It opens a connection only
  /// when many such messages wait.
  void enqueue_if_connected(byte_view message);
  /// Replies true when the queue may accept messages again, or when the node is lost.
  void when_writable(reply_to<bool> waiter);
  /// See `node_link::is_congested`.
  [[nodiscard]] bool is_congested(std::function<void()> retry);
  /// Sends the schema and the names of a message type once, before its first message. Returns false
  /// if the actor has refused the schema.
  [[nodiscard]] bool announce_schema(const wire::message_descriptor& descriptor,
                                     std::uint64_t actor);
  /// The node has lost this one, and with it the announced schemas.
  void announce_again();
  /// Changes when the result of `announce_schema` may have changed.
  [[nodiscard]] std::uint64_t epoch() const noexcept {
    return epoch_.load(std::memory_order_acquire);
  }
  static constexpr std::uint64_t all_actors = 0;
  /// An actor of the node refuses messages with this schema. Others may accept them: a third node
  /// can send a ref with a wrong type. Returns true for the first refusal of an announced schema.
  [[nodiscard]] bool refuse_schema(std::uint64_t fingerprint, std::uint64_t actor);
  /// The node has reported its own schema of a message: see dropped_fields.hpp.
  void note_own_schema(const std::string& name, const std::string& description);
  /// Null unless the node has reported a schema that lacks fields of this type.
  [[nodiscard]] std::shared_ptr<const wire::field_plan> lossy_plan_for(
      const wire::message_descriptor& descriptor);

  // On the network's thread.
  [[nodiscard]] bool is_empty() { return queued_bytes() == 0; }
  [[nodiscard]] std::size_t queued_bytes();
  /// The part of `shared_limit::bytes` that waits here.
  [[nodiscard]] std::size_t shared_bytes();
  void drain();
  struct lost_message {
    std::uint64_t incarnation = 0;  ///< of the node
    std::uint64_t actor = 0;
    std::uint64_t fingerprint = 0;
  };
  /// The messages that were lost with an incarnation of the node.
  struct losses {
    std::size_t unsent = 0;                   ///< messages to actors that were never sent
    std::size_t unknown = 0;                  ///< messages to actors that may have arrived
    std::vector<lost_message> messages = {};  ///< both
    std::vector<std::uint64_t> asks = {};     ///< in all messages that were lost
  };
  /// Discards messages to an incarnation of the node that was lost. Messages to the next
  /// incarnation are kept, and schemas are sent again. If the node was forgotten, the next message
  /// to it follows an `opcode::peer_lost`.
  ///
  /// @param unacknowledged  The messages that the endpoint has returned. They were sent before the
  ///                        ones that wait here.
  [[nodiscard]] losses forget(const net::lost_messages& unacknowledged);
  /// Sends the messages that wait for the next one, also the `opcode::peer_lost`.
  void send_notices();

  /// Until this time, the peer's replies are behind: see `node::note_slow_refusal`.
  void set_behind_until(duration end) noexcept { behind_until_ns_ = end.count(); }
  [[nodiscard]] bool is_behind(duration now) const noexcept {
    return now.count() < behind_until_ns_;
  }

 private:
  struct waiter_lists {
    std::vector<reply_to<bool>> writable;
    std::vector<std::function<void()>> congested;
  };

  struct announced_schema {
    std::set<std::uint64_t> refusing_actors;
    // Types without a name of their own, such as enums, share their schema.
    std::vector<const wire::detail::type_names*> names;
  };

  void check_size(byte_view message) const;
  void count_shared(std::size_t waiting);
  void report_shared_overflow();
  // Returns false if too many bytes wait.
  bool append(byte_view message);
  void append_trace();
  void append_notices();
  void drain_soon();
  void notify_writable(waiter_lists waiters) noexcept;

  net::endpoint& endpoint_;
  std::string address_;
  std::mutex mutex_;
  // Each message follows its length.
  wire::byte_buffer waiting_;
  // The `opcode::peer_lost` and the messages that precede the next one, each after its length.
  wire::byte_buffer notices_;
  bool is_connected_ = false;  // or was, since the last loss
  std::uint64_t losses_ = 0;
  std::uint64_t incarnation_ = 0;  // the incarnation after the last loss
  waiter_lists waiters_;
  std::map<std::uint64_t, announced_schema> announced_;        // by fingerprint
  std::set<std::pair<std::string, std::string>> own_schemas_;  // of the node: name and description
  std::atomic<bool> has_own_schemas_ = false;
  std::map<std::uint64_t, std::shared_ptr<const wire::field_plan>> lossy_plans_;  // by fingerprint
  std::atomic<std::uint64_t> epoch_{0};
  bool is_scheduled_ = false;
  std::size_t waiting_max_;
  shared_limit& shared_;
  std::size_t shared_bytes_ = 0;
  std::function<void()> on_overflow_;
  bool has_overflowed_ = false;
  std::size_t moved_bytes_ = 0;  // the size of `outgoing_` when it was filled
  // Used only on the network's thread.
  wire::byte_buffer outgoing_;
  std::size_t outgoing_bytes_ = 0;  // the part of `outgoing_` that was sent

  std::atomic<std::int64_t> behind_until_ns_ = INT64_MIN;  // any thread
};

}  // namespace casty::remote
