/// @file
/// Lets all members inspect or erase their data of a type that none of them uses.
///
/// Such a type has no actors, and a member may run no type at all. So orders and their reports are
/// gossip records.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/system.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The value of a gossip record. New fields come last.
struct storage_order {
  enum class verb : std::uint8_t {
    inspect = 0,
    erase = 1,  // and mark each store with `unfinished_drop`
    reset = 2,  // each store becomes like a new one
  };

  verb action = verb::inspect;
  std::string type = {};
  std::uint64_t last_epoch = 0;  // a member refuses if the type has run since
  std::uint64_t id = 0;
  std::vector<member_id> members = {};  // later ones ignore the order
};

/// The data of a type that one member had before the order. Also the value of a gossip record.
struct storage_report {
  std::uint64_t order = 0;
  std::string failure = {};  // a phrase that follows the member's address
  bool has_copies = false;   // with entities, or a history that is set aside
  // The type has run without replicas in a journal of the member.
  bool has_plain_file = false;
  bool has_database = false;
  std::vector<store_id> stores = {};
  /// The hosts that these stores list, by address, with the stores that were last seen there.
  std::map<std::string, std::vector<store_id>> hosts = {};
  std::uint64_t records = 0;  // ever written to its copies
};
using storage_reports = std::map<std::string, storage_report>;  // by address

/// Carries out an order on this node. Calls `done` once, from any thread, unless the node
/// terminates. The folder archive implements it.
void start_storage_order(actor_system& node, storage_order order,
                         std::function<void(storage_report)> done);

/// @thread  Any, except for the functions of `cluster_service`.
class storage_orders final : public cluster_service {
 public:
  storage_orders(actor_system& node, net::transport& transport, service_host& host) noexcept
      : node_(node), transport_(transport), host_(host) {}

  /// Sets the id and the members of the order. `done` gets a report for each member, with a failure
  /// for a silent one. It gets no report if this node is not a member.
  void give(storage_order order, std::function<void(storage_reports)> done);

  /// Call it before a type opens its store. The type counts as spawned while `owner` exists.
  void note_spawn(const std::string& type, std::weak_ptr<void> owner,
                  std::weak_ptr<event_journal> store);
  /// The journals of the spawned types.
  [[nodiscard]] std::vector<journal> journals();
  /// Calls `use` unless the type is spawned. A spawn waits for it, so `use` must not block.
  [[nodiscard]] bool unless_spawned(const std::string& type, const std::function<void()>& use);

  // cluster_service
  void record_changed(member_id writer, const std::string& key, const std::string* value) override;
  void member_ended(const member_ending& ending) override;

 private:
  struct spawn {
    std::string type;
    std::weak_ptr<void> owner;
    std::weak_ptr<event_journal> store;
  };
  struct open_order {
    std::uint64_t id = 0;
    std::map<member_id, std::string> awaited = {};  // with their addresses
    storage_reports reports = {};
    std::function<void(storage_reports)> done = {};
  };

  void carry_out(member_id giver, const storage_order& order);
  void reply(member_id giver, const storage_report& report);
  void take_report(member_id writer, const storage_report& report);
  void finish();

  actor_system& node_;
  net::transport& transport_;
  service_host& host_;
  open_order open_;
  std::unique_ptr<net::operation> deadline_;
  std::map<member_id, std::uint64_t> taken_;  // the current order of each other member

  std::mutex mutex_;
  std::vector<spawn> spawns_;
};

}  // namespace casty::cluster
