/// @file
/// The services of a member that the layers above the cluster use.
#pragma once

#include "cluster/services/data_objects.hpp"
#include "cluster/services/import_watch.hpp"
#include "cluster/services/node_hosting.hpp"
#include "cluster/services/node_journals.hpp"
#include "cluster/services/node_sessions.hpp"
#include "cluster/services/node_shards.hpp"
#include "cluster/services/node_transfers.hpp"
#include "cluster/services/remote_types.hpp"

namespace casty::cluster {

class dormant_types;
class storage_orders;

/// The result of `detail::cluster_services_of`. It lasts as long as its node.
struct node_services {
  node_shards& shards;
  copy_directory& copies;
  node_sessions& sessions;
  node_journals& journals;
  data_objects& data;
  node_transfers& transfers;
  node_hosting& hosting;
  remote_types* client = nullptr;  // null on a member
  // Null on a client.
  dormant_types* dormant = nullptr;
  storage_orders* orders = nullptr;
  import_watch* imports = nullptr;

  /// @throws  `casty::error` with bad_argument on a client.
  void require_member(std::string_view function) const {
    if (client != nullptr) {
      throw error(
          errc::bad_argument,
          std::string(function) + " is only for members, and this system is a cluster_client");
    }
  }

  /// One member with the option is enough, so that a forgotten key serves no empty entities.
  [[nodiscard]] bool has_import_option() const noexcept {
    return transfers.awaits_import || shards.is_import_awaited();
  }
  [[nodiscard]] bool awaits_import() const noexcept {
    return has_import_option() && (imports == nullptr || !imports->has_finished());
  }
};

}  // namespace casty::cluster
