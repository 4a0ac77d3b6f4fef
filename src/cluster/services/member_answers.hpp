/// @file
/// Collects the answers of nodes to the question whether they have data of a replicated type.
///
/// Each member owes an answer, and so does each node that was there when the cluster formed. A node
/// that goes away without one leaves a *debt*, which members pass on to later ones, and keep in
/// `data_dir`.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/services/store_record.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"
#include "persistence/opening_files.hpp"

namespace casty::cluster {

using store_records = std::map<member_id, std::shared_ptr<const store_record>>;

struct answer_debt {
  std::vector<std::string> roles = {};
  std::map<std::string, bool> by_type = {};  // whether it is owed
  // For all other types.
  bool owes_files = true;
  bool owes_memory = true;
  std::vector<std::string> refused = {};  // types: see `store_record::is_refused`

  friend bool operator==(const answer_debt&, const answer_debt&) = default;
};

/// @thread  The network's.
class member_answers {
 public:
  struct question {
    std::string type = {};
    std::string role = {};
    bool is_durable = false;
    duration asked_at = {};
  };
  using debt = answer_debt;
  /// The value of a gossip record. A member without one has these defaults.
  struct record {
    bool has_started = false;
    detail::file_activity files = detail::file_activity::none;
    std::map<std::string, debt> debts = {};  // of absent nodes, by address
    std::vector<operator_order> orders = {};

    friend bool operator==(const record&, const record&) = default;
  };

  member_answers(net::transport& transport, service_host& host) noexcept
      : transport_(transport), host_(host) {}

  void started();
  [[nodiscard]] bool has_started() const noexcept { return own_.has_started; }
  /// False until the record of the member has arrived.
  [[nodiscard]] bool has_started(member_id id) const {
    return members_.contains(id) && members_.at(id).said.has_started;
  }
  void publish(const std::string& type, const store_record& own);
  /// Passes an order on to all members.
  void give(operator_order order);

  /// Call it after each change of the state or of the records, and regularly while a type waits.
  void update();
  /// @returns  False for a record of another feature.
  bool record_changed(member_id writer, const std::string& key, const std::string* value);
  void member_ended();

  // For a member.

  [[nodiscard]] std::vector<awaited_node> awaited(const question& asked) const;
  /// Whether a member at this address may be about to open its file of the type.
  [[nodiscard]] bool may_bring_file(const std::string& type, const std::string& address) const;
  /// Also of this member.
  [[nodiscard]] store_records stores_of(const std::string& type) const;
  /// The orders of all members that still apply.
  [[nodiscard]] std::vector<operator_order> orders() const;
  [[nodiscard]] bool has_debt(const std::string& address) const {
    return own_.debts.contains(address);
  }

 private:
  struct known_member {
    member seen = {};  // its id is 0 until the state has shown it
    duration reachable_since = {};
    std::optional<debt> owed = {};  // by its address, when it became a member
    bool has_records = false;       // they have arrived
    record said = {};
    bool has_passed_debts = false;
    std::map<std::string, std::shared_ptr<const store_record>> stores = {};
  };

  void enter(const cluster_state& state);
  void note_removal(const cluster_state& state, const known_member& removed);
  void settle(const cluster_state& state);
  void publish_own();
  [[nodiscard]] bool has_outlived(const operator_order& order) const;
  [[nodiscard]] std::optional<awaited_node> wait_for(const known_member& asked_member,
                                                     const question& asked) const;
  [[nodiscard]] std::optional<awaited_node> wait_for_file(const known_member& asked_member,
                                                          duration silence) const;

  net::transport& transport_;
  service_host& host_;
  std::uint64_t failure_mark_ = detail::file_failure_mark();
  record own_;
  record published_;
  std::map<std::string, std::shared_ptr<const store_record>> own_stores_;
  std::map<member_id, known_member> members_;
  bool has_entered_ = false;
  std::unique_ptr<net::operation> orders_timer_;
};

}  // namespace casty::cluster
