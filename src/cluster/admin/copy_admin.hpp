/// @file
/// Carries out the requests of operators about replicated types, such as `recover` and `drain`.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/admin/member_contact.hpp"
#include "cluster/services/node_copies.hpp"
#include "cluster/state/cluster_service.hpp"
#include "observe/node_source.hpp"
#include "runtime/services/measures.hpp"

namespace casty::cluster {

/// In the words of a request, `%20` stands for a space, and likewise for any other byte. The
/// functions refuse with `request_refusal`. All but `backup` and `describe_backups` need a member.
///
/// @thread  The event loop.
class copy_admin {
 public:
  struct recovery {
    recover_shards wanted = {};
    std::string shard_numbers = {};
    std::string consequences = {};  // for the operator
  };

  copy_admin(service_host& host, node_copies& copies) noexcept : host_(host), copies_(copies) {}

  /// @param words  The type, and numbers of shards such as `0-3,7`. Without numbers: all shards
  ///               that need a recovery.
  [[nodiscard]] recovery plan_recovery(std::span<const std::string> words) const;
  void recover(std::span<const std::string> words);
  void forget(const std::string& address);
  /// @param action  `keep` or `discard`.
  void choose(operator_order::verb action, const std::string& type_word,
              const std::string& history_word);
  /// Marks all stores of this node, or none.
  void drain(bool is_draining);
  void backup(const std::string& type_word, const std::string& path_word);

  /// The last backup of each type, in JSON.
  [[nodiscard]] std::string describe_backups() const;
  /// In JSON, see `describe_copies`.
  [[nodiscard]] std::string describe(const std::string& type, const member_contact& contact) const;
  /// Also for a type that this node does not use.
  [[nodiscard]] std::string obstacle_of(const std::string& type) const;
  /// Names the stores of a type that catch up; empty if none does.
  [[nodiscard]] std::string catch_up_of(const std::string& type) const;
  /// The addresses of the members whose stores of a type are slow.
  [[nodiscard]] std::vector<std::string> slow_stores(const std::string& type) const;
  [[nodiscard]] bool has_closed_store(const std::string& type) const;
  /// Findings for an operator that are not a reason to wait.
  [[nodiscard]] std::vector<observe::finding> notes() const;
  /// The damage and the checks of this node's files.
  void add_files(observe::node_report& report) const;
  [[nodiscard]] std::string unreadiness() const { return copies_.unreadiness(); }
  [[nodiscard]] const copy_reports& reports() const noexcept { return copies_.reports(); }

 private:
  // The failure. None: the backup has not ended; empty: it is complete.
  using backup_outcome = detail::locked<std::optional<std::string>>;
  class backup_promise;
  struct started_backup {
    std::uint64_t number = 0;
    std::string path = {};
    std::shared_ptr<backup_outcome> outcome = {};
  };

  service_host& host_;
  node_copies& copies_;
  std::map<std::string, started_backup> backups_;
};

}  // namespace casty::cluster
