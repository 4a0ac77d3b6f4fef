/// @file
/// A node: connects the actors of one system with the actors of other nodes.
///
///     local actor     gets a number when a ref to it is sent to another node; `exports_`
///     remote actor    has a local proxy, which forwards its messages; `remote_actors_`
///     ask             has a number until its reply arrives; `pending_asks_`
///
/// Only the node that was asked can reply. A node can send to an actor without a name if it has
/// received a ref to it, because other nodes cannot guess the numbers.
///
/// A node that receives a ref registers with the home node of the actor. The home node notifies it
/// when the actor stops. Then the proxy stops, and its watchers are notified. The same happens when
/// the home node terminates or is lost.
#pragma once

#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/remote/detail/ref_resolver.hpp"
#include "casty/remote/detail/remote_node.hpp"
#include "casty/runtime/system.hpp"
#include "net/peer/endpoint.hpp"
#include "remote/known_peer.hpp"
#include "remote/outbound_queue.hpp"
#include "remote/peer_crashes.hpp"
#include "remote/pending_table.hpp"
#include "remote/received_asks.hpp"
#include "remote/refusal_log.hpp"
#include "remote/secret_numbers.hpp"
#include "runtime/messaging/send_receipts.hpp"
#include "runtime/services/node_link.hpp"

namespace casty::remote {

/// Receives the best-effort messages of other nodes, with which they form a cluster.
///
/// @thread  The network's.
class cluster_messages {
 public:
  virtual void received(const net::node_identity& from, byte_view message) = 0;
  /// The process at this address has ended, or has not started yet.
  virtual void connection_refused(const std::string& address) = 0;
  /// All refs to actors of the node at this address have ended, because that node was lost or has
  /// restarted.
  virtual void refs_ended(const std::string& address) = 0;
  /// The node that was called advertises another spelling of that address.
  virtual void respelled(const std::string& called, const std::string& advertised) = 0;
  /// Best-effort messages to the address are sent from now on.
  virtual void reached(const std::string& /*address*/) {}
  /// Only on a client: one side has refused the handshake. `missed` follows.
  virtual void refused(const std::string& /*address*/, const net::refusal& /*refusal*/) {}
  /// A connection for best-effort messages has broken, or could not be opened.
  virtual void missed(const std::string& /*address*/, std::string_view /*reason*/) {}

