/// @file
/// Shares the services of the receptionist with the other members of the cluster.
///
/// Each key of the receptionist is a gossip record. It contains the refs of this node's actors, in
/// the form that they have in messages.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/remote/detail/ref_resolver.hpp"
#include "casty/runtime/system.hpp"
#include "cluster/state/cluster_service.hpp"
#include "runtime/routing/remote_services.hpp"

namespace casty::cluster {

/// It outlives the actors of its system.
class shared_services final : public cluster_service, public detail::service_sharing {
 public:
  using write_record = std::function<void(std::string key, std::optional<std::string> value)>;

  /// @param refs   Of this node.
  /// @param write  Writes a gossip record of this node; nothing deletes it. Called on any thread.
  shared_services(actor_system& system, wire::ref_codec& refs, std::string address,
                  write_record write);
  shared_services(const shared_services&) = delete;
  shared_services& operator=(const shared_services&) = delete;

  // On the network's thread.

  /// Passes a gossip record of another member on to the receptionist.
  void record_changed(member_id member, const std::string& key, const std::string* value) override;
  /// The keys of a member's records that the receptionist has.
  [[nodiscard]] std::vector<std::string> keys_of(member_id member) const;
  void member_ended(const member_ending& ending) override;

  // service_sharing
  void share(std::string_view name, const void* protocol,
             const std::vector<detail::actor_handle>& actors) override;
  [[nodiscard]] std::vector<detail::actor_handle> resolve(const void* protocol,
                                                          const std::string& encoded) override;
  [[nodiscard]] const std::string& address() const noexcept override { return address_; }

 private:
  [[nodiscard]] bool is_usable(member_id member, std::string_view name, const std::string& value,
                               const wire::protocol_descriptor& descriptor);

  actor_system& system_;
  wire::ref_codec& refs_;
  const std::string address_;
  write_record write_;
  std::set<std::pair<member_id, std::string>> known_;
};

}  // namespace casty::cluster
