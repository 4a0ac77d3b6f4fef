/// @file
/// The histories that the members have set aside, as operators see them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/services/member_answers.hpp"

namespace casty::cluster {

struct kept_history {
  std::vector<std::uint32_t> shards = {};  // in ascending order
  std::uint64_t records = 0;               // in the store that has the most
  std::vector<std::string> hosts = {};
  bool stops_shards = false;
};

/// By their numbers.
///
/// @param type  In the copy table.
[[nodiscard]] std::map<std::uint64_t, kept_history> histories_of(const cluster_state& state,
                                                                 const std::string& type,
                                                                 const member_answers& answers);

/// Whether a member has set aside a history that no other one has.
[[nodiscard]] bool has_last_history(const cluster_state& state, const std::string& type,
                                    const member_answers& answers, member_id id);

/// Names the history, and the choices of the operator.
[[nodiscard]] std::string fork_text(const std::string& type, std::uint64_t number,
                                    const kept_history& history);

}  // namespace casty::cluster
