/// @file
/// Finds the types that the program has stopped using. The shard table never forgets a type.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// For each address, a phrase that follows it, such as "is missing".
using node_reasons = std::map<std::string, std::string>;

[[nodiscard]] std::string reasons_text(const node_reasons& reasons);

/// The newest epoch of any shard; 0 if none has had an owner. It changes when the type runs again.
[[nodiscard]] std::uint64_t last_epoch_of(const shard_type& type) noexcept;

/// A type that no member uses.
struct unused_type {
  shard_definition definition = {};
  std::uint64_t last_epoch = 0;
  std::optional<replicated_type> copies = {};
  node_reasons possible_hosts = {};  // nodes that may be about to use it
  bool is_dropped = false;

  [[nodiscard]] bool is_dormant() const noexcept { return is_dropped || possible_hosts.empty(); }
};

struct unused_types {
  std::map<std::string, unused_type> listed = {};  // by the shard table
  unused_type unlisted = {};                       // stands for each type that only files have

  [[nodiscard]] bool is_dormant(const std::string& type) const {
    return listed.contains(type) && listed.at(type).is_dormant();
  }
  [[nodiscard]] bool is_dropped(const std::string& type) const {
    return listed.contains(type) && listed.at(type).is_dropped;
  }
};

/// A type is *dormant* if no member uses it, all members have started, and none is missing. A
/// member that has failed after the last use of the type does not count.
///
/// @thread  The network's, except for `note_dropped`.
class dormant_types final : public cluster_service {
 public:
  struct sources {
    std::function<bool(member_id member)> has_started;
    std::function<bool(const std::string& type)> is_spawned_here;
    /// The boot time of each removal, by address.
    std::function<std::map<std::string, duration>()> missing_members;
  };

  dormant_types(net::transport& transport, service_host& host, sources facts)
      : transport_(transport), host_(host), facts_(std::move(facts)) {}

  [[nodiscard]] unused_types list() const;
  /// Members pass this on to later members. It holds until the type gets another epoch.
  void note_dropped(const std::string& type, std::uint64_t last_epoch);

  // cluster_service
  void state_changed(const cluster_state& state, member_id self) override;
  void record_changed(member_id writer, const std::string& key, const std::string* value) override;
  void member_ended(const member_ending& /*ending*/) override { unused_since_.clear(); }

 private:
  using last_epochs = std::map<std::string, std::uint64_t>;

  net::transport& transport_;
  service_host& host_;
  sources facts_;
  std::map<std::string, duration> unused_since_;
  last_epochs dropped_;
};

}  // namespace casty::cluster
