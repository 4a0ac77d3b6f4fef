/// @file
/// The state of a node and its cluster, as an observer gets it from the library casty-cluster.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/services/metric_list.hpp"

namespace casty::observe {

/// Something that an operator should know, as a sentence.
struct finding {
  std::string kind;  // for scripts: "blocked_handler"
  std::string text;
  bool is_problem = true;  // false: it may be normal for the program
};

struct node_report {
  std::vector<finding> findings;
  std::optional<finding> unready;  // the reason why the node should get no traffic
  detail::metric_list metrics;
};

struct entity_place {
  std::string owner = {};  // its address; empty: none
  bool is_local = false;
  std::string obstacle = {};  // why the entity may not reply
  std::string page = {};      // HOST:PORT of the owner's inspector; empty: none can be reached
};

/// The functions wait for the thread of the network, but only for a limited time.
///
/// @thread  Any.
class node_source : public detail::metric_source {
 public:
  /// False for a node that only does remoting, or has ended.
  [[nodiscard]] virtual bool has_cluster() = 0;
  [[nodiscard]] virtual std::shared_ptr<const node_report> report() = 0;
  /// The inspector page listens there. It does not wait.
  virtual void announce_page(const std::string& host, std::uint16_t port) = 0;

  // These throw `query_failure`.

  /// Replies to a line of `cluster/admin/admin_requests.hpp`.
  [[nodiscard]] virtual std::string reply(std::string_view request) = 0;
  /// Nothing if the cluster has no such shard.
  [[nodiscard]] virtual std::optional<entity_place> place_of(const std::string& type,
                                                             std::uint32_t shard) = 0;
  /// The last survey of the distributed data in JSON, and `null` until one is complete. Begins the
  /// next one.
  [[nodiscard]] virtual std::string data() = 0;
};

/// The same for a `cluster_client`. An observer finds it among the metric sources of the system.
class client_source : public detail::metric_source {
 public:
  ~client_source() override;  // not inline, so that all libraries share its type information
  [[nodiscard]] virtual node_report report() = 0;
};

/// A metric source that also has findings, such as a gateway.
///
/// @thread  Any.
class finding_source : public detail::metric_source {
 public:
  ~finding_source() override;  // not inline, for the same reason
  virtual void add_findings(std::vector<finding>& to) = 0;
};

}  // namespace casty::observe
