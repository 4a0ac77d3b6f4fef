/// @file
/// Chooses the nodes that a client polls, and keeps the reasons why they do not serve it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"

namespace casty::cluster {

/// A round polls only the leader. If that has not replied, the next rounds poll the other members
/// and the seeds in turn. It has no I/O.
class leader_search {
 public:
  leader_search(const std::vector<std::string>& seeds, std::uint64_t random)
      : seeds_(seeds.begin(), seeds.end()), turn_(random) {}

  void set_members(std::set<std::string> addresses) { members_ = std::move(addresses); }

  /// Returns the addresses to poll.
  [[nodiscard]] std::set<std::string> begin_round(duration now);
  /// A node has named its leader, or none. True if this round must still poll that leader.
  [[nodiscard]] bool follow(duration now, const std::string& from, const std::string& to);
  /// The poll of this round was for the address, and has no reply from a leader yet.
  [[nodiscard]] bool awaits(const std::string& address) const { return round_.contains(address); }
  void leader_replied(const std::string& address);
  /// @param refusal  `errc{}` if the problem may end by itself.
  void note_problem(const std::string& address, std::string_view reason, errc refusal = {});
  /// Returns the addresses whose connections are not needed any more.
  [[nodiscard]] std::vector<std::string> take_unused(duration now);

  /// A node has refused the client, and no other one can still lead to a leader that accepts it.
  [[nodiscard]] std::optional<error> refusal() const;
  /// The known problems of the nodes, for an error.
  [[nodiscard]] std::string problems() const;

 private:
  struct contact {
    duration polled_at = {};
    std::string problem = {};
    errc refusal = {};
    bool has_named_other = false;
    bool lacks_leader = false;
  };

  std::set<std::string> seeds_;
  std::set<std::string> members_;
  std::uint64_t turn_;
  std::string leader_;
  std::set<std::string> round_;
  std::size_t silent_rounds_ = 0;
  std::map<std::string, contact> contacts_;
};

}  // namespace casty::cluster
