/// @file
/// Carries out `casty cluster export`, `import`, `resume`, `retire` and `drop`, and keeps their
/// progress.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "cluster/admin/admin_jobs.hpp"
#include "cluster/services/node_services.hpp"
#include "cluster/services/transfers.hpp"

namespace casty::cluster {

/// The results are JSON objects that describe a transfer. Functions throw `request_refusal`.
///
/// @thread  The event loop.
class transfer_admin {
 public:
  transfer_admin(actor_system& node, const node_transfers& shared) noexcept
      : node_(node), shared_(shared) {}

  /// Whether a transfer with this order has begun, and has not ended.
  [[nodiscard]] bool runs(const std::string& order) const;
  /// @param order  An `observe::query`. Its path is the command. The lists `path`, `skip`,
  ///               `skip_name`, `from` and `to` are numbered: `export?path0=/a&skip0=carts&final`.
  void begin(duration now, const std::string& order);
  [[nodiscard]] std::string describe(const std::string& id) const;
  /// `null` if there was none.
  [[nodiscard]] std::string describe_last() const;
  /// Also true for a transfer that the program of the node has begun.
  [[nodiscard]] bool is_busy() const { return shared_.is_running(); }
  /// `resume` may end the running export.
  [[nodiscard]] bool has_stalled() const;
  /// Of this node: see `import_options::is_paused`.
  [[nodiscard]] bool has_paused_shards() const;

 private:
  struct transfer {
    std::string order;
    std::string command;
    std::vector<std::string> paths;
    archive_progress progress = {};
    std::optional<journal_status> status = {};
    archive_summary summary = {};
  };

  [[nodiscard]] static std::string json_of(admin_jobs<transfer>::job& job);

  actor_system& node_;
  const node_transfers& shared_;
  admin_jobs<transfer> transfers_;
};

}  // namespace casty::cluster
