/// @file
/// Gossip: shares the records that each member publishes, such as its services, with all members.
///
/// A record has one writer, and the writer numbers its changes. So a version shows which records a
/// member lacks, and there is nothing to merge. Two members compare a hash of all versions, then
/// the versions, and then send each other the missing records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// The first record of each member. All records of a member arrive together, so this one shows that
/// a missing record does not exist. Its key and its value are constants of the node protocol.
inline constexpr const char* presence_key = "casty\nlevel";
inline constexpr const char* presence_value = "10";

struct gossip_digest {
  std::uint64_t hash = 0;  // of all versions
};
struct gossip_versions {
  std::map<member_id, std::uint64_t> versions = {};
  bool is_reply = false;
};
struct gossip_record {
  std::uint64_t version = 0;
  std::optional<std::string> value = {};  // none: deleted

  friend bool operator==(const gossip_record&, const gossip_record&) = default;
};
/// The records that a member with version `base` lacks. The message may be large, and must not
/// delay heartbeats.
struct gossip_records {
  member_id writer = 0;
  std::uint64_t base = 0;
  std::uint64_t version = 0;
  bool is_complete = false;  // there are no other records of the writer
  std::map<std::string, gossip_record> records = {};
};

class gossip {
 public:
  static constexpr std::size_t bytes_max = 256 * 1024;  // of the records of one member

  /// Records end with their member. Only members of the agreed state can have any.
  ///
  /// @param self     0 until this node is a member. It can write before.
  /// @param members  In ascending order.
  void set_members(member_id self, std::vector<member_id> members);

  /// Replaces the value of this member's own record; none deletes it.
  ///
  /// @throws  `casty::error` with full, if all records of this member would exceed `bytes_max`. The
  ///          value is written later, when others have become smaller.
  void write(const std::string& key, std::optional<std::string> value);
  /// Null if the member has no such record.
  [[nodiscard]] const std::string* find(member_id writer, const std::string& key) const noexcept;
  /// Records of other members that have changed or ended since the last call.
  [[nodiscard]] std::vector<std::pair<member_id, std::string>> take_changes() noexcept {
    return std::exchange(changes_, {});
  }

  /// The members to contact in this round.
  [[nodiscard]] std::vector<member_id> next_partners(std::size_t fanout = gossip_pace().fanout);
  [[nodiscard]] gossip_digest digest() const noexcept;
  /// Nothing if both have the same records.
  [[nodiscard]] std::optional<gossip_versions> receive(const gossip_digest& received) const;
  struct reply {
    std::vector<gossip_records> records = {};
    std::optional<gossip_versions> versions = {};  // to get what is missing here
  };
  [[nodiscard]] reply receive(const gossip_versions& received) const;
  void receive(const gossip_records& received);

 private:
  // All changes after `complete_from` are here, also deletions.
  struct written {
    std::uint64_t version = 0;
    std::uint64_t complete_from = 0;
    std::map<std::string, gossip_record> records = {};
  };

  [[nodiscard]] std::size_t own_bytes_with(const std::string& key, std::size_t value_bytes) const;
  void replace(const std::string& key, std::optional<std::string> value);
  [[nodiscard]] gossip_versions versions() const;
  [[nodiscard]] static gossip_records missing(member_id writer, const written& known,
                                              std::uint64_t base);
  static void forget_deletions(written& known);

  member_id self_ = 0;
  std::vector<member_id> members_;
  std::map<member_id, written> written_;
  std::map<std::string, std::string> refused_;  // values of this member that wait for space
  std::vector<std::pair<member_id, std::string>> changes_;
  std::size_t round_ = 0;
};

}  // namespace casty::cluster
