/// @file
/// Makes the views of a system in JSON, for the page and for the program `casty`.
///
///     /api/program                  the name of the program, and its cluster
///     /api/overview                 findings, health, activity, long mailboxes and long waits
///     /api/tree?path=&depth=        the actors below a path
///     /api/entities?type=&prefix=   the entities that run here
///     /api/entity?type=&id=         the shard and owner of an entity, and its state on the owner
///     /api/entity-data?type=&id=    begins `casty entity --show`; ?listing= has its result
///     /api/losses                   the last failures and dead letters
///     /api/cluster                  the `status` of cluster/admin/admin.hpp, or null
///     /api/data                     the structures of distributed data, or null
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "observe/activity.hpp"
#include "observe/findings.hpp"
#include "observe/health.hpp"
#include "observe/query.hpp"

namespace casty::observe {

/// @thread  Any.
class inspector {
 public:
  /// @param name  HOST:PORT of a node, and SYSTEM:PID of another program.
  inspector(actor_system& system, std::string name);

  [[nodiscard]] actor_system& system() const noexcept { return system_; }
  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] readiness& conditions() noexcept { return conditions_; }
  void set_node(const std::shared_ptr<node_source>& node);
  /// Null unless the system is a node with a cluster.
  [[nodiscard]] std::shared_ptr<node_source> member() const;

  /// Nothing if the check passes.
  [[nodiscard]] std::optional<finding> check_alive() const;
  [[nodiscard]] std::optional<finding> check_ready() const;

  /// @throws  `query_failure`.
  [[nodiscard]] std::string view(const query& request);

 private:
  struct timed_survey {
    actor_survey actors;
    std::int64_t taken_at = 0;
    std::int64_t valid_until = 0;
  };

  [[nodiscard]] std::shared_ptr<const timed_survey> survey();
  /// Null unless the system is a member or a client.
  [[nodiscard]] std::shared_ptr<const node_report> report() const;
  [[nodiscard]] std::string program() const;
  [[nodiscard]] std::string overview();
  [[nodiscard]] std::string entities(const std::string& type, const std::string& prefix);
  [[nodiscard]] std::string entity(const std::string& type, const std::string& id);
  [[nodiscard]] std::string entity_data(node_source& node, const query& request) const;

  actor_system& system_;
  detail::worker_pool& pool_;
  const std::string name_;
  const std::int64_t began_;
  readiness conditions_;
  detail::locked<std::shared_ptr<node_source>> node_;

  std::mutex survey_mutex_;
  std::shared_ptr<const timed_survey> survey_;

  std::mutex overview_mutex_;
  finder finder_;
  reading last_reading_;
  std::string last_overview_;
};

}  // namespace casty::observe
