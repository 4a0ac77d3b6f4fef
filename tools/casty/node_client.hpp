/// @file
/// Finds the nodes and other observed programs of this user on this machine, and sends them
/// requests.
#pragma once

#include <string>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "os/process.hpp"

namespace tool {

/// See `cluster/admin/value_admin.hpp`.
struct job_result {
  boost::json::value fields;
  std::string output;
};

/// A running node, reached through its local socket.
class node_client {
 public:
  /// @param address     HOST:PORT of the node; empty if only one runs.
  /// @param any_member  True if the command gives the same result on all members of a cluster. Then
  ///                    several members of one cluster may run.
  /// @throws  `usage_error` if several nodes run and none was chosen, and `std::runtime_error`.
  node_client(const std::string& address, bool any_member);
  /// Also finds programs that are not members of a cluster.
  ///
  /// @param name  HOST:PORT or SYSTEM:PID; empty if only one program runs.
  /// @throws  Like the constructor.
  [[nodiscard]] static node_client of_program(const std::string& name);

  /// Sends a request of `cluster/admin/admin_requests.hpp`.
  ///
  /// @returns  The reply.
  /// @throws   `std::runtime_error` with the reason, if the node refuses or does not reply.
  boost::json::object send(const std::string& request) const;
  /// Sends a request that begins a job, and waits until the node has ended that job.
  ///
  /// @throws  Like `send`.
  [[nodiscard]] job_result run_job(const std::string& request) const;
  /// The state of the cluster.
  [[nodiscard]] boost::json::object status() const { return send("status"); }
  /// Requests a view of `observe/station.hpp`.
  [[nodiscard]] boost::json::object get(const std::string& target) const;
  /// 0 if this process cannot see the process of the node.
  [[nodiscard]] casty::os::process_id process() const;

 private:
  node_client() = default;
  [[nodiscard]] std::string exchange(const std::string& request) const;

  std::string path_;
};

}  // namespace tool
