/// @file
/// The clients of a cluster, a part of its state. A client has an id like a member, under which
/// it sends to shards and holds locks. It has no log, vote, neighbours or shards.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "cluster/state/member_id.hpp"

namespace casty::cluster {

inline constexpr std::uint32_t clients_of_a_cluster_max = 1000;

struct client_row {
  std::string address = {};      // see `net::is_client_address`
  std::uint64_t session = 0;     // counts the sessions of that process
  std::string label = {};        // see `client_options`
  std::string host = {};         // from which it has connected
  std::uint64_t started_us = 0;  // of its process, by its own wall clock

  friend bool operator==(const client_row&, const client_row&) = default;
};

struct client_table {
  std::map<member_id, client_row> rows = {};
  std::uint64_t admitted = 0;  // since the cluster has formed

  /// 0 if there is no such client.
  [[nodiscard]] member_id id_at(const std::string& address) const noexcept {
    const auto found = std::ranges::find_if(
        rows, [&](const auto& each) { return each.second.address == address; });
    return found == rows.end() ? 0 : found->first;
  }

  friend bool operator==(const client_table&, const client_table&) = default;
};

/// Adds a client, in place of an earlier session of its address. `remove_members` removes it.
struct admit_client {
  client_row client = {};
};

}  // namespace casty::cluster
