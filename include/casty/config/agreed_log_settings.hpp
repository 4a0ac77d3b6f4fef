/// @file
/// The place where a cluster agrees on its members and shards. See docs/deploying.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace casty {

enum class agreed_log_engine : std::uint8_t {
  raft,      ///< among the nodes; needs `seed_nodes`, and a majority of the voters
  postgres,  ///< in PostgreSQL 12 or later, also behind PgBouncer
  etcd,      ///< in etcd 3.4.21, 3.5.5 or later
};

/// `[cluster.log]`. With `postgres` and `etcd`, nodes find each other through the service, and any
/// single node can serve. The name of the cluster selects its log.
struct agreed_log_settings {
  agreed_log_engine engine = agreed_log_engine::raft;
  /// Entities outlast an outage of the service by about this time, and a failover waits for it,
  /// too. 0 selects 4 s, or 1.2 s with the profile `fast`. The value of the first node counts.
  double member_lease_seconds = 0;

  std::string conninfo = {};  ///< `postgres`: a connection string or URI of libpq

  std::vector<std::string> endpoints = {};  ///< `etcd`: http://HOST:PORT or https://HOST:PORT
  std::string prefix = "/casty";            ///< `etcd`: all keys begin with PREFIX/NAME/
  std::string user = {};                    ///< `etcd`
  std::string password = {};                ///< `etcd`
  std::string password_file = {};           ///< `etcd`: in place of `password`
  std::string ca = {};           ///< `etcd`: a PEM file; empty: the authorities of the system
  std::string certificate = {};  ///< `etcd`: a PEM file, if the server requires one of its clients
  std::string key = {};          ///< `etcd`: the PEM file with the key of `certificate`

  friend bool operator==(const agreed_log_settings&, const agreed_log_settings&) = default;
};

}  // namespace casty
