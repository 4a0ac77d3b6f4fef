/// @file
/// `clustered_actor_system`: an actor system that communicates with the actors of other nodes.
///
/// Includes cereal.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/cluster/archive.hpp"
#include "casty/cluster/detail/member_change.hpp"
#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/cluster/members.hpp"
#include "casty/cluster/options.hpp"  // IWYU pragma: export
#include "casty/remote/detail/protocol_descriptor.hpp"
#include "casty/remote/detail/reachability.hpp"
#include "casty/remote/detail/remote_node.hpp"

namespace casty {

namespace remote {
class node_platform;
}  // namespace remote
namespace sharding {
class shard_runner;
}  // namespace sharding

namespace detail {

template <class Protocol>
struct lookup_of;
template <class Protocol>
inline constexpr auto lookup_text = [] {
  constexpr std::string_view verb = "lookup of ";
  constexpr std::string_view protocol = meta::type_name<Protocol>;
  std::array<char, verb.size() + protocol.size()> text = {};
  std::copy(protocol.begin(), protocol.end(), std::copy(verb.begin(), verb.end(), text.begin()));
  return text;
}();
template <class Protocol>
inline constexpr std::string_view request_name<lookup_of<Protocol>>{lookup_text<Protocol>.data(),
                                                                    lookup_text<Protocol>.size()};

template <class Protocol>
inline constexpr reply_operations reply_operations_of<actor_ref<Protocol>, lookup_of<Protocol>> =
    [] {
      reply_operations operations = reply_operations_of<actor_ref<Protocol>>;
      operations.request = request_name<lookup_of<Protocol>>;
      operations.bytes += lookup_target_bytes;
      operations.chain = detail::chain_of(operations.bytes);
      return operations;
    }();

template <class Protocol>
class lookup_request_of final : public lookup_request {
 public:
  explicit lookup_request_of(reply_to<actor_ref<Protocol>> asker) : asker_(std::move(asker)) {}
  void resolved(const actor_handle& actor) override {
    asker_.tell(ref_access::make<Protocol>(actor));
  }
  void fail(errc error) override { reply_access::fail(asker_, error); }
  [[nodiscard]] const ask_state* ask() const noexcept override {
    return reply_access::ask_of(asker_);
  }

 private:
  reply_to<actor_ref<Protocol>> asker_;
};

}  // namespace detail

/// The result of `clustered_actor_system::barrier`.
struct barrier_passed {};

// See casty/cluster/broadcast.hpp.
template <class Protocol>
class broadcast_ref;
template <class Reply>
class broadcast_ask;
template <class Protocol>
struct broadcasted_behavior;
// See casty/sharding/sharded.hpp.
template <class Protocol>
class sharded_ref;
template <class Protocol>
struct sharded_behavior;
template <class Protocol>
class entity_type;
template <class Protocol>
struct singleton_behavior;
// See casty/sharding/hosting.hpp.
template <class Protocol>
class entity_behavior;
template <class Protocol>
class entity_name;
struct entity_options;
// See casty/cluster/client.hpp.
class cluster_client;
struct client_options;
// See casty/ddata.hpp.
class distributed_data;
struct distributed_options;
class journal;

/// A node: an actor system whose actors exchange messages with the actors of other nodes. Messages
/// may contain refs and reply_to fields, which remain valid between nodes. Messages between actors
/// of the same node are never serialized.
///
/// Other nodes can look up every named actor without a parent, whether it was spawned through this
/// class, through an `actor_system&`, or by an actor. There are two conditions:
///
/// - All messages of its protocol can be sent between nodes, and the protocol is not marked with
///   `static constexpr bool casty_local = true;`.
/// - A source file that spawns such an actor with a name includes `casty/cluster.hpp`.
///
/// If a looked-up actor does not fulfill them, the log names it.
///
/// Messages from one actor to another arrive in order, and at most once. Connections are
/// reestablished and continue where they were interrupted, as long as both nodes run. A ref to an
/// actor of another node behaves like a ref to a mailbox with backpressure and a capacity of 65,536
/// messages.
///
/// @thread  Same as `actor_system`.
class clustered_actor_system : public actor_system {
 public:
  /// @throws  `casty::error` with bad_argument, or with unavailable if the node cannot listen or
  ///          cannot use a file, or if `required_quorum` members are not up in time. The text gives
  ///          the reason.
  explicit clustered_actor_system(const cluster_options& options);
  /// Starts a node from a configuration file: `clustered_actor_system node(casty::load_config())`.
  explicit clustered_actor_system(const shared_configuration& from)
      : clustered_actor_system(cluster_options_of(from)) {}
  /// Terminates the system. Like `terminate` and `run_until_signal`, it first leaves the cluster in
  /// order, while the actors still run. This takes up to 10 s, 20 s while other nodes need its
  /// copies, and 2 s without a leader. The last copy in memory stays while its transfer advances.
  ~clustered_actor_system();

