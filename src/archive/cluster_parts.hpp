/// @file
/// All parts of the types of a cluster, with their status.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "archive/part_client.hpp"

namespace casty::archive {

using sharding::is_journal_mark;
using sharding::part_status;
using sharding::type_description;

/// Parts are named by their index in `parts`. All functions throw `casty::error`.
class cluster_parts {
 public:
  struct known_part : part_ref {
    part_status status = {};
    std::uint64_t sequence = 0;  // of the status
  };
  using status_change = std::function<void(std::size_t part, part_status& status)>;

  explicit cluster_parts(part_client& client) noexcept : client_(&client) {}

  /// Asks all hosts for their types. A type without storage has no parts.
  ///
  /// @param is_wanted  Chooses the types. The function waits until each one has a host, or is
  ///                   dormant. It leaves dormant types out.
  [[nodiscard]] task<void> describe(std::function<bool(const std::string& type)> is_wanted);
  [[nodiscard]] const std::map<std::string, type_description>& types() const noexcept {
    return types_;
  }
  [[nodiscard]] const std::vector<known_part>& parts() const noexcept { return parts_; }

  /// Reads the status of each part, and stores it again if `change` alters it. A part that does not
  /// reply delays no other one. `change` is called again after each write.
  [[nodiscard]] task<void> change_statuses(status_change change);
  /// The write of a status, which conflicts unless the known one is the last one.
  [[nodiscard]] static part_call status_write(const known_part& known, const part_status& status);

  /// One call for each host of each type with parts.
  [[nodiscard]] std::vector<part_call> calls_to_hosts(part_operation operation,
                                                      std::uint64_t number = 0) const;
  /// The failure, unless the replies to such calls have counted all shards.
  [[nodiscard]] part_reply shortfall_in(const std::vector<part_reply>& replies) const;
  /// Calls `change_statuses`. Then lets the owners read their status now, if they reply. Otherwise
  /// they do so within a second.
  [[nodiscard]] task<void> change_and_notify(status_change change);
  /// Returns when the owner of each shard has read its status.
  [[nodiscard]] task<void> await_owners();

  /// Groups the parts whose status has this `id` by their journals. Two parts share a journal if
  /// the status of one is found in the other.
  [[nodiscard]] task<std::vector<std::vector<std::size_t>>> journals(
      std::uint64_t part_status::* field, std::uint64_t id);

 private:
  void add_description(const type_description& described);

  part_client* client_;
  std::map<std::string, type_description> types_;
  std::vector<known_part> parts_;
};

/// Returns the next names of a part, without such entities; none at the end.
[[nodiscard]] task<std::vector<std::string>> names_after(part_client& client, part_ref part,
                                                         std::string previous);
/// Runs an operation that takes names until it has handled all of them.
[[nodiscard]] task<void> look_up_all(part_client& client, part_call call,
                                     std::function<void(const streams::stream_record&)> visit);

}  // namespace casty::archive
