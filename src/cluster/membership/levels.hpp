/// @file
/// Levels: the newest version of the agreed log that each member can read.
///
/// A member ends if the agreed log contains a change that it cannot read. So each member publishes
/// its level as a gossip record, and a change is proposed only if all members have its level.
///
/// A member with `cluster_options::level_max` appends that limit to its record, and then counts as
/// a member without the later levels. Its level stays the true one, because other members also use
/// it to choose their messages, and the leader to admit the node.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/membership/gossip.hpp"
#include "cluster/state/cluster_state.hpp"
#include "cluster/state/features.hpp"

namespace casty::cluster {

using protocol_level = std::uint16_t;

/// The level of the first release with a cluster. Its members do not publish a level.
inline constexpr protocol_level first_level = 4;

/// The level of this release.
inline constexpr protocol_level current_level = 10;

/// The changes up to this level wait for their members, so a lower limit would give no error.
inline constexpr protocol_level lowest_level_max = 6;

/// The key of the gossip record. The value begins with the level as a decimal number.
inline constexpr const char* level_key = "casty\nlevel";
/// Precedes the limit in that value, as in "8 max 7". Releases up to 0.4 ignore both.
inline constexpr std::string_view level_max_mark = " max ";

/// The level that introduced each change. A change without an overload does not compile.
struct change_levels {
  template <class ChangeWithoutLevel>
  protocol_level operator()(const ChangeWithoutLevel&) const = delete;

  protocol_level operator()(const admit&) const noexcept { return 4; }
  protocol_level operator()(const set_up&) const noexcept { return 4; }
  protocol_level operator()(const leave&) const noexcept { return 4; }
  protocol_level operator()(const set_reachable&) const noexcept { return 4; }
  protocol_level operator()(const remove_members&) const noexcept { return 4; }
  protocol_level operator()(const unused_change&) const noexcept { return 4; }
  protocol_level operator()(const arrive&) const noexcept { return 4; }
  protocol_level operator()(const withdraw&) const noexcept { return 4; }
  protocol_level operator()(const use_shards&) const noexcept { return 4; }
  protocol_level operator()(const assign_shards&) const noexcept { return 4; }
  protocol_level operator()(const release_shards&) const noexcept { return 4; }
  protocol_level operator()(const raise_epochs&) const noexcept { return 5; }
  protocol_level operator()(const host_first&) const noexcept { return 5; }
  protocol_level operator()(const open_store&) const noexcept { return 6; }
  protocol_level operator()(const close_store&) const noexcept { return 6; }
  protocol_level operator()(const drain_store&) const noexcept { return 6; }
  protocol_level operator()(const set_in_sync&) const noexcept { return 6; }
  protocol_level operator()(const recover_shards&) const noexcept { return 6; }
  protocol_level operator()(const admit_client&) const noexcept { return features::clients.level; }
  protocol_level operator()(const require_level& required) const noexcept {
    return std::max<protocol_level>(7, required.level);
  }
};

[[nodiscard]] inline protocol_level level_of_change(const change& proposed) {
  return std::visit(change_levels(), proposed);
}

/// The level that a node needs to read a snapshot of the state.
[[nodiscard]] inline protocol_level level_of_state(const cluster_state& state) noexcept {
  return std::max<protocol_level>(state.get().required_level, state.get().copies.empty()
                                                                  ? first_level
                                                                  : change_levels()(open_store{}));
}

/// Returns `first_level` for a missing or invalid record.
[[nodiscard]] inline protocol_level level_in_record(const std::string* value) {
  protocol_level published = first_level;
  if (value != nullptr) {
    std::from_chars(value->data(), value->data() + value->size(), published);
  }
  return published < first_level ? first_level : published;
}

/// Returns `first_level` until a valid record of the member has arrived.
[[nodiscard]] inline protocol_level level_of_member(const gossip& records, member_id id) {
  return level_in_record(records.find(id, level_key));
}

/// The content of a member's record.
struct published_level {
  protocol_level level = first_level;
  std::optional<protocol_level> level_max = {};

  [[nodiscard]] static published_level in_record(const std::string* value) {
    published_level found{level_in_record(value)};
    if (const auto mark = value == nullptr ? std::string::npos : value->find(level_max_mark);
        mark != std::string::npos) {
      const std::string limit = value->substr(mark + level_max_mark.size());
      found.level_max = level_in_record(&limit);
    }
    return found;
  }
  [[nodiscard]] std::string record() const {
    return std::to_string(level) +
           (level_max ? std::string(level_max_mark) + std::to_string(*level_max) : "");
  }
  [[nodiscard]] bool allows(protocol_level needed) const noexcept {
    return needed <= std::min(level, level_max.value_or(level));
  }
  /// For a level that this member does not allow: the text after "it needs ", with the remedy.
  [[nodiscard]] std::string obstacle(protocol_level needed, const std::string& address) const {
    if (level_max && level >= needed) {
      return "level " + std::to_string(needed) + ", but level_max is " +
             std::to_string(*level_max) + " on " + address + "; raise or remove it on all members";
    }
    const std::string release = needed <= 7   ? "0.4"
                                : needed == 8 ? "0.5"
                                : needed == 9 ? "0.6"
                                              : "0.7";
    return "casty " + release + " on all members; update " + address;
  }
};

/// The addresses of the members that lack a level, or do not allow it, the oldest first.
/// Members count while they join, leave or are unreachable, because they may still read the log.
/// All members have the level of the state, because the leader admits no other nodes.
[[nodiscard]] inline std::vector<std::string> members_below(protocol_level needed,
                                                            const cluster_state& state,
                                                            const gossip& records) {
  std::vector<std::string> addresses;
  if (needed <= level_of_state(state)) {
    return addresses;
  }
  for (const auto& [id, each] : state.members()) {
    if (!published_level::in_record(records.find(id, level_key)).allows(needed)) {
      addresses.push_back(each.node.address);
    }
  }
  return addresses;
}

/// A change is not proposed, because these members lack its level.
struct missing_level {
  protocol_level needed = first_level;
  std::vector<std::string> addresses = {};
  bool is_admission = false;  // these nodes are not admitted, because they cannot read the state
};

}  // namespace casty::cluster