  /// Tells the cluster that this node has spawned all types of which it may have replicated files.
  /// A type in files begins empty only when each member has spawned it, or has made this call.
  /// `run_until_signal` and `observer::set_ready` make this call, too.
  void started();

  /// The members of the cluster, the oldest first. Empty while this node is not a member.
  [[nodiscard]] std::vector<cluster_member> members() const;

  /// Passes the current members to the callbacks as events, and then each change, without a gap or
  /// a duplicate. Each callback takes one event of `casty/cluster/members.hpp`, other than those of
  /// leases. After `removed_from_cluster`, the events begin again with the state of the cluster.
  ///
  /// The callbacks run on the network's thread, possibly before this function returns. End the
  /// subscription like any other one of `event_stream()`.
  template <class... Callbacks>
  casty::event_stream::subscription subscribe_members(Callbacks... callbacks) {
    static_assert((detail::takes_member_change<Callbacks> && ...),
                  "casty::subscribe_members: a callback takes an event that is not about members; "
                  "subscribe it with event_stream()");
    return add_member_subscriber(detail::callbacks_as_subscriber(std::move(callbacks)...), {});
  }
  /// Sends those of these events that its protocol accepts to an actor, until the actor stops.
  template <class Protocol>
  casty::event_stream::subscription subscribe_members(actor_ref<Protocol> actor) {
    return add_member_subscriber(detail::actor_as_subscriber(actor),
                                 detail::ref_access::get(actor));
  }

  /// Arrives at a barrier, and completes when `parties` members have arrived, this one included.
  /// Then all of them are released, and the next round can begin. If this node is removed from the
  /// cluster or terminates, it withdraws. Calls of one node with the same name arrive together.
  ///
  /// The future has no timeout. It fails with:
  ///
  /// - timeout after `timeout`. The node has withdrawn, and the others keep waiting for a party.
  ///   While the cluster has no leader, the node cannot withdraw, and the future keeps waiting.
  /// - unavailable if this node was removed from the cluster. The others may have been released.
  /// - bad_argument if others wait at this barrier for another number of parties
  /// - full if the cluster has more than 10,000 barriers
  ///
  /// A node that destroys the future, or shortens its time with `within`, withdraws, too, but the
  /// others may have been released before.
  ///
  /// @throws  `casty::error` with bad_argument if `parties` is 0, or if `name` has more than 256
  ///          bytes.
  future<barrier_passed> barrier(std::string_view name, std::uint32_t parties,
                                 duration timeout = duration::max());

  /// Starts this node's part of a type of durable entities: `node.host(orders, order())`. Call it
  /// on all members. `entity_options` has the defaults. In the test kit and in the simulation, the
  /// same call uses their journals.
  ///
  /// @throws  `casty::error` with bad_argument if the node has no `storage`, for a wrong option, or
  ///          if the type would not find its earlier entities. With the errors of `storage`.
  template <class Protocol>
  sharded_ref<Protocol> host(entity_type<Protocol> type, const entity_behavior<Protocol>& entity);
  template <class Protocol>
  sharded_ref<Protocol> host(entity_type<Protocol> type, const entity_behavior<Protocol>& entity,
                             const entity_options& options);
  /// The journal of `cluster_options::storage`, for other types and for distributed data. The first
  /// call opens it, and may block.
  ///
  /// @throws  `casty::error` with bad_argument if the option is empty, and like `sqlite_journal` or
  ///          `postgres_journal`.
  [[nodiscard]] journal storage();
  /// See `entity_ref::erase`.
  template <class Protocol>
  [[nodiscard]] future<bool> erase(const entity_name<Protocol>& entity,
                                   duration deadline = duration::seconds(30));

  using actor_system::ask;
  using actor_system::spawn;
  /// Starts this node's part of a broadcast:
  /// `spawn(behaviors::broadcasted(listener()), "listener")`.
  template <class Protocol>
  broadcast_ref<Protocol> spawn(broadcasted_behavior<Protocol> local, std::string_view name,
                                const spawn_options& options = {});
  /// Starts this node's part of the entities of a type:
  /// `spawn(behaviors::sharded(account), "accounts")`.
  template <class Protocol>
  sharded_ref<Protocol> spawn(sharded_behavior<Protocol> entities, std::string_view name);
  template <class Protocol>
  sharded_ref<Protocol> spawn(sharded_behavior<Protocol> entities, entity_type<Protocol> type) {
    return spawn(std::move(entities), type.name());
  }
  /// Starts this node's part of a singleton: `spawn(behaviors::singleton(clock), "clock")`.
  template <class Protocol>
  actor_ref<Protocol> spawn(singleton_behavior<Protocol> single, std::string_view name);
  /// Sends a request to the actors of all members, and collects their replies.
  template <class Message, class Protocol, class... Fields>
  broadcast_ask<reply_of<Message>> ask(const broadcast_ref<Protocol>& everywhere, Fields... fields);

  /// Opens distributed data: in memory, in a journal, or as the options say. These functions are in
  /// the library casty-ddata; see `casty/ddata.hpp`.
  [[nodiscard]] distributed_data distributed();
  [[nodiscard]] distributed_data distributed(const journal& store);
  [[nodiscard]] distributed_data distributed(const distributed_options& options);