 protected:
  ~cluster_messages() = default;
};

struct node_settings {
  net::node_credentials credentials = {};
  /// Reconnects soon enough for a lookup, which waits for 5 s, to find a restarted node.
  net::endpoint_options endpoint = {.reconnect_delay_max = duration::seconds(1)};
  /// A node that is unreachable for this time is lost.
  duration unreachable_timeout = duration::seconds(10);
  peer_limits limits = {};
  std::uint32_t requests_max = 0;  ///< see `client_options`; 0: no limit
  bool clients_may_erase = false;  ///< see `cluster_options`
};

/// Returns `count` if the protocol has no message with this fingerprint.
[[nodiscard]] inline unsigned position_in(const wire::protocol_descriptor& descriptor,
                                          std::uint64_t fingerprint) noexcept {
  unsigned at = 0;
  while (at < descriptor.count && descriptor.messages[at].fingerprint != fingerprint) {
    ++at;
  }
  return at;
}

/// The name comes from `detail::shard_schema`.
[[nodiscard]] inline bool is_of_shard_actor(const wire::protocol_descriptor& descriptor) noexcept {
  return descriptor.name.starts_with("shard:");
}

struct watch_export {
  any_ref actor;
};
struct WatcherMessages : protocol<watch_export, terminated> {};

/// @thread  Any. Network events arrive on the network's thread. Construct and destroy the node on
///          that thread, or while it does not run.
class node final : public detail::remote_node,
                   public detail::node_link,
                   private net::endpoint_events {
 public:
  node(actor_system& system, net::transport& transport, const node_settings& settings);
  node(const node&) = delete;
  node& operator=(const node&) = delete;
  ~node();

  /// @throws  `casty::error` with unavailable.
  void listen(const std::string& address) { endpoint_.listen(address); }

  /// The receiver outlives this node, or the network's thread. Set it before that thread runs.
  void set_receiver(cluster_messages& receiver) noexcept { receiver_ = &receiver; }
  /// Sends a message at most once. On the network's thread, like the next functions.
  void send_best_effort(const std::string& address, net::lane lane, byte_view message) {
    endpoint_.send_best_effort(address, lane, message);
  }
  /// The cluster has removed this incarnation of a node: it is lost now, not after
  /// `unreachable_timeout`.
  void node_removed(const std::string& address, std::uint64_t incarnation);
  /// The cluster has this member: attempts to connect to it need not wait for others.
  void node_joined(const std::string& address);
  /// The member has left, or was removed.
  void node_left(const std::string& address) {
    members_.erase(address);
    endpoint_.remove_chosen(address);
  }
  /// Closes the connections that `send_best_effort` has opened.
  void end_best_effort(const std::string& address) {
    endpoint_.forget(address, net::lane::control);
    endpoint_.forget(address, net::lane::bulk);
  }

  /// Opens the connection for messages of actors, because that node cannot call this one.
  void connect(const std::string& address) { endpoint_.connect(address, net::lane::user); }
  /// The session of a silent client lasts for this time. Its connections can be continued
  /// meanwhile.
  void set_client_session_timeout(duration timeout) noexcept { client_session_timeout_ = timeout; }
  /// See `endpoint::source_of`.
  [[nodiscard]] std::string source_of(const net::node_identity& peer) const {
    return endpoint_.source_of(peer);
  }

  /// True if all sent messages have arrived. On the network's thread.
  [[nodiscard]] bool is_idle();

  /// Asks and lookups of this node to which other nodes owe a reply.
  [[nodiscard]] std::size_t owed();
  /// Fails these asks with unavailable, because their requests may have been handled.
  void fail_asks(bool (*is_chosen)(const detail::ask_state* ask));
  /// Peers for which this node stores anything. On the network's thread.
  [[nodiscard]] std::size_t known_peers();

  struct traffic_counts {
    std::uint64_t sent_bytes = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t queued_bytes = 0;
    std::uint64_t refusals = 0;
  };
  /// Sums over all peers. On the network's thread.
  [[nodiscard]] traffic_counts traffic();
  /// Whether messages of actors take seconds to a peer, or do not arrive. On the network's thread.
  [[nodiscard]] bool has_bad_link(const std::string& address);
  /// On the network's thread.
  [[nodiscard]] net::link_problems link_problems() const { return endpoint_.problems(); }
  /// @thread  Any.
  [[nodiscard]] peer_crashes& crashes() noexcept { return crashes_; }

  // node_link
  void publish(const detail::actor_handle& actor, const void* protocol) override;
  void watched(const detail::actor_handle& actor) override;
  [[nodiscard]] bool is_congested(const detail::actor_handle& actor,
                                  std::function<void()> retry) override;
  void system_terminated() override;
  [[nodiscard]] bool is_behind(const detail::actor_handle& actor) override;

  // remoting
  void lookup(std::string_view path, std::string_view address,
              const wire::protocol_descriptor& descriptor,
              std::unique_ptr<detail::lookup_request> request) override;

  // ref_codec
  void write_ref(wire::byte_buffer& to, const detail::actor_handle& actor,
                 const wire::protocol_descriptor& descriptor) override;
  [[nodiscard]] detail::actor_handle read_ref(wire::byte_reader& from,
                                              const wire::protocol_descriptor& descriptor) override;
  void write_reply_to(wire::message_writer& to,
                      std::unique_ptr<wire::pending_reply> asker) override;
  [[nodiscard]] std::shared_ptr<wire::reply_route> read_reply_to(wire::byte_reader& from) override;
  void drop_message(byte_view message, errc error) noexcept override;
  [[nodiscard]] detail::system_services* system() noexcept override {
    return detail::services_of(system_);
  }

 private:
  using cell_key = std::pair<const void*, std::uint32_t>;
  // The address of an actor, which is the same on all nodes.
  struct actor_address {
    std::string node;
    std::uint64_t incarnation = 0;
    std::uint64_t number = 0;
    friend auto operator<=>(const actor_address&, const actor_address&) = default;
  };
  struct exported {
    detail::actor_handle to;
    const wire::protocol_descriptor* descriptor;
    std::string path;
    std::set<std::string> holders = {};
  };
  struct proxy {
    detail::actor_handle actor;
    const wire::protocol_descriptor* descriptor;
    std::shared_ptr<peer_host> sender;
  };
  struct remote_actor {
    std::string path;
    std::vector<proxy> proxies = {};  // one for each protocol
  };
  using remote_actors = std::map<actor_address, remote_actor>;
  // An ask, and the incarnation of the node that owes the reply.
  struct pending_ask {
    std::string node;
    std::uint64_t incarnation = 0;
    duration asked_at;
    std::unique_ptr<wire::pending_reply> asker;
    std::shared_ptr<void> permit = {};  // a copy of `request_permits_`
    bool is_reported_late = false;
  };
  // A lookup, and its message: it is sent again to the next incarnation of the node.
  struct pending_lookup {
    std::string node;
    std::string path;
    const wire::protocol_descriptor* descriptor;
    std::unique_ptr<detail::lookup_request> requester;
    wire::byte_buffer request;
    duration asked_at;
    // The node is lost. It is contacted once more, because it may have restarted since the last
    // attempt.
    bool is_last_call = false;
    bool has_sent_schemas = false;
  };
  struct published {
    detail::actor_handle actor;
    const void* protocol;
    const wire::protocol_descriptor* descriptor = nullptr;  // null: other nodes cannot send to it
    bool is_reported = false;                               // that other nodes cannot send to it
  };
  struct known_incarnations {
    std::uint64_t present = 0;  // the last one that has sent messages
    std::uint64_t ended = 0;    // the last one that was replaced, or has said goodbye
  };
  struct dropped_message {
    std::uint64_t actor;
    std::uint64_t fingerprint;
  };
  class remote_actor_link;
  class remote_reply_route;

  // Thrown while a message is handled that exceeds a limit for its sender.
  struct limit_exceeded final : error {
    explicit limit_exceeded(const std::string& reason) : error(errc::unavailable, reason) {}
  };

  // Delivers received messages.
  class inbound final : public wire::message_source {
   public:
    explicit inbound(node& node) noexcept : node_(node) {}

    [[nodiscard]] known_peer* sender() const noexcept { return sender_; }
    void set_sender(known_peer* sender) noexcept { sender_ = sender; }

    [[nodiscard]] detail::actor_handle read_ref(
        wire::byte_reader& from, const wire::protocol_descriptor& descriptor) override {
      count_ref();
      return node_.read_ref(from, descriptor, sender_);
    }
    [[nodiscard]] std::shared_ptr<wire::reply_route> read_reply_to(
        wire::byte_reader& from) override;
    [[nodiscard]] detail::system_services* system() noexcept override { return node_.system(); }
    [[nodiscard]] wire::message_origin origin() const noexcept override {
      return {sender_->number, receiver_};
    }
    void dropped(const wire::message_origin& origin, std::uint64_t fingerprint) noexcept override;
    void set_receiver(std::uint64_t actor) noexcept { receiver_ = actor; }
    /// The sender has other fields, also in the replies that it expects.
    void set_plan(const std::shared_ptr<const wire::field_plan>* plan) noexcept { plan_ = plan; }
    void begin_message() noexcept {
      refs_ = 0;
      plan_ = nullptr;
    }

   private:
    void count_ref();

    node& node_;
    known_peer* sender_ = nullptr;  // of the message that was received last
    std::uint64_t receiver_ = 0;
    std::size_t refs_ = 0;  // in the current message
    const std::shared_ptr<const wire::field_plan>* plan_ = nullptr;
  };

  // net::endpoint_events
  void authenticated(const net::node_identity& peer, net::lane lane) override;
  void message(const net::node_identity& from, net::lane lane, byte_view bytes) override;
  void best_effort_message(const net::node_identity& from, byte_view bytes) override;
  void drained(const std::string& address, net::lane lane) override;
  void lost(const std::string& address, net::lane lane, const net::lost_messages& losses) override;
  void refused(const std::string& address, const net::refusal& refusal) override;
  void connected(const std::string& address, net::lane lane) override;
  void disconnected(const std::string& address, net::lane lane, std::string_view reason) override;

  void send_goodbyes();
  void send_goodbye(const net::node_identity& peer);
  // Ends everything that belongs to other incarnations of the sender.
  void record_incarnation(const net::node_identity& from);
  [[nodiscard]] known_peer& add_peer(const net::node_identity& from);
  // Closes the connection to a peer that causes too much work or memory. The peer counts as lost.
  void give_up(const std::string& address, std::string_view reason);
  // Gives up the peer with the most waiting bytes, on the host with the most.
  void give_up_slowest();
  void forget_peer(const std::string& address);
  // Connects to the nodes of all remote actors to which this node has refs, from the address after
  // `last` on. Refs to nodes that are gone then end.
  void contact_homes(const std::string& last = {});
  // Called for each new peer and each lost one. Removes the data of peers that the endpoint has
  // forgotten. This happens only once in many calls, so that the cost of a call is constant on
  // average.
  void forget_gone_peers();
  void erase_gone_peers();
  // Clients come and go, and never return after a restart. So nothing of them may stay.
  void note_client(const std::string& address);
  void erase_gone_clients();
  // Adds the ask to the table and to the message. Returns its number.
  std::uint64_t add_pending_ask(wire::message_writer& to,
                                std::unique_ptr<wire::pending_reply> asker);
  [[nodiscard]] std::shared_ptr<wire::reply_route> route_to(const known_peer& asker,
                                                            std::uint64_t number);
  // See node_receipts.cpp.
  void add_receipt(wire::message_writer& to, detail::send_receipt receipt);
  [[nodiscard]] detail::send_receipt receipt_in(byte_view asks);
  // Release 0.7 confirms no send, so these sends succeed when their messages are on their way.
  void confirm_sends_to_previous(const std::string& address);
  // Counts the asks in a message towards `requests_max`. False if they do not fit.
  [[nodiscard]] bool take_permits(byte_view message);
  // `asks` are the asks in the message. They fail if the message cannot be delivered.
  void dispatch(const net::node_identity& from, byte_view bytes, byte_view asks);
  // Logs an invalid message, at most once a second, because a peer can send any number of them.
  void log_invalid(std::string_view text, const std::string& address, std::string_view reason);
  void on_tell(const net::node_identity& from, byte_view bytes, byte_view asks);
  void on_reply(const net::node_identity& from, byte_view bytes, byte_view asks);
  void refuse_asks(const net::node_identity& from, byte_view asks, errc error);
  void on_failed(const net::node_identity& from, wire::byte_reader& reader);
  void on_no_reply(const net::node_identity& from, wire::byte_reader& reader);
  void on_monitor(const net::node_identity& from, wire::byte_reader& reader);
  void on_down(const net::node_identity& from, wire::byte_reader& reader);
  void on_lookup(const net::node_identity& from, wire::byte_reader& reader);
  void on_resolved(const net::node_identity& from, wire::byte_reader& reader);
  void on_unresolved(const net::node_identity& from, wire::byte_reader& reader);
  void on_schema(const net::node_identity& from, wire::byte_reader& reader);
  void on_schema_refused(const net::node_identity& from, wire::byte_reader& reader);
  void on_peer_lost(const net::node_identity& from, wire::byte_reader& reader);
  void on_goodbye(const net::node_identity& from, wire::byte_reader& reader);
  void on_dropped(const net::node_identity& from, wire::byte_reader& reader);
  void on_trace(wire::byte_reader& reader);
  void on_late(wire::byte_reader& reader);
  void search_late_asks_after(duration pause);
  void search_late_asks();
  // Needs the mutex.
  [[nodiscard]] duration pause_after_search(duration began);
  void note_slow_refusal(const pending_ask& ask, errc error);
  void send_drops();
  // Publishes a message to a remote actor as a dead letter.
  void lose_message(const actor_address& to, std::uint64_t fingerprint, dead_letter_reason reason);
  // True if any actor that was ever exported accepts this schema.
  [[nodiscard]] bool is_exported(std::uint64_t fingerprint);
  // The local message that can read a schema of the current sender; null if there is none.
  [[nodiscard]] const planned_message* find_plan(std::uint64_t fingerprint,
                                                 const wire::protocol_descriptor& descriptor);
  static void append_own_schema(wire::byte_buffer& to, const wire::message_descriptor& own);
  void read_own_schemas(const std::string& address, wire::byte_reader& reader);
  // For a message with other fields or other names. False if no local message can read it.
  [[nodiscard]] bool deliver_with_plan(const detail::actor_handle& to, std::uint64_t fingerprint,
                                       const wire::protocol_descriptor& descriptor,
                                       byte_view bytes);
  // Takes the lookup, unless it was repeated before.
  [[nodiscard]] bool repeat_with_schemas(std::uint64_t number, pending_lookup& lookup);
  [[noreturn]] void throw_too_many_schemas() const;
  // Refuses a message whose schema is unknown, or does not fit the schema on this node.
  void refuse_message(const net::node_identity& from, std::uint64_t actor,
                      std::uint64_t fingerprint, const wire::protocol_descriptor& descriptor);

  // Returns the actor at a path; nothing if there is none, or if other nodes cannot send to it.
  [[nodiscard]] std::optional<published> published_at(std::string_view path);

  [[nodiscard]] bool is_for_this_incarnation(wire::byte_reader& reader) {
    return reader.read_number<std::uint64_t>() == self_.incarnation;
  }
  [[nodiscard]] std::vector<pending_ask> take_expired_asks(duration now);
  [[nodiscard]] std::vector<pending_lookup> take_expired_lookups(duration now);
  // Returns the number of a local actor, and true if the actor had no number before. The caller
  // holds `mutex_`, and calls `watch` for a new actor after unlocking.
  [[nodiscard]] std::pair<std::uint64_t, bool> export_actor(
      const detail::actor_handle& actor, const wire::protocol_descriptor& descriptor);
  void watch(const detail::actor_handle& actor) { watcher_.tell(watch_export{any_ref(actor)}); }
  // `sender` is the node whose message contains the ref. Null: this node has asked for the ref.
  [[nodiscard]] detail::actor_handle read_ref(wire::byte_reader& from,
                                              const wire::protocol_descriptor& descriptor,
                                              const known_peer* sender);
  [[nodiscard]] detail::actor_handle resolve_ref(const actor_address& address,
                                                 const wire::protocol_descriptor& descriptor,
                                                 std::string_view path, const known_peer* sender);
  [[nodiscard]] detail::actor_handle resolve_local_ref(std::uint64_t number,
                                                       const wire::protocol_descriptor& descriptor);
  // Removes an ask or a lookup from its table, like `pending_table::take`.
  template <class Entry, class... Sender>
  [[nodiscard]] std::optional<Entry> take_pending(pending_table<Entry>& from, std::uint64_t number,
                                                  const Sender&... sender) {
    const std::lock_guard lock(mutex_);
    std::optional<Entry> taken = from.take(number, sender...);
    if constexpr (std::is_same_v<Entry, pending_ask>) {
      if (taken) {
        taken->permit.reset();  // before the asker can send its next request
      }
    }
    return taken;
  }
  [[nodiscard]] std::shared_ptr<outbound_queue> channel_to(const std::string& address);
  void actor_ended(const terminated& gone);
  // The actor belonged to the given incarnation of this node.
  void notify_down(const net::node_identity& holder, std::uint64_t incarnation,
                   std::uint64_t number, const std::exception_ptr& failure = nullptr);
  // Ends proxies, asks and watches of a node, except those of one incarnation. 0: ends all.
  void end_incarnations(const std::string& address, std::uint64_t kept);
  void forget_holder(const std::string& address);
  void fail_ask(std::uint64_t number, errc error) noexcept;
  // Sends the lookups for a node to the spelling of its address that the node advertises.
  void redirect_lookups(const std::string& called, const std::string& advertised);
  void repeat_lookups(const std::string& address);
  void send_lookup(const std::string& address, const wire::byte_buffer& request);
  void fail_last_calls(const std::string& address);
  void put(const std::string& address, const wire::byte_buffer& bytes) {
    channel_to(address)->enqueue_unbounded(bytes.view());
  }

  actor_system& system_;
  net::transport& transport_;
  net::node_identity self_;
  duration unreachable_timeout_;
  peer_limits limits_;
  std::uint32_t requests_max_;
  bool clients_may_erase_;
  actor_ref<WatcherMessages> watcher_;
  detail::actor_handle dead_ref_;

  std::shared_ptr<received_asks> received_asks_ = std::make_shared<received_asks>();
  outbound_queue::shared_limit waiting_bytes_;
  static constexpr std::string_view too_many_bytes =
      "too many bytes of replies and notifications wait for it";

  // May be locked while `mutex_` is held, but not the other way round.
  std::mutex queues_mutex_;
  std::map<std::string, std::shared_ptr<outbound_queue>> queues_;

  // Protects the following tables. It is not held while a local actor is sent a message, because
  // a dead letter runs the callbacks of subscribers, which may call this node.
  std::mutex mutex_;
  secret_numbers numbers_;
  std::map<std::uint64_t, exported> exports_;
  std::set<const wire::protocol_descriptor*> exported_protocols_;
  std::map<cell_key, std::vector<std::uint64_t>> export_numbers_;
  std::map<std::string, std::set<std::uint64_t>> held_;  // the exports of each holder
  remote_actors remote_actors_;
  std::map<cell_key, const remote_actors::value_type*> origins_;  // the remote actors of proxies
  pending_table<pending_ask> pending_asks_;
  static constexpr std::size_t pending_asks_min = 1000;
  std::size_t pending_asks_max_ = pending_asks_min;  // then those that have timed out are removed
  bool searches_late_asks_ = false;
  std::shared_ptr<void> request_permits_ = std::make_shared<bool>();
  duration expires_requests_at_ = {};
  pending_table<pending_lookup> pending_lookups_;
  std::size_t pending_lookups_max_ = pending_asks_min;
  std::map<std::string, std::string> spellings_;  // as advertised, by the address of a lookup
  std::map<std::string, published, std::less<>> published_;  // by path
  std::map<cell_key, std::string> published_paths_;
  std::map<std::string, known_incarnations> incarnations_;  // by address
  bool owes_goodbye_ = false;
  // Messages that full mailboxes have dropped, by the number of their sender.
  std::map<std::uint64_t, std::vector<dropped_message>> drops_;

  cluster_messages* receiver_ = nullptr;

  // Used only on the network's thread.
  bool has_terminated_ = false;
  std::map<std::string, known_peer> peers_;  // by address
  // The hosts outlive connections, because refs to other nodes may remain.
  std::map<std::string, std::weak_ptr<peer_host>> hosts_;
  std::uint64_t last_peer_ = 0;
  std::uint64_t received_bytes_ = 0;
  std::unique_ptr<net::operation> late_search_;
  std::unique_ptr<net::operation> reporting_drops_;
  std::unique_ptr<net::operation> contacting_homes_;
  std::unique_ptr<net::operation> giving_up_;
  duration logs_drops_again_at_ = {};
  duration logs_invalid_again_at_ = {};
  std::size_t peer_changes_ = 0;  // since `forget_gone_peers` has looked at all peers
  inbound inbound_{*this};
  refusal_log refusals_;
  std::map<std::string, std::unique_ptr<net::operation>> unreachable_;
  struct known_client {
    duration noted_at = {};
    bool has_terminated = false;
  };
  std::map<std::string, known_client> clients_;
  duration client_session_timeout_ = {};
  std::unique_ptr<net::operation> erasing_clients_;
  std::set<std::string> members_;
  std::set<std::string> lost_;       // nodes that were not reached again since their loss
  std::set<std::string> departing_;  // nodes that have said goodbye, until their connection ends
  peer_crashes crashes_;
  net::endpoint endpoint_;
};

}  // namespace casty::remote