  // The next three futures have no timeout, and the work continues if they are destroyed. They fail
  // with unavailable if a shard has not replied for 60 s, and with conflict if another export or
  // import is running. Each call can be repeated after a failure.

  /// Writes all entities and distributed data of the cluster, as of one moment, to a new file on
  /// this node. Writes pause for that moment. The file gets its name when it is complete.
  ///
  /// The future fails with bad_argument if `path` exists, or if a type cannot be exported; and with
  /// full if the disk is full. It fails with unavailable if the archive is written, but lacks a
  /// type that has data and is not running. For other missing data, check `omissions`.
  future<archive_summary> export_archive(const std::string& path, export_options options = {});
  /// Copies an archive, or the files of plain SQLite journals, into a cluster that has no data and
  /// runs with `cluster_options::awaits_import`. Its journals and numbers of shards may differ.
  ///
  /// Before anything is written, the future fails with corrupt for a damaged file, with conflict if
  /// the cluster has other data, and with bad_argument if the data does not fit the cluster.
  future<archive_summary> import_archive(std::vector<std::string> paths,
                                         import_options options = {});
  /// Opens the shards that `export_options::is_final` has closed; ends `import_options::is_paused`.
  future<shards_resumed> resume_after_export();

  /// HOST:PORT by which other nodes reach this node.
  [[nodiscard]] const std::string& address() const noexcept;

  /// Looks up the actor with the path `path` ("/user/account") on the node `node` (HOST:PORT, as
  /// that node advertises it).
  ///
  /// The future fails with:
  ///
  /// - dead_target if there is no such actor
  /// - schema_mismatch if its protocol has another name, or if none of its messages has the same
  ///   schema on both nodes
  /// - unavailable if the node is lost
  /// - bad_argument if `node` is not a valid address
  /// - timeout
  ///
  /// The text of the error names the protocol, the path and the node.
  /// Single messages whose schema differs are refused later: see `schema_mismatch`.
  ///
  /// Actors await the result: `co_await casty::node_of(ctx.system()).lookup<Account>(path, node)`.
  template <class Protocol>
  future<actor_ref<Protocol>> lookup(std::string_view path, std::string_view node) {
    if constexpr (detail::is_sendable<Protocol>) {
      return lookup_as<Protocol>(path, node, wire::detail::descriptor_of<Protocol>());
    } else {
      decltype(explain(detail::unsendable_message_of<Protocol>{}))::see();
      return detail::ask_access::make<future<actor_ref<Protocol>>>(nullptr);
    }
  }

 protected:
  // For simulations, which provide their own platform.
  clustered_actor_system(const cluster_options& options, const platform& platform,
                         std::unique_ptr<remote::node_platform> network);
  clustered_actor_system(const client_options& options, const platform& platform,
                         std::unique_ptr<remote::node_platform> network, std::in_place_t as_client);
  // Terminates the actors. Then waits until the other nodes have acknowledged all sent messages,
  // for at most one second.
  //
  // Returns false if some actors are still running.
  bool terminate_and_flush();

 private:
  struct parts;
  friend detail::shard_directory& detail::shards_of(clustered_actor_system& node);
  friend detail::shard_directory& detail::shards_of(detail::system_services* system);
  friend const cluster::node_services& detail::cluster_services_of(clustered_actor_system& node);
  friend sharding::shard_runner;
  friend cluster_client;

  // The messages of `Protocol` are the first ones of `descriptor`.
  template <class Protocol>
  future<actor_ref<Protocol>> lookup_as(std::string_view path, std::string_view node,
                                        const wire::protocol_descriptor& descriptor) {
    detail::ask_state* block =
        detail::open_ask_for<actor_ref<Protocol>, detail::lookup_of<Protocol>>(inside());
    auto pending_reply = detail::ask_access::make<future<actor_ref<Protocol>>>(block);
    auto asker = detail::reply_access::make<actor_ref<Protocol>>(block);
    detail::name_lookup_target(block, path, node);
    remote().lookup(path, node, descriptor,
                    std::unique_ptr<detail::lookup_request>(
                        new detail::lookup_request_of<Protocol>(std::move(asker))));
    return pending_reply;
  }

  std::uint64_t add_member_subscriber(detail::member_subscriber subscriber,
                                      const detail::actor_handle& actor);
  void wait_for_members(const cluster_options& options);
  void end();

  clustered_actor_system(const client_options& options, std::in_place_t as_client);
  // A second facade of the same system, for actors.
  clustered_actor_system(detail::system_services* inside, parts* known) noexcept;

  [[nodiscard]] detail::remote_node& remote() noexcept;

  std::unique_ptr<parts> parts_;
};

/// Returns the node behind an `actor_system&`, for example behind `ctx.system()` in an actor.
///
/// @throws  `casty::error` with bad_argument if the system is not a node.
[[nodiscard]] clustered_actor_system& node_of(actor_system& system);

}  // namespace casty
